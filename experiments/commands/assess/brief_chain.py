"""The worst chain of faults on the first screen."""

from collections.abc import Iterator

from sengu.experiments.display.fields import Field, format_fields, format_heading
from sengu.experiments.outcomes.clauses import describe_fault
from sengu.experiments.results.formatting import format_seconds
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import to_seconds
lazy from sengu.experiments.commands.faults.search.preview import Preview


def format_chain(result: Preview, design: DesignSpec) -> Iterator[str]:
    """Yield the result of the short search for chains, unless it would repeat a single fault."""
    chain = result.chain
    if chain is None:
        yield from ("", result.text)
        return
    if len(chain.outcome.mode.faults) == 1:
        return

    script = chain.outcome.mode.script
    when = describe_fault(chain.outcome, design)
    if span_ns := script[-1].at_ns - script[0].at_ns:
        when += f", all within {format_seconds(to_seconds(span_ns))}"

    fields = [Field("When", [when]), Field("Harm", [chain.effect])]
    if result.crashes:
        fields.append(Field("Note", [f"the simulator failed on {result.crashes} of the chains"]))
    yield ""
    yield format_heading(f"Worst chain in a short search ({result.scope})")
    yield from format_fields(fields, indent=2)
