// The exported picture: the drawing as it is shown, between a caption and a legend.
import { $, make } from "./dom.js";
import { copyDrawing } from "./drawing.js";
import { listLegend, shownVariant } from "./player.js";
import { nameOf, session, view } from "./session.js";

const MARGIN_PX = 12;
const MIN_WIDTH_PX = 360;
const LINE_SPACING = 1.4;

const TITLE = { "font-size": 16, "font-weight": 700, fill: "#1b2227" };
const STATUS = { "font-size": 13, "font-weight": 400, fill: "#1b2227" };
const LEGEND = { "font-size": 12, "font-weight": 400, fill: "#54616b" };

function makeSvg(tag, attributes, ...children) {
  const node = document.createElementNS("http://www.w3.org/2000/svg", tag);
  Object.entries(attributes).forEach(([name, value]) => node.setAttribute(name, value));
  node.append(...children);
  return node;
}

/** Break a text into lines of some width, between words. */
function wrap(text, font, width) {
  const context = Object.assign(make("canvas", {}).getContext("2d"), { font }), lines = [];
  for (const word of text.split(" ").filter(Boolean)) {
    const longer = `${lines.at(-1)} ${word}`;
    if (lines.length && context.measureText(longer).width <= width) lines.splice(-1, 1, longer);
    else lines.push(word);
  }
  return lines;
}

const readParts = (node, selector) =>
  [...node.querySelectorAll(selector)].map((part) => part.textContent).join(" · ");

function writeTitle() {
  const variant = shownVariant();
  return variant === session.variants[0] ? view.title : `${view.title}: ${nameOf(variant)}`;
}

/** Return the text of an SVG file. */
export function serialisePicture() {
  const drawing = copyDrawing(), family = drawing.getAttribute("font-family");
  const textWidth = Math.max(MIN_WIDTH_PX, Number(drawing.getAttribute("width")));
  const parts = [];
  let y = MARGIN_PX;

  function addText(text, style) {
    const size = style["font-size"];
    for (const line of wrap(text, `${style["font-weight"]} ${size}px ${family}`, textWidth)) {
      parts.push(makeSvg("text", { x: MARGIN_PX, y: y + size, ...style }, line));
      y += LINE_SPACING * size;
    }
  }

  addText(writeTitle(), TITLE);
  addText(readParts($("status"), ":scope > *"), STATUS);
  parts.push(makeSvg("g", { transform: `translate(${MARGIN_PX} ${y})` }, drawing));
  y += Number(drawing.getAttribute("height")) + MARGIN_PX / 2;
  addText(readParts($("notes"), ".note"), STATUS);
  addText(listLegend().join(" · "), LEGEND);

  const size = { width: textWidth + 2 * MARGIN_PX, height: Math.ceil(y + MARGIN_PX) };
  const root = { ...size, viewBox: `0 0 ${size.width} ${size.height}`, "font-family": family };
  const background = makeSvg("rect", { ...size, fill: "#fff" });
  return new XMLSerializer().serializeToString(makeSvg("svg", root, background, ...parts));
}
