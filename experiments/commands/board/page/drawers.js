// The panels beside the drawing: settings with their problems, rates and prices, and the YAML.
import { $, button, fill, heading, hint, make, row, select } from "./dom.js";
import { drawAdvice } from "./advice.js";
import { analyse, updateYear } from "./answer.js";
import { request } from "./requests.js";
import { active, dropDraft, edit, onDraft, onView, refresh, remember } from "./session.js";
import { session, submitDraft, view } from "./session.js";

const TYPING_PAUSE_MS = 400;
const PRICES = [
  ["host-price", "Host, per year", "1200 EUR"],
  ["minute-price", "Downtime, per minute", "300 EUR"],
];
const toggles = [...document.querySelectorAll("[data-drawer]")];

/** Open the named drawer and close the others. An empty name closes all drawers. */
export function openDrawer(name) {
  for (const toggle of toggles) {
    const isOpen = toggle.dataset.drawer === name;
    toggle.ariaPressed = String(isOpen);
    $(toggle.dataset.drawer).hidden = !isOpen;
  }
}

function showLine(line) {
  openDrawer("source");
  const lines = $("yaml").value.split("\n");
  const start = lines.slice(0, line - 1).reduce((sum, text) => sum + text.length + 1, 0);
  $("yaml").setSelectionRange(start, start + lines[line - 1].length);
  $("yaml").focus();
}

function renderProblem({ level, title, detail, line }) {
  const link = line > 0 && button(`line ${line}`, () => showLine(line), { className: "link" });
  return make("p", { className: `problem ${level}` }, make("b", {}, title), ` ${detail} `, link);
}

function renderSetting(setting, index) {
  const { value, values } = setting;
  const change = (to) => edit({ settings: setting.paths.map((path) => `${path}=${to}`) });
  const options = values.includes(value) ? values : [value, ...values];
  const field = select(setting.name, options, value, change);
  const problems = view.problems.filter((problem) => problem.setting === index);
  field.lastChild.ariaInvalid = String(problems.some(({ level }) => level === "error"));
  return make("div", {}, row(field), ...problems.map(renderProblem));
}

function drawSettings() {
  const others = view.problems.filter((problem) => problem.setting === null);
  fill(
    $("settings"),
    view.settings.length > 0 && heading("Timeouts"),
    ...view.settings.map(renderSetting),
    others.length > 0 && heading("sengu check"),
    ...others.map(renderProblem),
  );
  const errors = view.problems.filter(({ level }) => level === "error").length;
  $("problem-count").textContent = errors ? `${errors} error${errors > 1 ? "s" : ""}` : "";
}

function setRate(path, value) {
  session.rates[path] = value;
  remember();
  drawAdvice();
  analyse();
}

function renderRate({ path, cause, meaning, values }) {
  const change = (value) => setRate(path, value);
  const field = select(cause, Object.entries(values), session.rates[path] ?? "", change);
  return make("div", {}, row(field), hint(meaning));
}

/** Show the error of each price below its field. The annual figures ignore such a price. */
function checkPrices() {
  request("prices", { prices: session.prices }, ({ errors }) =>
    PRICES.forEach(([id], index) => {
      $(id).ariaInvalid = String(Boolean(errors[index]));
      Object.assign($(`${id}-error`), { textContent: errors[index], hidden: !errors[index] });
    }));
}

function renderPrice([id, label, placeholder], index) {
  const onchange = (event) => {
    session.prices[index] = event.target.value;
    remember();
    updateYear();
    checkPrices();
  };
  const input = make("input", { id, value: session.prices[index], placeholder, size: 9, onchange });
  const error = { id: `${id}-error`, className: "problem error", role: "alert", hidden: true };
  return make("div", {}, row(make("label", {}, label, input)), make("p", error));
}

/** Draw the most important rates, which are known once the annual estimate has arrived. */
function drawRates(rates) {
  const changeKind = (kind) => edit({ settings: [`network.sites=${kind}`] });
  const { site_kind: kind, site_kinds: kinds } = view;
  redraw(() =>
    fill(
      $("rates"),
      kind && row(select("The sites are", Object.entries(kinds), kind, changeKind)),
      ...rates.map(renderRate),
      !rates.length && hint("The main rates appear once the annual estimate is ready."),
    )
  );
}

function drawAssumptions() {
  const rates = make("div", { id: "rates" });
  fill(
    $("assumptions"),
    heading("Failure rates"),
    rates,
    heading("Prices"),
    ...PRICES.map(renderPrice),
  );
  drawRates([]);
  if (session.prices.some(Boolean)) checkPrices();
}

/** Rebuild the controls, and restore the keyboard focus. */
function redraw(draw) {
  const name = document.activeElement.name;
  draw();
  if (name) document.getElementsByName(name)[0]?.focus();
}

/** Show the active variant's text. A draft stays, whatever else changes, until it is discarded. */
function drawSource() {
  const { text, draft } = active(), { error, line } = active().error ?? {};
  if ($("yaml").value !== (draft ?? text)) $("yaml").value = draft ?? text;
  $("yaml-error").hidden = $("drop-draft").hidden = $("rejected").hidden = !error;
  $("yaml-error").textContent = error ? `${line ? `Line ${line}: ` : ""}${error}` : "";
  $("yaml").ariaInvalid = String(Boolean(error));
}

let typing = null;

/** Send the text of the editor, if it is still waiting for a pause in the typing. */
export function flushTyping() {
  clearTimeout(typing);
  const isWaiting = typing !== null && typeof active().draft === "string";
  typing = null;
  return isWaiting ? submitDraft() : Promise.resolve();
}

function awaitPause() {
  clearTimeout(typing);
  typing = setTimeout(flushTyping, TYPING_PAUSE_MS);
}

$("yaml").oninput = () => {
  active().draft = $("yaml").value;
  $("save").disabled = true; // until the server has accepted the text
  remember(); // The page may be reloaded before the pause.
  awaitPause();
};
$("drop-draft").onclick = () => {
  dropDraft();
  refresh();
};

onDraft(drawSource);
onView(() => {
  redraw(drawSettings);
  drawAssumptions();
  const isUnchecked = typeof active().draft === "string" && !active().error;
  if (isUnchecked) awaitPause();
});
$("year").addEventListener("rates", ({ detail }) => drawRates(detail));
for (const toggle of toggles) {
  toggle.onclick = () => openDrawer(toggle.ariaPressed === "true" ? "" : toggle.dataset.drawer);
}
