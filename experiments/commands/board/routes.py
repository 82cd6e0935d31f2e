"""The handlers of the page's requests. Each takes the JSON body, and sends JSON messages."""

import warnings
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Final

from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.api.scenes import draw_design
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.finding import SHOWN
from sengu.experiments.commands.assess.assessment import Assessment
from sengu.experiments.commands.assess.computation import advise_in_full, explain_year, judge_faults
from sengu.experiments.commands.assess.request import AssessmentRequest
from sengu.experiments.commands.board.edits import apply_edit
from sengu.experiments.commands.board.playback import record_playback
from sengu.experiments.commands.board.steps import serialise_plan
from sengu.experiments.commands.board.table import (
    FaultTable,
    list_faults_in_order,
    parse_placement,
    serialise_finding,
)
from sengu.experiments.commands.board.view import describe_design
from sengu.experiments.commands.board.year import (
    build_yearly_rows,
    describe_yearly_change,
    list_main_rates,
    read_price_fields,
)
from sengu.experiments.commands.compare.commits import describe_commit_latency
from sengu.experiments.commands.review.question import review
from sengu.experiments.display.stages import ProgressDisplay
from sengu.experiments.estimate.annual.sources import list_sources
from sengu.experiments.figures.drawings.html import svg
from sengu.experiments.outcomes.survey import survey_with
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults
from sengu.experiments.spec.catalogue import PROFILE_PREFIX
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.site_kinds import KINDS
from sengu.experiments.text.design_differences import list_differences, list_goal_differences
from sengu.experiments.text.outcomes.source_table import list_share_rows
from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.experiments.commands.board.state import BoardState

Body = Mapping[str, Any]
Send = Callable[[Body], object]
Route = Callable[["BoardState", Body, Send], None]

STARTERS: Final = (
    *("keepalived-pair", "patroni-3-sites", "cloudnative-pg"),
    *("innodb-cluster", "galera-haproxy", "mysql-orchestrator"),
)
"""The shipped designs that an empty board offers."""


def _handle_open(board: BoardState, body: Body, send: Send) -> None:
    """Send the stored session or, if there is no design yet, the starter designs."""
    if not board.original:
        designs = [Design.of(name) for name in STARTERS]
        cards = [
            (design.name, design.title, svg(draw_design(design.spec, small=True)))
            for design in designs
        ]
        send({"starters": cards})
        return
    send({"session": board.session.open(_read_tab(body))})


def _handle_start(board: BoardState, body: Body, send: Send) -> None:
    if not board.original and body["name"] in STARTERS:
        board.begin(Design.of(body["name"]).text)
    _handle_open(board, body, send)


def _handle_remember(board: BoardState, body: Body, send: Send) -> None:
    board.session.update(_read_tab(body), body["session"], body["sent"])


def _handle_leave(board: BoardState, body: Body, send: Send) -> None:
    board.simulator.leave(_read_tab(body))


def _read_tab(body: Body) -> str:
    """Return the id of the browser tab that sent a request."""
    return str(body.get("tab", ""))


def _handle_view(board: BoardState, body: Body, send: Send) -> None:
    """Apply an optional edit, and send the design's view and its changes from the baseline."""
    text = str(body["text"])
    if "edit" in body:
        text = apply_edit(text, body["edit"], board.design)
        board.design(text).require_service()  # A rejected edit must not count as unsaved.
    text, failed_edits = _repeat_edits(board, text, body.get("edits", ()))
    board.text = text
    design, before = board.design(text).require_service(), board.design(body["before"])
    kinds = {name: sites.words for name, sites in KINDS.items()}
    send(
        describe_design(*board.parse(text))
        | {"text": text, "saved": text == board.saved, "file": board.file.name}
        | {
            "changes": _list_changes(before.spec, design.spec),
            "own_changes": _list_changes(board.design(board.original).spec, design.spec),
            "failed_edits": failed_edits,
            "diff": board.diff(before.text, text),
        }
        | {"costs": [*_describe_side_effects(before.spec, design.spec)]}
        | {"profile": board.select_profile(design).name}
        | {"site_kind": board.select_site_kind(design), "site_kinds": kinds}
    )


