// The drawer with the recommended steps. They are searched for on request, and applied in order.
import { analysed } from "./answer.js";
import { $, button, fill, heading, hint, joinUnits, make, notify, row, warning } from "./dom.js";
import { cancel, request } from "./requests.js";
import { active, editText, onDraft, session, warnOfRejected } from "./session.js";

const INTERRUPTED = "The search for changes has stopped, because the variant or the rates changed.";

/**
 * The latest search: the `text` and `rates` that it began with, the server's `plan` so far, whether
 * it `isRunning`, and the number of steps that each resulting text has `applied`.
 */
let search = null;

const countApplied = () => search.applied.get(active().text);

/** Whether the search describes the active variant, with or without some of its steps. */
const isCurrent = () =>
  search && search.rates === JSON.stringify(session.rates) && countApplied() !== undefined;

async function start() {
  const { text } = active(), { rates } = session;
  const started = search = {
    text,
    rates: JSON.stringify(rates),
    plan: null,
    isRunning: true,
    applied: new Map([[text, 0]]),
  };
  drawAdvice();
  const analysis = analysed;
  await analysis;
  if (started.isRunning && analysis === analysed) {
    await request("steps", { text, rates }, (plan) => {
      started.plan = plan;
      drawAdvice();
    });
  }

  // Any error has been shown already.
  const isInterrupted = search === started && started.isRunning && !started.plan?.is_final;
  if (isInterrupted && $("message").hidden) notify(INTERRUPTED, "notice");
  started.isRunning = false;
  drawAdvice();
}

function stop() {
  search.isRunning = false;
  cancel("steps");
  drawAdvice();
}

/** Apply the first steps to the design that the search began with. */
function apply(count) {
  const { text, plan, applied } = search;
  editText(text, { settings: plan.steps[count - 1].settings }, (changed) => {
    applied.set(changed, count);
  });
}

const isMarked = (step) => step.is_main && search.plan.steps.length > 1;

function renderStep(step, index) {
  const { text, remarks, lines } = step;
  const count = index + 1, isApplied = count <= countApplied();
  const label = count > countApplied() + 1 ? `Apply 1 to ${count}` : "Apply";
  const action = button(isApplied ? "Applied" : label, () => apply(count), {
    disabled: isApplied || !search.plan.is_final,
  });
  return make(
    "div",
    { className: "step" },
    make(
      "p",
      {},
      action,
      " ",
      make("b", {}, `${count}${isMarked(step) ? "*" : ""} `),
      joinUnits(text),
    ),
    ...remarks.map((remark) => hint(joinUnits(remark))),
    lines.length > 0 && make("pre", { className: "steps" }, lines.join("\n")),
  );
}

function renderYear(year) {
  const rows = [["Per year", "before", "with all steps"], ...year].map((cells, index) =>
    make("tr", {}, ...cells.map((text) => make(index ? "td" : "th", {}, joinUnits(text))))
  );
  return make("table", {}, ...rows);
}

export function drawAdvice() {
  const top = [heading("Changes, in this order"), warning(warnOfRejected("The search"))];
  if (!isCurrent() || !(search.isRunning || search.plan?.is_final)) {
    const explanation = hint("The steps that sengu FILE recommends. The search can take minutes.");
    return fill($("advice"), ...top, explanation, row(button("Search", start, { id: "search" })));
  }
  const { steps = [], year = [], remarks = [], is_final } = search.plan ?? {};
  const progress = steps.length ? "Still searching; these are the steps so far …" : "Searching …";
  fill(
    $("advice"),
    ...top,
    !is_final && row(make("progress", {}), progress, button("Stop", stop)),
    steps.some(isMarked) && hint("* marks the steps that matter most"),
    ...steps.map(renderStep),
    year.length > 0 && renderYear(year),
    ...remarks.map((remark) => make("p", {}, joinUnits(remark))),
  );
  $("advice").dataset.state = is_final ? "done" : "searching";
}

/** Open the drawer, and search unless its steps are known or under way. */
export function openAdvice() {
  if ($("advice").hidden) document.querySelector("[data-drawer=advice]").click();
  if (!isCurrent() || !(search.isRunning || search.plan?.is_final)) start();
}

onDraft(drawAdvice);
