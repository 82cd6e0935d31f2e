// The panels beside the drawing: settings with their problems, rates and prices, and the YAML.
import { $, button, fill, heading, hint, make, row, select } from "./dom.js";
import { drawAdvice } from "./advice.js";
import { analyse } from "./answer.js";
import { edit, onView, remember, replaceText, session, view } from "./session.js";

const TYPING_PAUSE_MS = 400;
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

function setAssumption(values, key, value) {
  values[key] = value;
  remember();
  drawAdvice();
  analyse();
}

function renderRate({ path, cause, meaning, values }) {
  const change = (value) => setAssumption(session.rates, path, value);
  const field = select(cause, Object.entries(values), session.rates[path] ?? "", change);
  return make("div", {}, row(field), hint(meaning));
}

function renderPrice([id, label, placeholder], index) {
  const onchange = (event) => setAssumption(session.prices, index, event.target.value);
  const value = session.prices[index];
  return row(
    make("label", {}, label, make("input", { id, value, placeholder, size: 9, onchange })),
  );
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
  const prices = [
    ["host-price", "Host, per year", "1200 EUR"],
    ["minute-price", "Downtime, per minute", "300 EUR"],
  ];
  const rates = make("div", { id: "rates" });
  fill(
    $("assumptions"),
    heading("Failure rates"),
    rates,
    heading("Prices"),
    ...prices.map(renderPrice),
  );
  drawRates([]);
}

/** Rebuild the controls, and restore the keyboard focus. */
function redraw(draw) {
  const name = document.activeElement.name;
  draw();
  if (name) document.getElementsByName(name)[0]?.focus();
}

function showYamlError({ error, line }) {
  $("yaml-error").hidden = !error;
  $("yaml-error").textContent = `${line ? `Line ${line}: ` : ""}${error}`;
  $("yaml").ariaInvalid = String(Boolean(error));
  if (error) $("save").disabled = true;
}

let typing = null, typed = null;

/** Keep a text that is no valid design, so that a reload does not lose it. */
function keepInvalid(error) {
  showYamlError(error);
  session.invalid = typed;
  remember();
}

/** Send the text of the editor, if it is still waiting for a pause in the typing. */
export function flushTyping() {
  if (typing === null) return Promise.resolve();
  clearTimeout(typing);
  typing = null;
  return replaceText(typed = $("yaml").value, keepInvalid);
}

/** Put an invalid text of the stored session back into the editor. */
export function restoreInvalid(text) {
  openDrawer("source");
  $("yaml").value = text;
  $("yaml").oninput();
}

$("yaml").oninput = () => {
  clearTimeout(typing);
  $("save").disabled = true; // until the server has accepted the text
  typing = setTimeout(flushTyping, TYPING_PAUSE_MS);
};

onView(() => {
  redraw(drawSettings);
  drawAssumptions();
  showYamlError({});
  session.invalid = null;
  if (view.text !== typed) $("yaml").value = view.text;
  typed = null;
});
$("year").addEventListener("rates", ({ detail }) => drawRates(detail));
for (const toggle of toggles) {
  toggle.onclick = () => openDrawer(toggle.ariaPressed === "true" ? "" : toggle.dataset.drawer);
}
