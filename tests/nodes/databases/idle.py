"""A StatefulSet with volumes whose pods only take room."""

from dataclasses import dataclass

from applications import idle
from databases import Database
from kube import Json


@dataclass(kw_only=True)
class Idle(Database):
    # The image decides what Quorate takes it for.
    image: str = "etcd:3.4"
    stop_seconds: int = 3

    def objects(self) -> list[Json]:
        container = self.container("main", self.image, command=idle(self.stop_seconds))
        return [self.stateful_set([container])]

    def is_replicating(self) -> bool:
        return True

    def write(self, host: str, key: str) -> None:
        raise OSError(f"{self.name} has no server")

    def keys(self, host: str) -> set[str]:
        return set()
