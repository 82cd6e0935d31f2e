"""The plan without purchases and its annual figures, in words."""

from sengu.experiments.phrases import join_words, name_steps, pluralise
from sengu.experiments.results.estimate_text import is_unseen, write_estimate, write_probability
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK
from sengu.experiments.results.wording import formatter_for
lazy from sengu.experiments.advice.effects.free_plan import FreePlan, HarmLevel


def summarise_free_plan(plan: FreePlan) -> str:
    """Describe the steps and their effect, in one or two sentences."""
    subject = f"Another plan of {pluralise(len(plan.steps), 'step')}"
    if plan.omitted:
        subject = f"Without {name_steps(plan.omitted)}, the plan"

    need = " but power control" if plan.needs_power_control else ""
    falls = plan.falls[:2] if plan.new_losses else plan.falls  # The screen has no room for more.
    cuts = join_words([f"the {new.harm.name} to {_format_roughly(new)}" for new in falls])
    text = f"{subject} needs no purchase{need}, and cuts {cuts}"
    if plan.rises:
        rises = [
            f"the {new.harm.name} from {_format_roughly(old)} to {_format_roughly(new)}"
            for old, new in plan.rises
        ]
        text += f", but raises {join_words(rises)}"
    return " ".join([f"{text}.", *warn_of_new_losses(plan)])


def warn_of_new_losses(plan: FreePlan) -> list[str]:
    """Return a sentence on the losses that a plan makes fatal, if there are any."""
    if not plan.new_losses:
        return []
    return [f"The loss of {join_words(plan.new_losses, 'or')} is then fatal."]


def format_level(level: HarmLevel) -> str:
    """Format an annual figure without its interval; a risk that was never seen as its bound."""
    harm, value = level
    if harm == SPLIT_BRAIN_RISK:
        text = write_probability(value)
        return text.remark if is_unseen(value) and text.remark else text.estimate

    number = formatter_for(harm)
    if harm == DOWNTIME and (not value.estimate or value.is_undersampled):
        return write_estimate(value, number).estimate
    if not value.estimate:
        return "none in the sample"
    return value.bound(number) if harm != DOWNTIME and value.is_dwarfed else number(value.estimate)


def _format_roughly(level: HarmLevel) -> str:
    """Format a figure as ``about 63 s``. An unseen harm has only a bound."""
    harm, value = level
    if harm == SPLIT_BRAIN_RISK and not is_unseen(value):
        return f"about {format_percent(value.estimate)}"
    if harm != SPLIT_BRAIN_RISK and value.estimate:
        return f"about {format_level(level)}"
    return format_level(level)
