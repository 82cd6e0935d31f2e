// The card above the table: one finding with its cause, and a change that was simulated against it.
import { $, button, fill, make } from "./dom.js";
import { request } from "./requests.js";
import { active, edit } from "./session.js";

/** The top findings, and the one that the user has selected instead of the first. */
let ranked = [], selected = null;
/** Remedies need the complete table. They are stored by `keyOf`; null means that none helped. */
let isComplete = false, remedies = new Map();

const keyOf = (finding) => `${finding.fault}: ${finding.harm}`;

export function resetFindings() {
  [ranked, selected, isComplete, remedies] = [[], null, false, new Map()];
  $("finding").classList.add("stale");
}

export function setFindings(findings, complete) {
  [ranked, isComplete] = [findings, complete];
  drawCard();
}

export function selectFinding(finding) {
  selected = finding;
  drawCard();
}

async function findRemedy(finding) {
  const store = remedies, { fault, harm } = finding;
  let result = null;
  if (await request("remedy", { text: active().text, fault, harm }, (remedy) => result = remedy)) {
    store.set(keyOf(finding), result);
    drawCard();
  }
}

function remedyOf(finding) {
  if (!isComplete) return null;
  const remedy = remedies.get(keyOf(finding));
  if (remedy) {
    const apply = button("Try", () => edit({ settings: remedy.settings }), { id: "try" });
    return make("p", {}, apply, " ", remedy.text);
  }
  if (remedy === undefined) findRemedy(finding);
  const text = remedy === null ? "No simulated change removes this." : "Simulating changes …";
  return make("p", { className: "hint" }, text);
}

function drawCard() {
  // A ranked finding also has its frequency.
  const finding = ranked.find((other) => !selected || keyOf(other) === keyOf(selected)) ?? selected;
  if (!finding && !isComplete) return;
  $("finding").classList.remove("stale");
  if (!finding) return fill($("finding"), make("p", {}, "No single fault harms users."));
  const pages = ranked.map((other, index) =>
    button(String(index + 1), () => selectFinding(other), {
      ariaPressed: String(keyOf(other) === keyOf(finding)),
      title: `Finding ${index + 1} by harm a year`,
    })
  );
  const frequency = finding.frequency &&
    make("span", { className: "hint" }, ` (${finding.frequency})`);
  fill(
    $("finding"),
    make("nav", { ariaLabel: "Top findings" }, ...pages),
    make(
      "p",
      { className: "title" },
      make("b", {}, `${finding.when},`),
      ` ${finding.effect}.`,
      frequency,
    ),
    make("p", {}, make("b", {}, "Cause: "), finding.cause),
    remedyOf(finding),
  );
}
