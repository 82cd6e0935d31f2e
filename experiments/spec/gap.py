"""`Gap`: a part of the input that was skipped or guessed. A position in a file can carry one."""

from dataclasses import dataclass, field


@dataclass(frozen=True)
class Gap:
    """A part of the input that was skipped or guessed.

    Attributes:
        guess: the entry on the "Guessed" line, such as ``the effect of images``.
        place: a path, or a file and line.
        remedy: what the user can do to remove the guess; usually a command.
        scope: the gap matters only if settings come from these files or directories. If empty, it
            always matters.
        affects: the files or directories whose values are marked as assumed.
        is_minor: whether the result is conclusive despite the gap.
        hides_lines: whether the file that carries the gap may have further, unknown lines.
        value: the uncertain value, if the gap belongs to a variable.
        is_condition: whether it is a condition of a script that is known only at run time.
    """

    guess: str
    place: str
    remedy: str = ""
    scope: tuple[str, ...] = ()
    affects: tuple[str, ...] = ()
    is_minor: bool = False
    hides_lines: bool = False
    value: str = field(default="", compare=False)
    is_condition: bool = False
