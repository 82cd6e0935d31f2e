"""A user script as a program on a host, which starts, pauses and dies with its process.

Model card: ``docs/models/script.md``.
"""

import inspect
import traceback
from collections.abc import Callable
from functools import partial
from typing import Any, Final

import simpy

from sengu.models.base.hosts.process import Process
from sengu.models.script.code import CodeError
from sengu.models.script.cpu_limit import run_with_cpu_limit
from sengu.models.script.environment import ScriptEnvironment
from sengu.models.script.python import make_builtins
from sengu.models.script.request import Request, outcome_of
from sengu.models.script.rounds import Rounds
from sengu.models.script.spec import ScriptSpec
from sengu.sim.network import Network
from sengu.sim.state import Entity, hidden, state

STARTS_WITHIN_S: Final = 1.0
"""The maximum random start delay, so that scripts on different hosts do not run in lockstep."""


RequestFactory = Callable[[str, str, str, str], Request]
"""Builds a request from the script's host, the target, the command and the ``via`` host.

Raises ValueError, listing the valid choices, for an unknown target or command.
"""


class Script(Entity):
    """The program of a user script's process.

    ``environment`` belongs to the script's current run; each start executes the code afresh.
    ``over`` is true once the script's function has returned.
    """

    process: Final[Process]
    function: Final[str]
    spec: Final[ScriptSpec]
    network: Final[Network]
    build_request: Final[RequestFactory]
    rank: Final[int]
    rounds: Final[Rounds]
    over: bool = state(False)
    environment: ScriptEnvironment | None = hidden(None)

    def __init__(
        self,
        process: Process,
        function: str,
        spec: ScriptSpec,
        network: Network,
        build_request: RequestFactory,
    ) -> None:
        kernel, path = process.kernel, f"{process.path}/script"
        super().__init__(kernel, path)
        self.process = process
        self.function = function
        self.spec = spec
        self.network = network
        self.build_request = build_request
        self.rank = kernel.claim_rank(path)
        probe = partial(outcome_of, network, process.host.name)
        can_skip = spec.code is not None and not spec.code.may_remember_elsewhere
        self.rounds = Rounds(
            kernel, f"{path}/rounds", can_skip, lambda: process.running, probe, self._wake
        )
        process.program = self

    def on_start(self) -> None:
        """Execute the code from the top, after the interpreter's start-up delay."""
        self.over = False
        self.environment = environment = ScriptEnvironment(self)
        start_s = STARTS_WITHIN_S * self.kernel.stream(self.path, "start").uniform()
        simpy.Timeout(environment, start_s).callbacks.append(lambda event: self._begin(environment))

    def _begin(self, environment: ScriptEnvironment) -> None:
        assert self.spec.code is not None
        function = self.spec.code.load(self.function, make_builtins(environment.random))
        options = {name.replace("-", "_"): value for name, value in self.spec.options.items()}
        _check_options(function, options)
        main: Any = function(environment, **options)
        if not hasattr(main, "send"):
            raise TypeError("the script never waits; add a statement such as yield host.timeout(1)")
        environment.start_generator(main, function.__globals__).callbacks.append(self._on_return)

    def on_stop(self) -> None:
        """Discard the script's state."""
        if self.environment is not None:
            self.environment.end()
            self.environment = None

    def on_resume(self, paused_ns: int) -> None:
        """Process the events that became due during the pause."""
        if self.environment is not None:
            self.environment.catch_up()

    def _wake(self) -> None:
        if self.environment is not None and self.rounds.expected_outcomes is not None:
            self.environment.wake()

    def _on_return(self, main: Any) -> None:
        """Exit the process, because the script's function has returned."""
        if main.ok:
            self.over = True
            self.process.exit()

    def run_user_code(self, step: Callable[[], None]) -> None:
        """Run user code, and handle any uncaught exception.

        An OSError could occur in production too, so it only crashes the process, and its supervisor
        restarts it. Anything else is a bug in the script, and raises CodeError.
        """
        try:
            run_with_cpu_limit(step)
        except OSError as error:
            self.process.record("raised", error=f"{type(error).__name__}: {error}")
            self.process.kill()
        except CodeError:
            raise
        except (Exception, SystemExit) as error:
            raise CodeError(self._describe_error(error)) from error

    def _describe_error(self, error: BaseException) -> str:
        """Describe an error in one line, with its location in the user's file."""
        assert self.spec.code is not None
        # SimPy raises a copy; the original, with the traceback, is its cause.
        original = error.__cause__ if error.__cause__ is not None else error
        frames = traceback.extract_tb(original.__traceback__)
        lines = [frame.lineno for frame in frames if frame.filename == self.spec.code.file]
        location = f"{self.spec.code.file}:{lines[-1]}" if lines else self.spec.code.file
        is_self_explanatory = isinstance(error, (ValueError, RuntimeError))
        parts = ["" if is_self_explanatory else type(error).__name__, " ".join(str(error).split())]
        return f"{location}: {': '.join(filter(None, parts))} (in {self.process.path})"


def _check_options(function: Callable[..., Any], options: dict[str, Any]) -> None:
    """Raise TypeError unless the function accepts the design's options."""
    try:
        inspect.signature(function).bind("host", **options)
    except TypeError as error:
        raise TypeError(
            f"{function.__name__}(): {error}; the options come from the design"
        ) from None
