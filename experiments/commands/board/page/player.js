// Playback of a fault: the drawing, the status line and the steps follow the simulated time.
import { $, button, fill, make, notify } from "./dom.js";
import { isNarrow, onNarrowChange, showDrawing } from "./drawing.js";
import { cancel, request } from "./requests.js";
import { active, onView, view } from "./session.js";

const ARROWS = ["green arrow: requests", "black arrow: replication", "dashed arrow: monitoring"];
const PLAYBACK_MS = 14000;
/** The time of the first fault in a trial; it matches `BEGINS_NS` in `failure_modes.py`. */
const FIRST_FAULT_S = 60;

/**
 * The faults that are played: `{orders, label, seed, placement}`, and a table row's `fault` and
 * `variant`.
 */
let script = null;
/** The text of the design in which they were simulated, and the faults that are requested next. */
let playedText = "", pending = null;
/** The server's recording of those faults: `{frames, steps, lanes, lost}`. */
let recording = null;
/** The position on the track, from 0 to 1, and the position at which each frame starts. */
let position = 0, starts = [];
let animation = 0;

export const isShowingBaseline = () => Boolean(recording && script.variant);

/** Return the variant that the drawing shows: the baseline, while one of its faults is played. */
export const shownVariant = () => script?.variant ?? active();

function formatTime(seconds) {
  const whole = Math.round(seconds), rest = whole % 60;
  return whole < 90 ? `${whole} s` : `${Math.floor(whole / 60)} min${rest ? ` ${rest} s` : ""}`;
}

/** Return each frame's start. Widths are logarithmic: repairs take far longer than failovers. */
function layOut(frames) {
  const widths = frames.map((frame) => 0.05 + Math.log1p((frame.to_s - frame.from_s) / 3));
  const total = widths.reduce((sum, width) => sum + width);
  let sum = 0;
  return [0, ...widths.map((width) => (sum += width) / total)];
}

const frameIndex = () =>
  Math.min(starts.findLastIndex((start) => start <= position), recording.frames.length - 1);

function currentTime() {
  const index = frameIndex(), { from_s, to_s } = recording.frames[index];
  const share = (position - starts[index]) / (starts[index + 1] - starts[index]);
  return from_s + share * (to_s - from_s);
}

function seek(target) {
  position = Math.min(Math.max(target, 0), 1);
  const index = frameIndex(), frame = recording.frames[index];
  showDrawing(frame.svg);
  $("time").value = 1000 * position;
  $("playback").style.setProperty("--position", position);
  $("stage").dataset.service = frame.service;
  fill(
    $("status"),
    make("time", {}, index ? formatTime(currentTime()) : "before"),
    make("b", {}, script.label),
    recording.lost && make("span", { className: "harm lost-writes" }, recording.lost),
  );
  fill($("notes"), ...frame.notes.map((note) => make("span", { className: "note" }, note)));
  const step = recording.steps.findLastIndex((step) => step.frame <= index);
  [...$("steps").children].forEach((node, number) => node.ariaCurrent = String(number === step));
}

export function pause() {
  cancelAnimationFrame(animation);
  animation = 0;
  $("play").textContent = "Play";
}

function resume() {
  pause();
  $("play").textContent = "Pause";
  let last = performance.now();
  const advance = (now) => {
    seek(position + Math.max(0, now - last) / PLAYBACK_MS);
    last = now;
    if (position < 1) animation = requestAnimationFrame(advance);
    else pause();
  };
  animation = requestAnimationFrame(advance);
}

function jump(target) {
  pause();
  seek(target);
}

/** Go to the next step (1) or the previous one (-1). */
export function step(direction) {
  if (!recording) return;
  const stops = [0, ...recording.steps.map(({ frame }) => starts[frame]), 1];
  const ahead = stops.filter((stop) => direction * (stop - position) > 0);
  jump(ahead.at(direction > 0 ? 0 : -1) ?? position);
}

function renderBars(lane) {
  let end = 0;
  return lane.bars.map(({ frames, state, background, color }) => {
    const first = end;
    end += frames;
    const bar = make("div", { title: state }, make("span", {}, state));
    const width = `${100 * (starts[end] - starts[first])}%`;
    Object.assign(bar.style, { width, background, color });
    return bar;
  });
}

function drawTimeline() {
  const [users, ...lanes] = recording.lanes;
  const renderLane = (lane) => [
    make("span", { title: lane.name }, lane.name),
    make("div", { className: "bars" }, ...renderBars(lane)),
  ];
  const renderStep = ({ frame, text }) => {
    const node = button("", () => jump(starts[frame]), { title: text });
    node.append(make("time", {}, formatTime(recording.frames[frame].from_s)), " ", text);
    return node;
  };
  fill($("users"), ...renderBars(users));
  fill($("lanes"), ...lanes.flatMap(renderLane));
  // Hide a label that does not fit; the tooltip still shows its text.
  $("users").querySelectorAll("span").forEach((text) =>
    text.hidden = text.scrollWidth > text.clientWidth
  );
  fill($("steps"), ...recording.steps.map(renderStep));
}

