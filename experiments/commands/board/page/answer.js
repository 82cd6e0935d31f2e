// The right half of the page: single faults, the annual estimate and the effect of a change.
import { $, button, fill, heading, joinUnits, make, openDialog } from "./dom.js";
import { resetFindings, setFindings } from "./finding.js";
import { cancel, request } from "./requests.js";
import { active, baseline, nameOf, onView, session, view } from "./session.js";
import { columnHeads, drawTable, resetTable } from "./table.js";

const YEAR_ROWS = ["downtime", "split brain", "lost writes", "split-brain risk"];

/** Set the phase that tests and benchmarks wait for: "editing", "first", "faults" or "year". */
const setPhase = (phase) => document.body.dataset.phase = phase;

function drawYear(columns) {
  const cellOf = ([estimate, interval] = ["…", ""]) =>
    make("td", {}, make("b", {}, estimate), " ", make("span", { className: "hint" }, interval));
  const sides = baseline() ? [columns[1], columns[0]] : [columns[0]];
  const rows = (columns[0] ? Object.keys(columns[0]) : YEAR_ROWS).map((name) =>
    make("tr", {}, make("th", { scope: "row" }, name), ...sides.map((side) => cellOf(side?.[name])))
  );
  const own = Object.values(session.rates).some(Boolean) ? " with your rates" : "";
  const title = `Per year, under ${view.profile}${own} (95 % CI)`;
  fill($("year"), make("thead", {}, columnHeads(title)), make("tbody", {}, ...rows));
}

/** Summarise the verdicts of the rows, as in "Single faults: 2 better, 1 worse." */
function countVerdicts({ rows, complete }) {
  const counts = ["better", "worse", "trade-off"]
    .map((verdict) => [rows.filter((row) => row.verdict === verdict).length, verdict])
    .filter(([count]) => count)
    .map(([count, verdict]) => `${count} ${count > 1 ? verdict.replace("off", "offs") : verdict}`);
  if (counts.length) return `Single faults: ${counts.join(", ")}.`;
  return complete ? "No single fault has a different impact." : "…";
}

/** The number of the latest analysis; an earlier one sends no more requests. */
let latest = 0;

/** The end of the latest analysis, which an earlier search would supersede on the server. */
export let analysed = Promise.resolve();

/** Request the annual figures of the latest analysis again, at the current prices. */
export let updateYear = () => {};

/** Simulate the active variant, and compare it with its baseline. */
export const analyse = () => analysed = runAnalysis();

async function runAnalysis() {
  const { rates, prices } = session, current = ++latest;
  const body = { text: active().text, before: baseline()?.text, rates, prices };
  ["year", "findings", "steps"].forEach(cancel);
  setPhase("editing"); // The previous analysis may have ended while the edit was in flight.
  resetFindings();
  resetTable();
  $("summary").classList.add("stale");
  drawYear([]);
  let hasRanking = false, counts = "";
  const showVerdict = (verdict) =>
    Object.assign($("summary"), { textContent: joinUnits(verdict), className: "" });
  const onTable = (table) => {
    drawTable(table);
    if (table.verdict) showVerdict(table.verdict);
    $("verdict").textContent = counts = countVerdicts(table);
    hasRanking ||= Boolean(table.findings);
    const provisional = table.rows.map((row) => row.finding).filter(Boolean).slice(0, 1);
    if (table.findings || !hasRanking) setFindings(table.findings ?? provisional, false);
    setPhase(table.complete ? "faults" : "first");
  };
  const onYear = (year) => {
    drawYear(year.columns);
    if (year.rates) $("year").dispatchEvent(new CustomEvent("rates", { detail: year.rates }));
    if (year.verdict) fill($("verdict"), make("b", {}, joinUnits(year.verdict)), ` ${counts}`);
  };
  const onFindings = ({ verdict, sources, findings }) => {
    showVerdict(verdict);
    setFindings(findings, true, sources);
  };
  updateYear = () => request("year", body, onYear);
  if (!await request("faults", body, onTable)) return;
  await updateYear();
  if (current === latest && await request("findings", body, onFindings)) setPhase("year");
}

/** Show what sengu guessed or omitted when it drafted this design from configuration files. */
function drawCaveats({ provenance }) {
  const sections = Object.entries({
    "Not simulated": provenance?.not_simulated,
    "To check": provenance && [...provenance.uncertain, ...provenance.doubts],
    "Assumed hosts (dashed)": provenance?.assumed_hosts.length &&
      [provenance.assumed_hosts.join(", ")],
  }).filter(([, items]) => items?.length);
  $("caveats").hidden = !sections.length;
  const summary = sections.map((
    [title, items],
  ) => [make("b", {}, `${title}: `), `${items.join(" • ")} `]);
  fill($("caveats"), make("span", {}, ...summary.flat()));
  $("caveats").onclick = () =>
    openDialog(
      make("p", {}, provenance.read_as),
      ...sections.flatMap(([title, items]) => [
        heading(title),
        ...items.map((item) => make("p", {}, item)),
      ]),
      button("Close", () => $("dialog").close()),
    );
}

onView(() => {
  const differences = view.changes.join("; ") || "the same hosts, programs and settings";
  const changes = baseline() ? `Compared with “${nameOf(baseline())}”: ${differences}` : "";
  $("comparison").hidden = !baseline();
  $("changes").textContent = $("changes").title = changes;
  $("costs").textContent = view.costs.join(" ");
  const error = view.problems.find(({ level, setting }) => level === "error" && setting !== null);
  if (error) {
    const text = `error in ${view.settings[error.setting].name}`;
    $("changes").prepend(make("b", { className: "harm", title: error.title }, text));
  }
  $("verdict").textContent = "…";
  drawCaveats(view);
  analyse();
});
