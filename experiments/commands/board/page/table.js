// The table of faults. Rows stay in place while results come in, and are then sorted by harm.
import { $, fill, make } from "./dom.js";
import { mark } from "./drawing.js";
import { selectFinding } from "./finding.js";
import { followRow, play } from "./player.js";
import { baseline, nameOf, view } from "./session.js";

const [head, body] = $("faults").querySelectorAll("thead, tbody");
/** The table rows, keyed by fault name. */
const nodes = new Map();

/** Return the hosts, sites and links in the drawing that a fault affects. */
function affectedParts({ target }) {
  const box = Object.keys(view.boxes).find((name) => view.boxes[name].hosts.includes(target));
  if (box) return [{ kind: "host", name: box }];
  const reversed = view.sites.flatMap((a) => view.sites.map((b) => [`${a}-${b}`, `${b}-${a}`]))
    .find(([name]) => name === target);
  return reversed?.map((name) => ({ kind: "path", name })) ?? [{ kind: "site", name: target }];
}

/** Play a row in the active design (side 0) or in the baseline (side 1). */
function playRow(data, side) {
  const { trial } = data.cells[side], variant = side ? baseline() : null;
  const { fault, label } = data;
  const harmless = { key: fault, heading: `If ${label}: no notable harm.`, details: [] };
  selectFinding({ ...(side ? data.baseline_finding : data.finding) ?? harmless, variant });
  play({ ...trial, fault, variant, label: side ? `Before: ${label}` : label });
}

function renderCell(data, side, complete) {
  const cell = data.cells[side];
  if (!cell) return make("td", { className: "hint" }, complete ? "no such fault" : "…");
  const before = data.cells[1]?.harms;
  const isSame = !side && !data.verdict && before && String(before) === String(cell.harms);
  const harms = (isSame ? [["same", "same"]] : cell.harms)
    .map(([kind, text]) => make("span", { className: `harm ${kind}` }, text));
  const onclick = (event) => {
    event.stopPropagation();
    playRow(data, side);
  };
  return make(
    "td",
    { onclick },
    ...harms,
    !harms.length && make("span", { className: "harm" }, "no harm"),
  );
}

function drawRow(data, complete) {
  if (!nodes.has(data.fault)) {
    nodes.set(data.fault, body.appendChild(make("tr", { tabIndex: 0 })));
  }
  const node = nodes.get(data.fault), signature = JSON.stringify([data, complete]);
  node.classList.remove("stale");
  if (node.signature === signature) return; // Rebuilding it could swallow a click.
  Object.assign(node, {
    signature,
    onclick: () => playRow(data, data.cells[0] ? 0 : 1),
    onkeydown: (event) => event.key === "Enter" && node.click(),
    onpointerenter: () => mark("struck", affectedParts(data)),
    onpointerleave: () => mark("struck", []),
  });
  Object.assign(node.dataset, { fault: data.fault, verdict: data.verdict });
  const label = make(
    "th",
    { scope: "row" },
    data.label,
    data.assumed && make("span", { className: "hint" }, " (assumed)"),
    data.verdict && make("span", { className: `verdict ${data.verdict}` }, data.verdict),
  );
  fill(node, label, ...data.cells.map((_, side) => renderCell(data, side, complete)).reverse());
}

export function columnHeads(first) {
  const before = baseline() && `before: ${nameOf(baseline())}`;
  const heads = (before ? [before, "now"] : [""]).map((text) => make("th", { title: text }, text));
  return make("tr", {}, make("th", {}, first), ...heads);
}

/** Dim all rows until their new results arrive. */
export function resetTable() {
  fill(head, columnHeads("If this happens"));
  nodes.forEach((node) => {
    node.classList.add("stale");
    // Match the header's columns: after the first edit, the "now" column becomes "before".
    if (baseline() && node.cells.length === 2) node.append(make("td", { className: "hint" }, "…"));
    if (!baseline() && node.cells.length === 3) node.lastChild.remove();
    node.signature = "";
  });
}

export function drawTable({ rows, tried, complete }) {
  rows.forEach((data) => drawRow(data, complete));
  $("progress").textContent = `${tried} single faults simulated` +
    (complete ? ". The others are harmless, or have the same effect as a row above." : " so far …");
  if (!complete) return;
  followRow(rows);
  for (const [fault, node] of nodes) {
    if (!node.classList.contains("stale")) continue;
    node.remove();
    nodes.delete(fault);
  }
  rows.forEach(({ fault }, index) => {
    // A row loses the focus when it moves, so only move those that are out of place.
    const node = nodes.get(fault);
    if (body.rows[index] !== node) body.insertBefore(node, body.rows[index]);
  });
}