function highlightRow(fault) {
  for (const row of document.querySelectorAll("[data-fault]")) {
    row.ariaSelected = String(row.dataset.fault === fault);
  }
}

/**
 * Simulate faults and play them: from the start, or `from_s` seconds, or `from` a position on the
 * track. The playback waits there if it `isPaused`.
 */
export function play(requested, { from_s = -Infinity, from, isPaused, onError } = {}) {
  const { text } = requested.variant ?? active();
  const { orders, seed, placement, operators } = requested;
  const body = { text, orders, seed, placement, operators, small: isNarrow() };
  notify("");
  highlightRow(requested.fault);
  const start = (received) => {
    [script, recording, starts] = [requested, received, layOut(received.frames)];
    [playedText, pending] = [text, null];
    $("playback").hidden = false;
    $("invitation").hidden = true;
    drawTimeline();
    const first = recording.frames.findIndex((frame) => frame.from_s >= from_s);
    jump(from ?? starts[Math.max(0, first)]);
    if (!isPaused && !matchMedia("(prefers-reduced-motion)").matches) resume();
    $("stage").scrollIntoView({ block: "nearest" });
  };
  pending = requested;
  return request("play", body, start, onError);
}

/** If a row's fault is being played, switch to the trial that the complete table has for it. */
export function followRow(rows) {
  const current = pending ?? script;
  if (!current?.fault || current.variant) return;
  const trial = rows.find(({ fault }) => fault === current.fault)?.cells[0]?.trial;
  const isPaused = !pending && !animation;
  const identify = ({ orders, seed }) => JSON.stringify([orders, seed]);
  if (trial && current.isCarriedOver && identify(trial) !== identify(current)) {
    play({ ...current, ...trial, isCarriedOver: false }, { isPaused, onError: stop });
  }
}

const injectionTime = () => recording ? Math.max(0, Math.round(currentTime())) : 0;

export const injectionNote = () =>
  recording && `Added to the current playback at ${formatTime(injectionTime())}.`;

/** Inject a fault into each target; during playback, add it at the time that is shown. */
export function inject(kind, targets, durationSuffix, label) {
  const at = injectionTime();
  const when = `at ${FIRST_FAULT_S + at}s${durationSuffix}`;
  const orders = targets.map((target) => `${kind} ${target} ${when}`);
  if (!recording) return play({ orders, label, seed: 0 });
  const both = `${script.label}; at ${formatTime(at)}: ${label}`;
  const { seed, placement, operators } = script;
  const added = { orders: [...script.orders, ...orders], label: both, seed, placement, operators };
  return play(added, { from_s: at });
}

/** Return the entries of the drawing's legend. */
export function listLegend() {
  const legend = [...isNarrow() ? view.legend : ARROWS];
  if (view.provenance?.assumed_hosts.length) legend.push("dashed box: assumed host");
  return legend;
}

/** End the playback, and show the healthy design. */
export function stop() {
  cancel("play");
  pause();
  notify("");
  highlightRow(null);
  script = recording = pending = null;
  $("playback").hidden = true;
  $("invitation").hidden = false;
  delete $("stage").dataset.service;
  showDrawing(isNarrow() ? view.small : view.drawing);
  fill($("status"));
  fill($("notes"), ...listLegend().map((entry) => make("span", {}, entry)));
  $("playback").dispatchEvent(new Event("stop"));
}

/** Redraw the design. Replay the same faults, unless their target no longer exists. */
function restart() {
  const previous = pending ?? script;
  if (recording && !previous.variant && playedText === active().text) return redraw();
  stop();
  if (previous && !previous.variant) play({ ...previous, isCarriedOver: true }, { onError: stop });
}

/** Redraw the design or the playback at the current size, without moving in time. */
function redraw() {
  if (pending) play(pending, { onError: stop });
  else if (script) play(script, { from: position, isPaused: !animation, onError: stop });
  else stop();
}

onView(restart);
onNarrowChange(() => view && redraw());

$("play").onclick = () => {
  if (animation) return pause();
  if (position >= 1) seek(0);
  resume();
};
$("time").oninput = () => jump($("time").value / 1000);
$("previous").onclick = () => step(-1);
$("next").onclick = () => step(1);
$("stop").onclick = stop;
$("details").onclick = () => {
  $("lanes").hidden = !$("lanes").hidden;
  $("details").ariaPressed = String(!$("lanes").hidden);
};
