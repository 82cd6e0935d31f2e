// Saving the design, exporting pictures and the review, and choosing a design to start from.
import { $, button, closeMenu, heading, make, notify, openDialog, openMenu, row } from "./dom.js";
import { serialisePicture } from "./picture.js";
import { request } from "./requests.js";
import { active, baseline, onView, session, view } from "./session.js";

const PNG_SCALE = 3;

function download(suffix, content) {
  const href = URL.createObjectURL(new Blob([content]));
  make("a", { href, download: view.file.replace(/\.[^.]*$/, "") + suffix }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
}

async function exportPng() {
  const image = make("img", {
    src: `data:image/svg+xml,${encodeURIComponent(serialisePicture())}`,
  });
  await image.decode();
  const [width, height] = [PNG_SCALE * image.width, PNG_SCALE * image.height];
  const canvas = make("canvas", { width, height });
  canvas.getContext("2d").drawImage(image, 0, 0, width, height);
  canvas.toBlob((png) => download(".png", png));
}

/** The number of reviews that are being simulated. Their notice outlasts any edit. */
let exportCount = 0;

function countExports(change) {
  exportCount += change;
  $("exporting").hidden = !exportCount;
}

async function exportReview() {
  const { rates, prices } = session;
  countExports(1);
  await request("review", { text: active().text, rates, prices }, ({ page, file }) => {
    const isSaved = file === view.file;
    const hint = `The review's commands need ${file}: export this variant as YAML.`;
    notify(isSaved ? "" : hint, "notice");
    download(isSaved ? "-review.html" : "-variant-review.html", page);
  });
  countExports(-1);
}

const exportYaml = () => download("-variant.yaml", active().text);

$("export").onclick = () => {
  const item = (text, action) =>
    row(button(text, () => {
      closeMenu();
      action();
    }));
  openMenu(
    $("export"),
    item("Picture as shown (PNG)", exportPng),
    item("Picture as shown (SVG)", () => download(".svg", serialisePicture())),
    item("Review page (HTML)", exportReview),
    item("This variant (YAML)", exportYaml),
    baseline() && item("The changed lines (diff)", () => download(".diff", view.diff)),
  );
};

const dialogButton = (text, action) =>
  button(text, () => {
    $("dialog").close();
    action();
  });

function save(overwrite) {
  const { text, past, future } = active();
  request("save", { text, history: [...past, ...future], overwrite }, ({ conflict, diff }) => {
    if (!conflict) {
      $("save").disabled = true;
      return notify(`Saved ${view.file}.`, "notice");
    }
    openDialog(
      heading(conflict),
      make("pre", {}, diff),
      row(
        dialogButton("Cancel", () => {}),
        dialogButton("Download my version", exportYaml),
        dialogButton("Overwrite", () => save(true)),
      ),
    );
  });
}

$("save").onclick = () => save(false);
onView(() => Object.assign($("save"), { disabled: view.saved, title: `Write ${view.file}` }));

/** Offer the designs to start from, each with its small drawing. */
export function offerStarters(starters, start) {
  const cards = starters.map(([name, title, svg]) => {
    const card = dialogButton(title, () => start(name));
    card.append(make("div", { innerHTML: svg }));
    return card;
  });
  openDialog(heading("Start from a design"), make("div", { id: "starters" }, ...cards));
  // The page is empty behind this dialog, so Esc selects the first design.
  $("dialog").oncancel = () => view || cards[0].click();
}
