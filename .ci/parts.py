"""Divides the ignored tests into the parts of .ci/test, and selects the parts for a change.

parts.py all            prints all parts, in the order in which they run
parts.py changed        reads changed paths, and prints their parts
parts.py tests PART     reads the output of `cargo test -- --list --ignored`, and prints the tests
                        of a part. The part `gate` has those of .ci/live.
"""

import re
import sys
from collections.abc import Iterable
from fnmatch import fnmatch
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PARTS = """lints unit long data browser chart storage holds moves live timed busy chaos extenders
    e2e judge drills"""

# The part of a test that needs no control plane, by the reason for which it is ignored.
BY_NEED = {
    "a minute": "unit",
    "an optimized build": "long",
    "QUORATE_TEST_DATA": "data",
    "Chromium": "browser",
}

# The part of any other test, by its module. The default is `live`.
BY_MODULE = {
    "admission chart check compatibility deploy policies": "chart",
    "csi stateful_sets successors volumes": "storage",
    "holds life random_drains": "holds",
    "broken_cluster repair": "moves",
    # A standby may need 17.4 of the 18 seconds that these allow, so no other test runs beside them.
    "leader_election": "timed",
    # These keep an API server busy, and would make the timeouts of other tests expire.
    "bad_input large_pods": "busy",
    # These compare delays, so they run one at a time.
    "chaos": "chaos",
    # The Go program has no kube-controller-manager.
    "main_job": "gate",
}

# The parts for a changed path. The first row that matches decides. A path that matches no row
# selects all parts, unless it is a test file.
BY_PATH = {
    "docs/reference/upgrading.md docs/runbooks/*": "chart",
    "docs/start.md docs/development/plugins.md": "live",
    "*.md docs/* LICENSE .git* Dockerfile .dockerignore": "",
    "src/scheduler/* src/process/* src/waiting/* src/cache/* src/queue/* src/watch/* src/lease/*": (
        "unit long storage holds moves live timed busy chaos extenders e2e"
    ),
    "src/kubernetes/* src/metrics*": (
        "lints long chart storage holds moves live timed busy chaos extenders e2e"
    ),
    "src/plugin* src/framework/* src/snapshot/* src/config/* src/api/* src/model/*": (
        "unit long data storage holds moves live extenders e2e"
    ),
    "src/moves/* src/safety/* src/analysis/* src/steps/*": (
        "unit long browser holds moves live extenders"
    ),
    "src/groups/* src/placement/* config/presets/*": "unit long data chart moves live judge",
    "src/sim/* src/offline/* src/faults/* src/planted.rs simulations/*": (
        "unit long data live extenders"
    ),
    "src/report/*": "long browser",
    "src/cli/*": "lints long chart moves live extenders",
    "deploy/* config/*": "chart storage holds moves live timed busy chaos e2e drills",
    "tests/compatibility/*": "long chart",
    "tests/promtool/* .ci/release .ci/krew .ci/prepare.py": "chart",
    "tests/csi/*": "lints storage extenders",
    "tests/control-plane/e2e/*": "lints e2e",
    "tests/upstream/e2e.py": "e2e",
    "tests/upstream/cluster.py tests/upstream/objects.py tests/upstream/run": "extenders e2e",
    "tests/upstream/*": "extenders",
    "tests/judge/*": "long judge",
    "tests/nodes/*": "drills",
    "tests/memory.rs tests/conformance/* tests/data/* fuzz/*": "long data",
    "tests/bad-input/*": "long busy",
    "tests/chaos/*": "timed chaos",
    "examples/custom_plugin.rs": "live",
    "benches/* examples/* tests/karpenter/* tests/operators/*": "",
}

# The files of each module of the integration tests.
MODULES = {
    path.stem: [path] * path.is_file() + [*ROOT.glob(f"tests/it/{path.stem}/**/*.rs")]
    for path in sorted(ROOT.glob("tests/it/*"))
} | {
    "compatibility": [*ROOT.glob("tests/compatibility/*.rs")],
    "scenarios": [*ROOT.glob("tests/chaos/scenarios/**/*.rs")],
}

