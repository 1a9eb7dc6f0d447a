"""Defines a workload, and the result of measuring it."""

import random
from dataclasses import dataclass
from typing import Callable, Iterable, Optional, Sequence, Union

# A command is a text with blanks between its arguments, or a tuple of arguments.
Command = Union[str, tuple[Union[str, bytes, int], ...]]
Fill = Callable[[int], Iterable[Command]]


@dataclass
class Step:
    """The values from which a workload makes its next commands."""

    size: int
    number: int  # It counts the steps of a row, so it can name a new key or element.
    dice: random.Random

    @property
    def any(self) -> int:
        """Returns a new random number below the size."""
        return self.dice.randrange(self.size)

    @property
    def beyond(self) -> int:
        """Returns a number that neither the initial data nor another step uses."""
        return self.size + self.number


@dataclass(frozen=True)
class Workload:
    """Commands that are measured at `size` and at ten times that size.

    A step should leave the amount of data as it is, so that all rounds do the same work.
    """

    family: str  # The group that COMMAND DOCS reports.
    name: str
    step: Callable[[Step], Union[Command, list[Command]]]
    size: int
    unit: str
    fill: Fill = lambda size: ()
    pipeline: int = 16  # The steps that a client sends at once.
    clients: int = 4
    subscriptions: Fill = lambda size: ()  # Each of these commands is sent by one more client.

    @property
    def title(self) -> str:
        return f"{self.family}/{self.name}"

    @property
    def sizes(self) -> Sequence[int]:
        return self.size, 10 * self.size

    def commands(self, step: Step) -> list[Command]:
        made = self.step(step)
        return made if isinstance(made, list) else [made]


@dataclass(frozen=True)
class Result:
    """One row: a workload at one size, with or without the log. Times are CPU microseconds for a command.

    The times and the ratios are medians over the rounds. The fields of the peer are None if it lacks a command.
    """

    workload: str
    size: int
    unit: str
    has_log: bool
    own_us: float
    floor_us: float  # The time of BlitzDB when every command of the batches is replaced by PING.
    own_mib: float
    peer_us: Optional[float] = None
    peer_mib: Optional[float] = None
    ratio: Optional[float] = None
    floor_ratio: Optional[float] = None  # The floor's time to the peer's time for the real commands.

    @property
    def title(self) -> str:
        return f"{self.workload}, {self.size:,} {self.unit}{', log' if self.has_log else ''}"


def arguments(command: Command) -> Sequence[Union[str, bytes, int]]:
    return command.split() if isinstance(command, str) else command


def encode(commands: Iterable[Command]) -> bytes:
    """Returns the commands in RESP."""
    request = bytearray()
    for words in map(arguments, commands):
        request += b"*%d\r\n" % len(words)
        for word in words:
            data = word if isinstance(word, bytes) else str(word).encode()
            request += b"$%d\r\n%s\r\n" % (len(data), data)
    return bytes(request)
