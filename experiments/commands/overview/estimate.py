"""The annual estimate of ``sengu FILE`` as a result of `sengu.run`, and its verdict on an SLO."""

from sengu.experiments.api.answer import ExitStatus
from sengu.experiments.display.progress import emit, send_output_to
lazy from sengu.experiments.api.designs import Design, Profile
lazy from sengu.experiments.commands.run.answer import Results
lazy from sengu.experiments.commands.run.promises import SloRequest, derive_slo_exit_code
lazy from sengu.experiments.commands.run.question import run


def estimate_quietly(
    design: Design,
    profile: Profile,
    workers: int,
    slo: SloRequest | None = None,
    years: int | None = None,
) -> Results:
    """Return the results of `sengu.run`. The screen has simulated their incidents already.

    ``years`` is the number of whole years, if the screen has simulated those instead.
    """
    options = {"slo": slo.share, "at_most": slo.at_most} if slo else {}
    with send_output_to(None):
        results: Results = vars(run)["question"].ask(
            design, profile, years=years, workers=workers, **options
        )
    return results


def report_slo(results: Results, slo: SloRequest) -> ExitStatus:
    """Print the verdict on an SLO, and return its exit status."""
    verdicts = results.check_slo(slo.share, at_most=slo.at_most)
    emit("", *(verdict.text for verdict in verdicts))
    return ExitStatus(derive_slo_exit_code(verdicts))