IGNORED_TEST = re.compile(r'#\[ignore = "needs ([^"]+)"\]\s*(?:#\[.*\s*)*fn (\w+)')


def ignored_tests(files: Iterable[Path]) -> dict[str, str]:
    """Returns what each ignored test in these files needs, by the name of its function."""
    found = (match for file in files for match in IGNORED_TEST.findall(file.read_text()))
    return {function: need for need, function in found}


def part_of(module: str, need: str) -> str:
    """
    >>> part_of("bad_input", "an optimized build"), part_of("bad_input", "the control plane")
    ('long', 'busy')
    """
    by_module = (part for names, part in BY_MODULE.items() if module in names.split())
    return BY_NEED.get(need) or next(by_module, "live")


def matches(path: str, patterns: str) -> bool:
    return any(fnmatch(path, pattern) for pattern in patterns.split())


def parts_for(path: str) -> set[str]:
    """
    >>> parts_for("src/plugins/databases/quorum_spread/README.md")
    set()
    >>> sorted(parts_for("src/report/page/mod.rs"))
    ['browser', 'long']
    >>> parts_for("tests/it/holds/mod.rs")
    {'holds'}
    >>> "busy" in parts_for("tests/it/end_to_end.rs")
    True
    >>> parts_for("src/new_module/mod.rs") == set(PARTS.split())
    True
    """
    for patterns, parts in BY_PATH.items():
        if matches(path, patterns):
            return set(parts.split())
    if not path.startswith("tests/it/") or path == "tests/it/main.rs":
        return set(PARTS.split())

    modules = with_users(Path(path).parts[2].removesuffix(".rs"))
    return {
        part_of(name, need) for name in modules for need in ignored_tests(MODULES[name]).values()
    }


def with_users(module: str) -> set[str]:
    """Returns a module of the integration tests, and all that use it, directly or not."""
    found = {module}
    while True:
        used = re.compile(rf"crate::(\{{[^}}]*)?\b({'|'.join(map(re.escape, found))})\b")
        users = {
            name
            for name, files in MODULES.items()
            if any(used.search(file.read_text()) for file in files)
        }
        if users <= found:
            return found & MODULES.keys()
        found |= users


def misplaced_tests() -> list[str]:
    """Returns the ignored tests that no part would run, because it does not build their program.

    >>> misplaced_tests()
    []
    """
    unit = ignored_tests(ROOT.glob("src/**/*.rs"))
    wrong = [test for test, need in unit.items() if BY_NEED.get(need) not in ("unit", "data")]
    for module, files in MODULES.items():
        for test, need in ignored_tests(files).items():
            if part_of(module, need) in ("unit", "gate") and need != "Kubernetes":
                wrong.append(test)
    return wrong


def tests_of(part: str, listed: Iterable[str]) -> list[str]:
    needs = ignored_tests([*ROOT.glob("src/**/*.rs"), *ROOT.glob("tests/**/*.rs")])

    def is_in_part(test: str) -> bool:
        names = test.split("::")
        need = needs.get(names[-1], "")
        return need == "Kubernetes" if part == "gate" else part_of(names[0], need) == part

    tests = (line.removesuffix(": test") for line in listed if line.endswith(": test"))
    return [test for test in tests if is_in_part(test)]


def main() -> None:
    match sys.argv[1:]:
        case ["all"]:
            found = PARTS.split()
        case ["changed"]:
            selected = {part for path in sys.stdin for part in parts_for(path.rstrip("\n"))}
            found = [part for part in PARTS.split() if part in selected]
        case ["tests", part]:
            found = tests_of(part, sys.stdin.read().splitlines())
        case _:
            sys.exit(__doc__)
    sys.stdout.writelines(f"{line}\n" for line in found)


if __name__ == "__main__":
    main()
