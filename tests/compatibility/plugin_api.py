"""Lists what a plugin can rely on, from the JSON of rustdoc. `.ci/api` runs it.

Each line is one promise, so a compatible change only adds lines. The list has what the API pages
show: the items of `quorate::plugin` and their members. Types have no module in their names, so
that their files can move.
"""

import json
import re
import sys
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).parent
# Stable Rust cannot name these traits.
UNSTABLE = {"Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"}
COMPLETE = " has only "


def tagged(value: Any) -> tuple[str, Any]:
    """The variant of an enum of rustdoc, and its content."""
    return (value, None) if isinstance(value, str) else next(iter(value.items()))


class Listing:
    def __init__(self, crate: Any) -> None:
        self.index = {item["id"]: item for item in crate["index"].values()}
        self.paths = crate["paths"]
        self.lines: set[str] = set()
        self.exported: set[int] = set()
        self.mentioned: set[int] = set()

        top = self.items(self.index[crate["root"]]["inner"]["module"]["items"])
        for item in top:
            if item["inner"].get("use", item)["name"] in ("plugin", "main"):
                self.export("quorate", item)

    def items(self, ids: Any) -> list[Any]:
        """Leaves out private items, and those of other crates."""
        return [self.index[id] for id in ids if self.index.get(id, {}).get("crate_id") == 0]

    def export(self, module: str, item: Any) -> None:
        item = item["inner"].get("use", item)
        path = f"{module}::{item['name']}"
        self.lines.add(f"use {path}")
        for target in self.items([item["id"]]):
            self.exported.add(target["id"])
            if "module" in target["inner"]:
                for child in self.items(target["inner"]["module"]["items"]):
                    self.export(path, child)
            else:
                self.describe(target["name"], target)

    def describe(self, name: str, item: Any) -> None:
        kind, inner = tagged(item["inner"])
        generics = self.text(inner.get("generics"))
        is_open = "non_exhaustive" in item["attrs"]
        match kind:
            case "struct" | "variant":
                form, fields = tagged(inner["kind"])
                if isinstance(fields, dict):
                    is_open |= fields["has_stripped_fields"]
                    fields = fields["fields"]
                is_open |= None in (fields or [])
                self.lines.add(f"{name}{generics}: {kind}" + ("" if is_open else f" ({form})"))
                self.members(name, fields or [], is_open or fields is None)
            case "enum":
                self.lines.add(f"{name}{generics}: enum")
                self.members(name, inner["variants"], is_open)
            case "trait":
                parts = [(one["name"], *tagged(one["inner"])) for one in self.items(inner["items"])]
                default = {"function": "has_body", "assoc_type": "type", "assoc_const": "value"}
                required = sorted(part for part, kind, one in parts if not one[default[kind]])
                bounds = self.text(inner["bounds"])
                self.lines.add(f"{name}{generics}: trait({bounds}) needs ({', '.join(required)})")
                if inner["is_dyn_compatible"]:
                    self.lines.add(f"{name}: dyn")
                self.members(name, inner["items"], True)
            case "function":
                self.lines.add(f"{name}: fn{generics}{self.text(inner['sig'])}")
                if inner["header"]["is_const"]:
                    self.lines.add(f"{name}: const fn")
            case "struct_field":
                self.lines.add(f"{name}: {self.text(inner)}")
            case _:
                self.lines.add(f"{name}{generics}: {kind} {self.text(inner['type'])}")
        for block in self.items(inner.get("impls", [])):
            self.implementation(name, block["inner"]["impl"])

    def members(self, name: str, ids: Any, is_open: bool) -> None:
        members = self.items(ids)
        for member in members:
            mentioned = set(self.mentioned)
            self.describe(f"{name}::{member['name']}", member)
            if {"other": "#[doc(hidden)]"} in member["attrs"]:
                self.mentioned = mentioned
        if not is_open:
            self.lines.add(name + COMPLETE + ", ".join(sorted(one["name"] for one in members)))

    def implementation(self, name: str, block: Any) -> None:
        if block["trait"] is None:
            self.members(name, block["items"], True)
        elif not (block["blanket_impl"] or block["is_negative"]):
            if (trait := self.text(block["trait"])) not in UNSTABLE:
                self.lines.add(f"{self.text(block['for'])}: impl {trait}")
            types = [one for one in self.items(block["items"]) if "assoc_type" in one["inner"]]
            self.members(name, [one["id"] for one in types], True)

    def text(self, node: Any) -> str:
        """A type, a bound or a signature, roughly as in Rust."""
        match node:
            case None | False | "none" | {"kind": {"type": {"is_synthetic": True}}}:
                return ""
            case list():
                return ", ".join(filter(None, map(self.text, node)))
            case {"path": path, "id": id, "args": arguments}:
                self.mentioned.add(id)
                names = self.paths.get(str(id), {}).get("path") or path.split("::")
                return f"{names[-1]}{self.text(arguments)}"
            case {"angle_bracketed": _} | {"where_predicates": _}:
                inside = self.text(list(node.values()))
                return inside and f"<{inside}>"
            case {"borrowed_ref": {"lifetime": lifetime, "is_mutable": is_mutable, "type": to}}:
                return "&" + " ".join(filter(None, [lifetime, is_mutable and "mut", self.text(to)]))
            case {"inputs": inputs, "output": output}:
                # The names of parameters do not matter.
                types = [one[1] if isinstance(one, list) else one for one in inputs]
                return f"({self.text(types)})" + (f" -> {self.text(output)}" if output else "")
            case {"function_pointer": {"sig": signature}}:
                return f"fn{self.text(signature)}"
            case {"tuple": inside}:
                return f"({self.text(inside)})"
            case {"slice": inside} | {"array": inside}:
                return f"[{self.text(inside)}]"
            case {"impl_trait": inside}:
                return f"impl({self.text(inside)})"
            case {"dyn_trait": inside}:
                return f"dyn({self.text(inside)})"
            case dict():
                return " ".join(filter(None, map(self.text, node.values())))
        return str(node)


def broken(release: Path, lines: set[str]) -> list[str]:
    """An item may go or change if the changelog names it in backticks, also as `Type::{a, b}`."""
    changelog = (FOLDER / "../../CHANGELOG.md").read_text()
    # The steps that lead to the first release name much that it still has.
    changelog = changelog[: changelog.index("### Steps of an upgrade from 1fad79d4")]
    lists = re.findall(r"`(\w+)::\{([^`]+)\}`", changelog)
    listed = {f"{owner}::{one}" for owner, names in lists for one in names.split(", ")}

    def is_announced(line: str) -> bool:
        name = line.removeprefix("use ").partition(COMPLETE)[0].partition(": ")[0]
        return f"`{name}`" in changelog or name in listed

    promised = release.read_text().splitlines()
    return [line for line in promised if line not in lines and not is_announced(line)]


def main() -> None:
    listing = Listing(json.loads(Path(sys.argv[1]).read_text()))
    lines = listing.lines
    if sys.argv[2:] == ["--print"]:
        print("\n".join(sorted(lines)))
        return
    releases = sorted(FOLDER.glob("*/plugin-api.txt"))
    assert releases, "no release has a plugin-api.txt"
    lost = [f"{file.parent.name}: {line}" for file in releases for line in broken(file, lines)]
    if lost:
        sys.exit("\n  ".join(["quorate::plugin breaks these promises (CONTRIBUTING.md):", *lost]))
    pageless = sorted(one["name"] for one in listing.items(listing.mentioned - listing.exported))
    if pageless:
        sys.exit(f"quorate::plugin leads to types that it does not export: {', '.join(pageless)}")


if __name__ == "__main__":
    main()