def _list_changes(before: DesignSpec, current: DesignSpec) -> list[str]:
    return [*list_differences(before, current), *list_goal_differences(before, current)]


def _repeat_edits(board: BoardState, text: str, edits: Sequence[Body]) -> tuple[str, list[str]]:
    """Apply the edits that were made while a typed text was invalid; also return their errors."""
    errors = []
    for edit in edits:
        board.design(text).require_service()  # An error of the text itself is not the edit's.
        try:
            edited = apply_edit(text, edit, board.design)
            board.design(edited).require_service()
        except SpecError as error:
            errors.append(error.message)
        except (ValueError, LookupError) as error:
            errors.append(str(error))
        else:
            text = edited
    return text, errors


def _describe_side_effects(before: DesignSpec, current: DesignSpec) -> Iterator[str]:
    """Yield the costs of a change that fault injection does not show: latency and capacity."""
    yield from describe_commit_latency({"before": before, "now": current})
    for name, old in before.applications.items():
        new = current.applications.get(name)
        if new is not None and len(new.instances) < len(old.instances):
            yield f"Load is not simulated: test that fewer instances of {name} can handle it."


def _load_designs(board: BoardState, body: Body) -> list[Design]:
    """Return the active design, and its baseline if the page compares them."""
    return [board.design(body[key]) for key in ("text", "before") if body.get(key)]


def _read_rate_settings(body: Body) -> list[str]:
    return [f"{path}={value}" for path, value in body["rates"].items() if value]


def _build_profile(board: BoardState, body: Body, design: Design) -> ProfileSpec:
    return Profile.of(board.select_profile(design), _read_rate_settings(body)).spec


def _handle_faults(board: BoardState, body: Body, send: Send) -> None:
    designs, simulator = _load_designs(board, body), board.simulator
    map_over = simulator.make_mapper(_read_tab(body), body["sent"])
    simulator.cancel_years(_read_tab(body), *(design.spec for design in designs))
    profile = _build_profile(board, body, designs[0])
    FaultTable(designs, send).simulate(map_over, simulator.seeds, profile)


def _assess(board: BoardState, body: Body) -> Assessment:
    """Assess the active design; its table and its annual estimate are usually in the cache."""
    design = board.design(body["text"])
    profile = Profile.of(board.select_profile(design), _read_rate_settings(body))
    map_over = board.simulator.make_mapper(_read_tab(body), body["sent"])

    faults = list_faults_in_order(design.spec, profile.spec)
    outcomes = survey_with(map_over, design.spec, faults, board.simulator.seeds)
    evaluator = FixEvaluator(
        design, map_over, outcomes, profile=profile.spec, reporter=ProgressDisplay()
    )
    assessment = judge_faults(AssessmentRequest(design=design, profile=profile), evaluator)

    year = None
    if not splits_without_faults(design.spec):
        *_, year = board.simulator.estimate_year(_read_tab(body), design.spec, profile.spec)
    return explain_year(assessment, year)


def _handle_findings(board: BoardState, body: Body, send: Send) -> None:
    """Send the verdict, the sources and the first findings, as `sengu FILE` prints them."""
    assessment = _assess(board, body)
    findings = assessment.findings[:SHOWN]
    year = assessment.year
    send(
        {
            "verdict": assessment.verdict.summary,
            "sources": list_share_rows(year, findings) if year else [],
            "findings": [serialise_finding(each, is_rated=bool(year)) for each in findings],
        }
    )


def _handle_steps(board: BoardState, body: Body, send: Send) -> None:
    """Search for the steps of `sengu FILE`, and send each draft."""

    def send_draft(draft: Assessment) -> None:
        send(serialise_plan(replace(draft.plan, effect=None)))  # Its figures would change again.

    assessment = advise_in_full(_assess(board, body), send_draft)
    send(serialise_plan(assessment.plan, assessment.outlook))


