"""The base class of the errors that sengu reports to the user in one line.

SenguError
    ArgumentError       an invalid argument or option (also a ValueError)
    ArgumentTypeError   an argument of the wrong type (also a TypeError)
    SpecError           a missing or invalid design, profile or configuration file
    CodeError           a user script that cannot be read or compiled
    IncidentError       an unknown study, incident or name
    NotReproduced       a stored incident that does not recur when it is replayed
    NotDrawable         a figure that cannot be drawn or saved as asked (also a ValueError)
    ResultsError        a damaged table (also a ValueError)
    StudyError          a study that could not be finished
        StudyRefused    a directory or stored study that cannot be used

Any other exception is a bug in sengu. This module has no heavy imports, so ``sengu --help`` stays
fast.
"""

from typing import ClassVar
lazy from traceback import format_exception

lazy from sengu.models.base.tracebacks import render_briefly


class SenguError(Exception):
    """Base class of all errors that sengu raises deliberately.

    Attributes:
        exit_code: 2 if the user can correct the input, 1 if the run itself failed.
        has_location: whether the message begins with ``file:line`` and needs no prefix.
    """

    exit_code: int = 2
    has_location: ClassVar[bool] = False

    def _render_traceback_(self) -> list[str]:
        """Return what Jupyter shows; sengu's frames only if the input is not at fault."""
        return render_briefly(self) if self.exit_code == 2 else ["".join(format_exception(self))]
