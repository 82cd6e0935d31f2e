"""Measure in a browser what a reader of the review page cannot see or read."""

from typing import Final

from tests.support.chromium import Tab

_UNFOLD: Final = "document.querySelectorAll('details').forEach(part => { part.open = true; })"

_OVERFLOWS: Final = """(() => {
  const width = document.documentElement.clientWidth;
  return [...document.querySelectorAll("html, table, th, td")]
    .filter(node => node.checkVisibility())
    .filter(node => node.getBoundingClientRect().right > width + 1
      || node.scrollWidth > node.clientWidth + 1)
    .map(node => `${node.tagName}: ${node.innerText.slice(0, 60)}`);
})()"""

_BROKEN_WORDS: Final = """(() => {
  const broken = [];
  for (const cell of document.querySelectorAll("thead th, .scorecard td")) {
    const texts = document.createTreeWalker(cell, NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
      for (const word of texts.currentNode.data.matchAll(/[a-z]+/gi)) {
        const range = new Range();
        range.setStart(texts.currentNode, word.index);
        range.setEnd(texts.currentNode, word.index + word[0].length);
        if (range.getClientRects().length > 1) broken.push(word[0]);
      }
    }
  }
  return broken;
})()"""

_FAINT_TEXTS: Final = """(() => {
  const canvas = new OffscreenCanvas(1, 1).getContext("2d", {willReadFrequently: true});
  const measureLuminance = layers => {
    for (const colour of ["white", ...layers]) {
      canvas.fillStyle = colour;
      canvas.fillRect(0, 0, 1, 1);
    }
    const [red, green, blue] = [...canvas.getImageData(0, 0, 1, 1).data]
      .map(byte => byte / 255)
      .map(value => value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4);
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
  };

  return [...document.querySelectorAll("main :not(svg *), .chart text")].filter(node => {
    if (![...node.childNodes].some(child => child.data?.trim())) return false;

    const layers = [];
    for (let each = node; each; each = each.parentElement) {
      layers.unshift(getComputedStyle(each).backgroundColor);
    }
    const ink = getComputedStyle(node)[node instanceof SVGElement ? "fill" : "color"];
    const both = [layers, [...layers, ink]].map(measureLuminance);
    return (Math.max(...both) + 0.05) / (Math.min(...both) + 0.05) < 4.5;
  }).map(node => node.textContent.slice(0, 60));
})()"""
"""The contrast ratio of WCAG 2. The drawings of a design are pictures, and are left out."""


def check_widths(tab: Tab) -> None:
    """Assert that no table overflows, on phones, a tablet and a laptop, also in the appendix."""
    tab.find(_UNFOLD)
    for width in (360, 390, 430, 500, 660, 1000, 1280):
        tab.resize(width, 800)
        assert tab.find(_OVERFLOWS) == [], width
        assert tab.find(_BROKEN_WORDS) == [], width


def list_faint_texts(tab: Tab) -> list[str]:
    """Return the texts whose contrast is below 4.5 to 1."""
    tab.find(_UNFOLD)
    texts: list[str] = tab.find(_FAINT_TEXTS)
    return texts
