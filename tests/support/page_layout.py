"""Measure in a browser what a reader of the review page cannot see or read."""

import re
import subprocess
from typing import Final

from tests.support.chromium import Tab
from tests.support.machine import require_program

PAPERS_MM: Final = {"A4": (210, 297), "Letter": (216, 279)}

_UNFOLD: Final = "document.querySelectorAll('details').forEach(part => { part.open = true; })"

_OVERFLOWS: Final = """(() => {
  const width = document.documentElement.clientWidth;
  return [...document.querySelectorAll("html, table, th, td, img")]
    .filter(node => node.checkVisibility())
    .filter(node => node.getBoundingClientRect().right > width + 1
      || node.scrollWidth > node.clientWidth + 1)
    .map(node => `${node.tagName}: ${node.innerText.slice(0, 60)}`);
})()"""

_SCROLLING: Final = """[...document.querySelectorAll("main *")]
  .filter(node => getComputedStyle(node).overflowX == "auto" && node.scrollWidth > node.clientWidth)
  .filter(node => !node.querySelector(":scope > svg:not(.chart)"))
  .map(node => node.outerHTML.slice(0, 80))"""
"""The elements that scroll sideways, except those around a drawing."""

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
    """Assert that only drawings overflow, from a phone to a laptop, also in the appendix."""
    tab.find(_UNFOLD)
    for width in (360, 390, 430, 500, 660, 1000, 1280):
        tab.resize(width, 800)
        assert tab.find(_OVERFLOWS) == [], width
        assert tab.find(_SCROLLING) == [], width
        assert tab.find(_BROKEN_WORDS) == [], width


def check_printed_pages(tab: Tab) -> None:
    """Assert that the text of each printed page covers at least a quarter of its height."""
    require_program("pdftotext")
    for paper, size in PAPERS_MM.items():
        command = ["pdftotext", "-bbox", "-", "-"]
        boxes = subprocess.run(command, input=tab.print_pdf(*size), capture_output=True, check=True)
        pages = re.findall(r'(?s)<page [^>]*height="(.*?)"(.*?)</page>', boxes.stdout.decode())
        assert pages

        for number, (height, words) in enumerate(pages, 1):
            bottom = max(map(float, re.findall(r'yMax="(.*?)"', words)), default=0.0)
            assert bottom > float(height) / 4, (paper, number)


def list_faint_texts(tab: Tab) -> list[str]:
    """Return the texts whose contrast is below 4.5 to 1."""
    tab.find(_UNFOLD)
    texts: list[str] = tab.find(_FAINT_TEXTS)
    return texts
