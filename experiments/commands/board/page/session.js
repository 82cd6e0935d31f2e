// The variants of the design and their undo history. The server stores them across reloads.
import { closeMenu, notify } from "./dom.js";
import { request } from "./requests.js";

const UNDO_STEPS = 50;
const SLUG_LENGTH = 48;

/**
 * `variants[0]` is the design as it was opened, and is never edited. A variant's `draft` is a typed
 * text that the server has not accepted, and `error` says why. Its `edits` were made in the
 * drawing meanwhile, and `against` is the id of the variant that it is compared with.
 */
export const session = {
  variants: [],
  discarded: [],
  active: 0,
  baseline: 0,
  rates: {},
  prices: ["", ""],
};

/** The server's description of the active variant: drawing, editable parts, problems. */
export let view = null;

const listeners = [];
export const onView = (listener) => listeners.push(listener);

/** These listeners run with each view, and whenever the server rejects a typed text. */
const draftListeners = [];
export function onDraft(listener) {
  draftListeners.push(listener);
  onView(listener);
}

export const active = () => session.variants[session.active];

/** Return the sentence that a subject lacks the typed text; empty unless that was rejected. */
export const warnOfRejected = (subject) =>
  active().error ? `${subject} does not include the typed YAML, which was rejected.` : "";

/** Return a variant's label, with a number if another has it. A given name has precedence. */
function numberLabel(variant, labelOf, format) {
  const { variants } = session, taken = new Set();
  const named = variants.filter(({ name }) => name), others = variants.filter(({ name }) => !name);
  for (const each of [...named, ...others, variant]) {
    let label = labelOf(each);
    for (let number = 2; taken.has(label.toLowerCase()); number++) {
      label = format(labelOf(each), number);
    }
    if (each === variant) return label;
    taken.add(label.toLowerCase());
  }
}

const describe = (variant) => variant.name || variant.summary || "Copy";

/** Return a variant's name or, if it has none, a summary of how it differs from the original. */
export const nameOf = (variant) =>
  numberLabel(variant, describe, (name, number) => `${name} (${number})`);

function abbreviate(variant) {
  const words = describe(variant).toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? ["variant"];
  return [...words.join("-")].slice(0, SLUG_LENGTH).join("").replace(/-$/, "");
}

/** Return a variant's name as a part of a file name. */
export const slugOf = (variant) =>
  numberLabel(variant, abbreviate, (slug, number) => `${slug}-${number}`);

/** Show a variant, and compare it with its own baseline: by default, the original. */
export function activate(index) {
  session.active = index;
  session.baseline = Math.max(0, session.variants.findIndex(({ id }) => id === active().against));
}

/** Return the variant that the active one is compared with, or null. */
export function baseline() {
  const variant = session.variants[session.baseline];
  return session.active && variant.text !== active().text ? variant : null;
}

export const remember = () => request("remember", { session }, () => {});

/** Add a copy of the active variant, and make it the active one. It takes over any draft. */
export function fork() {
  const { text, draft, error, edits, against } = active(), id = crypto.randomUUID();
  dropDraft();
  const copy = { id, name: "", text, past: [], future: [], draft, error, edits, against };
  activate(session.variants.push(copy) - 1);
}

export function dropDraft() {
  delete active().draft;
  delete active().error;
  delete active().edits;
}

/** Request the view of a design; `onAccepted` gets its text before the listeners run. */
function load(body, onAccepted = () => {}, onError = undefined) {
  const before = session.variants[session.baseline].text;
  closeMenu();
  document.body.dataset.phase = "editing";
  const accept = (received) => {
    notify("");
    onAccepted(received.text);
    view = received;
    active().summary = view.own_changes.join("; ");
    listeners.forEach((listener) => listener());
    remember();
  };
  return request("view", { text: active().text, before, ...body }, accept, onError);
}

export const refresh = () => load({});

function record(text) {
  if (text === active().text) return;
  if (!session.active) fork();
  const past = [...active().past, active().text].slice(-UNDO_STEPS);
  Object.assign(active(), { text, past, future: [] });
}

/**
 * Apply an edit (see `edits.py`) to a text, and make the result the active variant's.
 * If the server rejects it, the controls are reset.
 */
export function editText(text, edit, onEdited = () => {}) {
  const accept = (edited) => {
    record(edited);
    if (typeof active().draft === "string") (active().edits ??= []).push({ edit, text: edited });
    onEdited(edited);
  };
  return load({ text, edit }, accept, ({ error }) => refresh().then(() => notify(error)));
}

export const edit = (edit) => editText(active().text, edit);

/** Return the edits that the active variant's draft lacks, without those that were undone. */
function listLaterEdits() {
  const { text, past, edits } = active();
  return (edits ?? []).filter((each) => [...past, text].includes(each.text)).map(({ edit }) =>
    edit
  );
}

function reportRepeatedEdits() {
  const [error] = view.failed_edits;
  if (error) {
    notify(`An edit of the drawing does not fit the typed text, and was dropped: ${error}`);
  } else notify("Your edits of the drawing were applied to the typed text.", "notice");
}

/** Make the active variant's draft its text, if that is a valid design, with any later edits. */
export async function submitDraft() {
  const variant = active(), text = variant.draft, edits = listLaterEdits();
  const accept = (accepted) => {
    if (variant.draft === text) dropDraft();
    record(accepted);
  };
  const isAccepted = await load({ text, edits }, accept, (error) => {
    variant.error = error;
    remember();
    draftListeners.forEach((listener) => listener());
  });
  if (isAccepted && edits.length) reportRepeatedEdits();
}

function moveInHistory(from, to) {
  if (!from.length) return;
  to.push(active().text);
  active().text = from.pop();
  refresh();
}

/** Remove the active variant, and show the original. *Undo* then brings it back. */
export function discard() {
  session.discarded.push(...session.variants.splice(session.active, 1));
  activate(0);
}

const canRestore = () => !session.active && session.discarded.length > 0;
export const canUndo = () => active().past.length > 0 || canRestore();

export function undo() {
  if (!canRestore()) return moveInHistory(active().past, active().future);
  activate(session.variants.push(session.discarded.pop()) - 1);
  refresh();
}

export const redo = () => moveInHistory(active().future, active().past);
