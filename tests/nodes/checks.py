"""How a drill reports, asserts and waits."""

import time
from collections.abc import Callable
from typing import TypeVar

Found = TypeVar("Found")


class Failure(Exception):
    """Something did not happen as it should."""


def say(text: str) -> None:
    print(f"{time.strftime('%T')}  {text}", flush=True)


def expect(holds: object, claim: str) -> None:
    if not holds:
        raise Failure(f"expected: {claim}")
    say(f"ok: {claim}")


def within(seconds: float, condition: Callable[[], Found | None]) -> Found | None:
    """Returns the first true result of the condition, or None if there is none in time."""
    deadline = time.monotonic() + seconds
    while not (found := condition()):
        if time.monotonic() > deadline:
            return None
        time.sleep(0.3)
    return found


def wait_until(claim: str, condition: Callable[[], Found | None], seconds: float = 120) -> Found:
    found = within(seconds, condition)
    if found is None:
        raise Failure(f"expected within {seconds} s: {claim}")
    say(f"ok: {claim}")
    return found
