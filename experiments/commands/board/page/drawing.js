// The drawing: shows an SVG from the server, and finds and marks its parts.
import { $ } from "./dom.js";

const NARROW_PX = 500;

/** Return whether only the small drawing is legible, as on a phone or beside a drawer. */
export const isNarrow = () => $("stage").offsetWidth < NARROW_PX;

export function onNarrowChange(listener) {
  let wasNarrow = isNarrow();
  new ResizeObserver(() => {
    if (wasNarrow === isNarrow()) return;
    wasNarrow = !wasNarrow;
    // Defer the listener: it may resize the stage, which is not allowed inside an observer.
    requestAnimationFrame(listener);
  }).observe($("stage"));
}

const KINDS = ["host", "path", "site"];
const parts = () => [...$("drawing").querySelectorAll(KINDS.map((kind) => `[data-${kind}]`))];

/** Return the host, link ("path") or site that contains a node, or null. */
export function partAt(node) {
  const kind = KINDS.find((kind) => node?.closest?.(`#drawing [data-${kind}]`));
  return kind ? { kind, name: node.closest(`[data-${kind}]`).dataset[kind] } : null;
}

export const nodeOf = (part) => parts().find((node) => node.dataset[part.kind] === part.name);

/** Set a CSS class on these parts, and remove it from all others. */
export function mark(className, marked) {
  const nodes = marked.map(nodeOf);
  parts().forEach((node) => node.classList.toggle(className, nodes.includes(node)));
}

let currentSvg = "";

/** Show an SVG, in which the server has escaped all text. The keyboard focus is preserved. */
export function showDrawing(svg) {
  if (svg === currentSvg) return;
  const focused = partAt(document.activeElement);
  $("drawing").innerHTML = currentSvg = svg;
  const root = $("drawing").querySelector("svg");
  root.role = "group";
  $("drawing").style.setProperty("--natural-width", `${root.getAttribute("width")}px`);
  for (const node of parts()) {
    const { kind, name } = partAt(node);
    const ariaLabel = `${kind === "path" ? "link" : kind} ${name}`;
    Object.assign(node, { tabIndex: 0, role: "button", ariaLabel });
  }
  if (focused) nodeOf(focused)?.focus();
}

/** Return a copy of the current drawing, without the marks of the page. */
export function copyDrawing() {
  const holder = Object.assign(document.createElement("div"), { innerHTML: currentSvg });
  return holder.querySelector("svg");
}
