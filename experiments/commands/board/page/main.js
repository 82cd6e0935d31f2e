// The board's entry point: restores the session, and binds the keyboard.
import { $, notify } from "./dom.js";
import "./dragging.js";
import { flushTyping, openDrawer } from "./drawers.js";
import { resumeReviews } from "./exports.js";
import { offerStarters, saveIfChanged } from "./files.js";
import { step, stop } from "./player.js";
import { request } from "./requests.js";
import { active, redo, refresh, session, undo } from "./session.js";
import "./variants.js";

addEventListener("keydown", (event) => {
  const key = event.key.toLowerCase(), hasModifier = event.ctrlKey || event.metaKey;
  if (hasModifier && key === "s") {
    event.preventDefault();
    flushTyping().then(saveIfChanged);
  }
  // Text fields, menus and dialogs handle their own keys; drop-downs handle the arrow keys.
  const isTyping = event.target.closest?.("textarea, input:not([type])");
  const direction = !event.target.closest?.("select") && { arrowleft: -1, arrowright: 1 }[key];
  if (isTyping || document.querySelector(":popover-open, :modal")) return;
  if (hasModifier && key === "z") (event.shiftKey ? redo : undo)();
  else if (direction) step(direction);
  else if (key === "escape") $("playback").hidden ? openDrawer("") : stop();
  else return;
  event.preventDefault();
});
$("message").onclick = () => notify("");

function open({ starters, session: stored }) {
  if (starters) return offerStarters(starters, (name) => request("start", { name }, open));
  Object.assign(session, stored);
  if (active().error) openDrawer("source");
  refresh();
  resumeReviews();
}

request("open", {}, open);
