"""Run one trial of a plan, as PID 1 of its own namespaces so that nothing outlives it."""

import asyncio
import json
import sys
import time
from contextlib import suppress
from itertools import pairwise
from pathlib import Path
from typing import Final

from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.spec.catalogue import load_design
from sengu.sim.streams import Streams
from tests.validation.chains.cluster import NO_ANSWER, ServerError
from tests.validation.chains.faults import Fault
from tests.validation.chains.hosts import Hosts
from tests.validation.chains.network import require_own_namespaces, run
from tests.validation.chains.outcomes import Chain, Outcome
from tests.validation.chains.trial import observe
from tests.validation.chains.truth import Ack, Interval, Observations, intersect, merge
from tests.validation.plans.balancer import HOST, REQUESTS_PER_S, Balancer
from tests.validation.plans.catalogue import PLANS, Plan
from tests.validation.plans.machines import replace_host
from tests.validation.plans.printed import Instruction, InstructionError, find_action

# Faults occur at a random phase of each timer. The longest is mysqlfailover's cycle.
_MIN_REST_S: Final = 3.0
_RANDOM_REST_S: Final = 18.0

_GAP_S: Final = 1.0
"""Failed requests that are closer together belong to one outage."""

_BACK_S: Final = 2.0


class PlanTrial:
    """The unchanged system of a plan, which gets the printed instructions and then a fault.

    ``chain`` has the fault and the saved design. Only the names and sites of its hosts are used.
    """

    def __init__(self, plan: Plan, chain: Chain, name: str) -> None:
        design = load_design(str(plan.directory / "design.yaml"))[1]
        (store,) = design.stores
        with_balancer = chain._replace(design=f"{chain.design} --set hosts.{HOST}={{site: public}}")

        self.chain = chain
        self.sites = {name: host.site for name, host in design.hosts.items()}
        self.hosts = Hosts(with_balancer.spec, Streams(0, 0).stream("lab", name))
        self.store = plan.deploy(design, store, self.hosts)
        self.balancer = Balancer(design, self.hosts, self.store)
        self.probes: dict[str, list[float]] = {}
        self.zero_s = 0.0

    async def run(self, instructions: list[Instruction]) -> dict[str, object]:
        """Set up the system, follow the instructions, inject the fault, and return the result."""
        self.hosts.network.build()
        versions = self.store.versions() | self.balancer.versions()
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(self.hosts.supervise())]
            await self.store.set_up()
            tasks += [group.create_task(instance.run()) for instance in self.balancer.instances]
            self.balancer.start()
            await self.balancer.wait_until_served()

            await self._follow(instructions)
            await self._restart_servers()
            await asyncio.sleep(_MIN_REST_S)
            await self.hosts.pause(_RANDOM_REST_S)

            tasks += self._start_script(group)
            await self.balancer.send_requests(self.zero_s + self.chain.until_s)
            late_s = self.hosts.late_s
            outcome = await self._measure()
            for task in tasks:
                task.cancel()
        return {**outcome._asdict(), "late_s": round(late_s, 2), "versions": versions}

    async def _follow(self, instructions: list[Instruction]) -> None:
        rules = {
            r"^afterwards, a replacement of \S+ is at": self._move_host,
            **self.balancer.rules,
            **self.store.rules,
        }
        for instruction in instructions:
            if action := find_action(instruction, rules):
                print(time.strftime("%X"), instruction.text, *instruction.lines, sep="\n  ")
                await action(instruction)
                await self.balancer.wait_until_served()

        if self.sites != {name: host.site for name, host in self.chain.spec.hosts.items()}:
            raise InstructionError("the instructions leave a host at another site than the design")

    async def _move_host(self, instruction: Instruction) -> None:
        """Replace a host by an empty one. Its site only decides the links that a fault cuts."""
        host = instruction.find(r"replacement of (\S+)")
        replace_host(self.hosts, host)
        self.sites[host] = instruction.find(r"is at ([\w-]+)")

    async def _restart_servers(self) -> None:
        """Restart everything once; raises if that, or any step, has lost a write."""
        master = self.store.servers[0]
        await self.store.restart_servers()
        await self.balancer.restart()
        await self.balancer.wait_until_served()

        if await self.store.masters() != [master]:
            raise InstructionError(f"{master} is no longer the master")
        written = {request.number for request in self.balancer.requests if request.is_served}
        if lost := written - await self.store.numbers(master):
            raise InstructionError(f"the steps and the restarts have lost {len(lost)} writes")

    def _start_script(self, group: asyncio.TaskGroup) -> list[asyncio.Task[None]]:
        self.zero_s = time.time()
        self.hosts.late_s = 0.0
        self.balancer.requests.clear()
        self.probes = {server: [] for server in self.store.servers}
        print(time.strftime("%X"), "the script starts:", *self.chain.faults)

        names = list_targets(self.chain.spec)
        faults = [Fault(each, names, self.hosts, self.store) for each in self.chain.order().faults]
        tasks = [group.create_task(fault.inject(self.zero_s)) for fault in faults]
        for server, times_s in self.probes.items():
            tasks.append(group.create_task(observe(self.store, server, self.zero_s, times_s)))
        return tasks

    async def _measure(self) -> Outcome:
        stored = {}
        for server in self.store.servers:
            with suppress(ServerError, *NO_ANSWER):
                stored[server] = await self.store.numbers(server)

        requests = self.balancer.requests
        acks = [Ack(0.0, each.number, "", "") for each in requests if each.is_served]
        masters = await self.store.masters()
        observed = Observations(self.chain.until_s, (), acks, self.probes, stored, masters)

        failures_s = sorted(each.sent_s - self.zero_s for each in requests if not each.is_served)
        outages = merge(pair for pair in pairwise(failures_s) if pair[1] - pair[0] < _GAP_S)
        print("outages:", [(round(start_s, 1), round(end_s, 1)) for start_s, end_s in outages])

        # As in a simulation, time with two masters does not count as downtime.
        down_s = _sum_s(outages) - _sum_s(intersect(outages, observed.two_masters))
        return observed.outcome._replace(
            lost=len(observed.lost) * self._count_writes_per_request(),
            down_s=round(down_s, 1),
            back_at_end=all(failure_s < self.chain.until_s - _BACK_S for failure_s in failures_s),
        )

    def _count_writes_per_request(self) -> float:
        """Return how many of the design's writes one of the lab's requests stands for."""
        instances = self.balancer.instances
        return sum(instance.use.write_rate for instance in instances) / REQUESTS_PER_S


def _sum_s(intervals: list[Interval]) -> float:
    return sum(end_s - start_s for start_s, end_s in intervals)


def main(out: Path) -> None:
    """Run the trial in ``out/trial.json``, and write ``truth.json`` and the logs beside it."""
    require_own_namespaces()
    plan, (design, faults, until_s), printed = json.loads((out / "trial.json").read_bytes())
    trial = PlanTrial(PLANS[plan], Chain(design, tuple(faults), until_s), out.name)
    run("mount -t tmpfs lab /run")
    try:
        truth = asyncio.run(trial.run([Instruction(text, tuple(rest)) for text, rest in printed]))
    finally:
        trial.hosts.save_files(out)
    (out / "truth.json").write_text(json.dumps(truth) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
