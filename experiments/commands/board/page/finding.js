// The card beside the table: one finding, with its cause and its example.
import { openAdvice } from "./advice.js";
import { $, button, fill, joinUnits, make, openDialog } from "./dom.js";
import { play, stop } from "./player.js";
import { nameOf } from "./session.js";

const LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";

/** A laptop's window, in which the card would leave the table no room. */
const LOW_WINDOW = matchMedia("(max-height: 720px) and (width > 60rem)");

/**
 * The top findings, and the finding that the user has selected (null shows the first). That has a
 * `variant` while it is the baseline's, whose fault is being played.
 */
let ranked = [], selected = null;
/** Whether the annual estimate has ranked them. */
let isComplete = false;
/** The headings and rows of the table of sources; empty without an annual estimate. */
let sources = [];

export function resetFindings() {
  [ranked, isComplete] = [[], false];
  if (!selected?.variant) selected = null;
  $("finding").classList.add("stale");
}

export function setFindings(findings, complete, shares = []) {
  [ranked, isComplete, sources] = [findings, complete, shares];
  drawCard();
}

export function selectFinding(finding) {
  selected = finding;
  drawCard();
}

/** Select one of the top findings. They are the active variant's, so the baseline stops playing. */
function selectRanked(finding) {
  if (selected?.variant) stop();
  selectFinding(finding);
}

function renderActions({ trial, variant }) {
  const playExample = () =>
    play(variant ? { ...trial, variant, label: `Before: ${trial.label}` } : trial);
  const example = trial && button("Play the example", playExample, { id: "example" });
  const advice = isComplete && !variant &&
    button("Find changes", openAdvice, { id: "find-changes" });
  return make("p", {}, example, " ", advice);
}

function showSources() {
  const rows = sources.map((cells, row) =>
    make("tr", {}, ...cells.map((text) => make(row ? "td" : "th", {}, text)))
  );
  openDialog(make("table", {}, ...rows), button("Close", () => $("dialog").close()));
}

function drawCard() {
  // Prefer the ranked copy of a finding, which includes its frequency.
  const isSelected = (other) => !selected || (!selected.variant && other.key === selected.key);
  const finding = ranked.find(isSelected) ?? selected;
  if (!finding && !isComplete) return;
  $("finding").classList.remove("stale");
  if (!finding) return fill($("finding"), make("p", {}, "Click a row to see its cause."));
  const pages = ranked.map((other, index) =>
    button(LETTERS[index], () => selectRanked(other), {
      ariaPressed: String(other === finding),
      title: `Finding ${LETTERS[index]}, ranked by annual impact`,
    })
  );
  if (sources.length) pages.push(button("Sources", showSources));
  const { details, heading, variant } = finding;
  const title = variant ? `Before, in “${nameOf(variant)}”: ${heading}` : heading;
  fill(
    $("finding"),
    make("nav", { ariaLabel: "Top findings" }, ...pages),
    make("p", { className: "title" }, make("b", {}, joinUnits(title))),
    ...details.map(([label, text]) => make("p", {}, make("b", {}, `${label}: `), joinUnits(text))),
    renderActions(finding),
  );
  // The card never shrinks, so that the table does not jump whenever a row is selected.
  $("finding").style.setProperty("--height", `${$("finding").scrollHeight}px`);
}

/** Put the card above the table or, in a low window, below the drawing. */
function placeCard() {
  $(LOW_WINDOW.matches ? "player" : "faults").before($("finding"));
  $("finding").style.removeProperty("--height");
}

$("playback").addEventListener("stop", () => selected?.variant && selectFinding(null));
LOW_WINDOW.onchange = placeCard;
placeCard();
