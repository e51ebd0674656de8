"""Writes the folder of a release. Run it in the root of that release's source.

usage: record.py NAME PROGRAM
"""

import json
import re
import shutil
import subprocess
import sys
import tarfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).resolve().parent
ROOT = FOLDER.parent.parent

ARCHIVES = {
    "installation.tar.gz": ["deploy", ":!*.md"],
    "inputs.tar.gz": ["config/presets", "simulations/service-catalog", ":!*.md"],
}
# The test of an upgrade needs these. A program cannot write them without a cluster.
TEMPLATE = FOLDER / "8fc23564"
COPIED = ("move.yaml", "policy.yaml", "routes.txt")
METRIC = re.compile(r'name: "((?:quorate|scheduler|leader)_\w+)"')
TIMELINE = "--timeline simulations/service-catalog --compare parity -o json"


def output(*command: str, folder: Path | None = None) -> str:
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    # The exit code 1 means that a command has found a problem.
    if done.returncode not in (0, 1) or not done.stdout:
        sys.exit(f"{' '.join(command)}: {done.stderr}")
    return done.stdout


def flags(program: str, *names: str) -> Iterator[str]:
    """A line for this command and each one below it. Hidden flags are not promised."""
    text = output(program, *names, "--help")
    found = re.findall(r"^ {2}(?:(-\w), | {4})(--[\w-]+)", text, re.M)
    own = [flag for pair in found for flag in pair if flag not in ("", "-h", "--help")]
    yield " ".join([*names, *own])
    # The first page has a layout of its own.
    listed = text.partition("\nCommands:\n")[2].partition("\n\n")[0] if names else text
    others = "".join(re.findall(r"^Other commands: (.*)", text, re.M)).replace(",", "").split()
    for name in [*re.findall(r"^ {2}([a-z][\w-]*) ", listed, re.M), *others]:
        if name != "help":
            yield from flags(program, *names, name)


def fields(value: Any, path: str = "") -> Iterator[tuple[str, str]]:
    """The path of each object with each of its fields, except keys that are names from the input.

    >>> list(fields({"a": [{"b": 1}], "shop/db": {"c": 2}}))
    [('', 'a'), ('.a[]', 'b')]
    """
    if isinstance(value, list):
        for item in value:
            yield from fields(item, f"{path}[]")
    elif isinstance(value, dict):
        for name in filter(str.isalnum, value):
            yield path, name
            yield from fields(value[name], f"{path}.{name}")


def fields_yaml(program: str) -> Iterator[str]:
    for command in (FOLDER / "commands.txt").read_text().splitlines():
        found = sorted(set(fields(json.loads(output(program, *command.split(), folder=ROOT)))))
        yield f"{command}:"
        for path in dict(found):
            names = " ".join(name for other, name in found if other == path)
            yield f'  "{path or "."}": {names}'


def without_owner(file: tarfile.TarInfo) -> tarfile.TarInfo:
    file.uid = file.gid = 0
    file.uname = file.gname = ""
    return file


def record(name: str, program: str) -> None:
    folder = FOLDER / name
    folder.mkdir(exist_ok=True)
    (folder / "dump.json").write_text(output(program, "dump", "--demo"))
    month = output(program, "simulate", f"--snapshot={folder}/dump.json", *TIMELINE.split())
    metrics = output("git", "grep", "-h", "name:", "src/metrics*")
    lists = {
        "flags.txt": flags(program),
        "fields.yaml": fields_yaml(program),
        "timeline-fields.txt": sorted({".".join(field) for field in fields(json.loads(month))}),
        "metrics.txt": sorted(set(METRIC.findall(metrics))),
        "plugin-api.txt": output(".ci/api", "--print").splitlines(),
    }
    for file, lines in lists.items():
        (folder / file).write_text("".join(f"{line}\n" for line in lines if line))

    for file, paths in ARCHIVES.items():
        with tarfile.open(folder / file, "w:gz") as archive:
            for path in output("git", "ls-files", *paths).splitlines():
                archive.add(path, filter=without_owner)
    shutil.copy("config/quorate.yaml", folder / "config.yaml")
    for file in COPIED:
        (folder / file).write_text((TEMPLATE / file).read_text())


if __name__ == "__main__":
    record(*sys.argv[1:])
