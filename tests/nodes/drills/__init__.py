"""A drill is a function that gets an empty cluster. Its docstring says what must hold."""

import importlib
import pkgutil
from collections.abc import Callable
from dataclasses import dataclass


@dataclass
class Drill:
    run: Callable[[], None]
    is_known_to_fail: bool

    @property
    def claim(self) -> str:
        return str(self.run.__doc__)


_drills: dict[str, Drill] = {}


def drill(function: Callable[[], None]) -> None:
    _drills[function.__name__.replace("_", "-")] = Drill(function, is_known_to_fail=False)


def known_to_fail(function: Callable[[], None]) -> None:
    """Marks a drill that shows a fault of Quorate. It runs only if you name it."""
    _drills[function.__name__.replace("_", "-")] = Drill(function, is_known_to_fail=True)


def load() -> dict[str, Drill]:
    for module in pkgutil.iter_modules(__path__):
        importlib.import_module(f"drills.{module.name}")
    return _drills
