// Drag and drop in the drawing: move a program to a host, or move either to a site.
import { $ } from "./dom.js";
import { mark, partAt } from "./drawing.js";
import { askForSite } from "./menus.js";
import { isShowingBaseline, pause } from "./player.js";
import { edit, view } from "./session.js";

const THRESHOLD_PX = 6;
let drag = null;

/** Return the drop target under the pointer; the "+ site" button is a site without a name. */
function dropTarget(event) {
  const node = document.elementFromPoint(event.clientX, event.clientY), part = partAt(node);
  if (node === $("add-site")) return { kind: "site", name: "" };
  if (part?.kind !== "host") return part?.kind === "site" ? part : null;
  return drag.program ? part : { kind: "site", name: view.boxes[part.name].site };
}

function drop({ box, program }, target) {
  const { site, hosts, programs } = view.boxes[box];
  const moved = program && { program: program.place, on: hosts[0] };
  if (target.kind === "host") {
    if (target.name !== box) edit({ ...moved, to: view.boxes[target.name].hosts[0] });
    return;
  }
  // A program that shares its host moves to a new host; otherwise the whole host moves.
  const needsHost = program && programs.length > 1 && hosts.length === 1;
  const change = needsHost ? moved : { host: box };
  if (!target.name) askForSite($("add-site"), change);
  else if (needsHost || target.name !== site) edit({ ...change, site: target.name });
}

function endDrag() {
  drag = null;
  $("ghost").hidden = true;
  document.body.classList.remove("dragging");
  mark("target", []);
}

$("drawing").addEventListener("pointerdown", (event) => {
  pause(); // A new frame would replace the element under the pointer.
  const part = partAt(event.target);
  if (event.button || part?.kind !== "host" || isShowingBaseline()) return;
  const place = event.target.closest("[data-program]")?.dataset.program;
  const program = view.boxes[part.name].programs.find((other) => other.place.join(".") === place);
  drag = { box: part.name, program, x: event.clientX, y: event.clientY };
});

// Dragging a host on a touch screen must not scroll the page.
$("drawing").addEventListener("touchmove", (event) => drag && event.preventDefault(), {
  passive: false,
});

addEventListener("pointermove", (event) => {
  if (!drag) return;
  drag.hasMoved ||= Math.hypot(event.clientX - drag.x, event.clientY - drag.y) >= THRESHOLD_PX;
  if (!drag.hasMoved) return;
  document.body.classList.add("dragging");
  Object.assign($("ghost"), { hidden: false, textContent: drag.program?.text ?? drag.box });
  $("ghost").style.translate = `${event.clientX + 12}px ${event.clientY + 12}px`;
  mark("target", [dropTarget(event)].filter(Boolean));
});

addEventListener("pointerup", (event) => {
  const dragged = drag, target = drag?.hasMoved && dropTarget(event);
  endDrag();
  // Defer the drop, because this event would dismiss a menu that opens during it.
  if (target) setTimeout(() => drop(dragged, target));
});
addEventListener("pointercancel", endDrag);
