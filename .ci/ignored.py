#!/usr/bin/env python3
"""Runs the tests that `cargo test` ignores. The reason in `#[ignore]` decides a test's groups.

usage: .ci/ignored.py GROUP [PATTERN]   builds and runs a group, or its tests that match
       .ci/ignored.py build [GROUP]     only builds the optimized program and its tests, or a group
       .ci/ignored.py check             fails if there is an ignored test that no script runs
"""

import os
import re
import subprocess
import sys
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
SCRIPTS = (".ci/run", ".ci/live", ".ci/test")
PROFILE = ("--profile", "optimized", "--features", "planted")
OPTIMIZED = (*PROFILE, "--test", "it", "--test", "memory")
# Optimized unit tests are a second build of the whole library, which only pays with more seeds.
UNIT = ("--lib",)
UNOPTIMIZED = ("--tests",)
CONTROL_PLANE = ("Kubernetes", "the control plane")

# A standby may need 17.4 of the 18 seconds that these allow.
TIMED = ("leader_election",)
# These keep an API server busy, and would make the timeouts of other tests expire.
BUSY = ("bad_input", "large_pods")


@dataclass(frozen=True)
class Test:
    name: str
    need: str

    @property
    def module(self) -> str:
        return self.name.partition("::")[0]

    @property
    def function(self) -> str:
        return self.name.rpartition("::")[2]


@dataclass(frozen=True)
class Group:
    needs: tuple[str, ...]
    threads: int = os.cpu_count() or 1
    only_modules: tuple[str, ...] = ()
    except_modules: tuple[str, ...] = ()
    builds: tuple[tuple[str, ...], ...] = (UNIT, OPTIMIZED)
    environment: Mapping[str, str] = field(default_factory=dict)

    def has(self, test: Test) -> bool:
        if self.only_modules and test.module not in self.only_modules:
            return False
        return test.need in self.needs and test.module not in self.except_modules


GROUPS = {
    "slow": Group(("more time", "many seeds", "script from util-linux")),
    "browser": Group(("Chromium",), threads=1),
    # Tests on a control plane mostly wait, so more of them can run than there are cores.
    "kubernetes": Group(("Kubernetes",), threads=3, builds=(UNOPTIMIZED,)),
    "more-seeds": Group(
        ("many seeds",), builds=((*PROFILE, *UNIT), OPTIMIZED), environment={"QUORATE_SAMPLES": "7"}
    ),
    "data": Group(("QUORATE_TEST_DATA",)),
    # `main_job` needs kube-controller-manager, which the Go program lacks.
    "control-plane": Group(
        CONTROL_PLANE, threads=4, except_modules=(*TIMED, *BUSY, "chaos", "main_job")
    ),
    "timed": Group(CONTROL_PLANE, threads=2, only_modules=TIMED),
    "busy": Group(CONTROL_PLANE, threads=2, only_modules=BUSY),
    # These compare delays.
    "chaos": Group(CONTROL_PLANE, threads=1, only_modules=("chaos",)),
}


def output(*command: str) -> str:
    return subprocess.check_output(command, cwd=ROOT, text=True)


def build(flags: tuple[str, ...]) -> None:
    if "--lib" in flags:
        output("cargo", "test", *flags, "--no-run")
    else:
        output("cargo", "build", *flags, "--example", "custom_plugin")


def ignored_tests(flags: tuple[str, ...]) -> list[Test]:
    """Only a run prints the reasons, so this selects the ignored tests without running them."""
    build(flags)
    cargo = ("cargo", "--quiet", "test", *flags, "--")
    names = re.findall(r"^(\S+): test$", output(*cargo, "--list", "--ignored"), re.M)
    return parse(output(*cargo, "--format=pretty", "--exact", *names))


def parse(run: str) -> list[Test]:
    r"""
    >>> parse("test a::b ... ignored, needs Chromium\ntest c ... ok\ntest d ... ignored\n")
    [Test(name='a::b', need='Chromium'), Test(name='d', need='')]
    """
    lines = re.findall(r"^test (\S+) .*\.\.\. ignored(?:, (?:needs )?(.*))?$", run, re.M)
    return [Test(name, need) for name, need in lines]


def run(group: Group, pattern: str = "") -> int:
    try:
        wanted = re.compile(pattern)
    except re.error as error:
        sys.exit(f"{pattern} is not a regular expression: {error}")
    codes = []
    skipped = []
    for flags in group.builds:
        tests = [test for test in ignored_tests(flags) if wanted.search(test.name)]
        skipped += [test for test in tests if not group.has(test)]
        # Without names, all tests would run.
        if names := [test.name for test in tests if group.has(test)]:
            cargo = ("cargo", "test", *flags, "--no-fail-fast", "--", "--ignored", "--exact")
            command = (*cargo, f"--test-threads={group.threads}", *names)
            environment = {**group.environment, **os.environ}
            codes.append(subprocess.call(command, cwd=ROOT, env=environment))

    others = [name for name, other in GROUPS.items() if any(map(other.has, skipped))]
    if pattern and others:
        print(f"Other tests match in these groups: {', '.join(others)}", file=sys.stderr)
    if not codes:
        sys.exit("No test of this group matches.")
    return int(any(codes))


def never_run(tests: list[Test], scripts: str, sources: str) -> list[str]:
    r"""The tests that are in no group which the scripts run, or that no test program contains.

    >>> page = [Test("page::a", "Chromium")]
    >>> never_run(page, "step .ci/ignored.py browser", "#[ignore]\nfn a() {}")
    []
    >>> never_run(page, "# .ci/ignored.py browser\n.ci/ignored.py slow", "")
    ['page::a']
    >>> never_run([Test("main_job::a", "the control plane")], ".ci/ignored.py control-plane", "")
    ['main_job::a']
    >>> never_run([], "", '#[ignore = "needs Chromium"]\n#[test]\nasync fn b() {}')
    ['b']
    """
    called = re.findall(r"^[^#\n]*\.ci/ignored\.py ([\w-]+)", scripts, re.M)
    groups = [GROUPS[name] for name in called if name in GROUPS]
    left_out = [test.name for test in tests if not any(group.has(test) for group in groups)]
    written = re.findall(r"^ *#\[ignore\b.*?\bfn (\w+)", sources, re.M | re.S)
    not_built = Counter(written) - Counter(test.function for test in tests)
    return left_out + sorted(not_built)


def check() -> None:
    scripts = "\n".join((ROOT / script).read_text() for script in SCRIPTS)
    files = output("git", "ls-files", "--cached", "--others", "--exclude-standard", "*.rs")
    sources = "\n".join((ROOT / file).read_text() for file in files.splitlines())
    if tests := never_run(ignored_tests(UNOPTIMIZED), scripts, sources):
        problem = 'No script runs these tests. See "Where a new test runs" in CONTRIBUTING.md.'
        sys.exit("\n  ".join([problem, *tests]))


def main() -> None:
    match sys.argv[1:]:
        case ["build"]:
            build(OPTIMIZED)
        case ["build", group] if group in GROUPS:
            for flags in GROUPS[group].builds:
                build(flags)
        case ["check"]:
            check()
        case [group, *pattern] if group in GROUPS and len(pattern) <= 1:
            sys.exit(run(GROUPS[group], *pattern))
        case _:
            sys.exit(f"{__doc__}\nThe groups are: {', '.join(GROUPS)}")


if __name__ == "__main__":
    try:
        main()
    except subprocess.CalledProcessError as error:
        # Cargo has printed the cause.
        sys.exit(error.returncode)