def _handle_prices(board: BoardState, body: Body, send: Send) -> None:
    """Send the error of each price field; it is empty for a valid one."""
    _, errors = read_price_fields(body["prices"])
    send({"errors": errors})


def _handle_year(board: BoardState, body: Body, send: Send) -> None:
    """Send the annual figures of the design and its baseline, using the page's rates and prices."""
    prices, _ = read_price_fields(body["prices"])
    estimate_year = partial(board.simulator.estimate_year, _read_tab(body))
    design, *baseline = _load_designs(board, body)
    profile = board.select_profile(design)
    edited_profile = _build_profile(board, body, design)
    build_rows = partial(build_yearly_rows, prices=prices, profile=edited_profile)
    rates, current = [], None
    for estimate in estimate_year(design.spec, profile.spec):
        rates = [*list_main_rates(estimate, profile.spec, body["rates"])]
        current = estimate
        if edited_profile != profile.spec:  # Rescaled figures have no distribution of years.
            current = estimate.rescale_to(list_sources(design.spec, edited_profile))
        send({"columns": [build_rows(design.spec, current)], "rates": rates})
    if edited_profile != profile.spec:
        *_, current = estimate_year(design.spec, edited_profile)
        send({"columns": [build_rows(design.spec, current)], "rates": rates})
    assert current is not None
    rows = build_rows(design.spec, current)
    for earlier in baseline:
        *_, before = estimate_year(earlier.spec, edited_profile)
        columns = [rows, build_rows(earlier.spec, before)]
        send({"columns": columns, "verdict": describe_yearly_change(current, before)})


def _handle_play(board: BoardState, body: Body, send: Send) -> None:
    """Send a playback. Its ``placement`` moves the masters, for a row after a failover."""
    design = board.design(body["text"])
    placement = parse_placement(body.get("placement") or {})
    settings = placement.settings(design.spec)
    if placement.moves and not settings:
        raise ValueError(f"This design cannot run {placement.premise}.")

    work = partial(
        record_playback,
        design.apply_change(settings).spec,
        tuple(body["orders"]),
        int(body["seed"]),
        small=body["small"],
        operators=body.get("operators", ""),
    )
    send(board.simulator.call("faults", work))


def _handle_review(board: BoardState, body: Body, send: Send) -> None:
    """Send the review of a variant, whose YAML would be exported as ``file``.

    A reloaded page repeats the request, and gets the result of the first.
    """
    design = board.load_with_settings(body["text"], body["file"])
    prices, _ = read_price_fields(body["prices"])
    options = {
        "settings": [PROFILE_PREFIX + setting for setting in _read_rate_settings(body)],
        "host_costs": prices.format_argument(prices.host),
        "minute_costs": prices.format_argument(prices.minute),
    }
    work = partial(_render_review, design, board.select_profile(design), **options)
    page = board.simulator.call_once("review", repr((body["text"], design.name, options)), work)
    send({"page": page, "file": design.name})


def _render_review(design: Design, profile: Profile, **options: Any) -> str:
    with TemporaryDirectory() as directory, warnings.catch_warnings(action="ignore"):
        out = Path(directory) / "review.html"
        return review(design, profile, out=out, **options).read_text("utf-8")


def _handle_save(board: BoardState, body: Body, send: Send) -> None:
    overwrite = bool(body.get("overwrite"))
    send(board.save(str(body["text"]), body.get("history", ()), overwrite=overwrite))


ROUTES: Final[Mapping[str, Route]] = {
    f"/{handler.__name__.removeprefix('_handle_')}": handler
    for handler in (
        _handle_open,
        _handle_start,
        _handle_remember,
        _handle_leave,
        _handle_view,
        _handle_faults,
        _handle_findings,
        _handle_steps,
        _handle_prices,
        _handle_year,
        _handle_play,
        _handle_review,
        _handle_save,
    )
}
"""The handlers by path."""
