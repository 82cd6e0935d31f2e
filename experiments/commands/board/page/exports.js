// The Export menu: pictures, the review and the YAML, each in a file named after its variant.
import { $, button, closeMenu, make, notify, openMenu, row, warning } from "./dom.js";
import { serialisePicture } from "./picture.js";
import { shownVariant } from "./player.js";
import { request, TOKEN } from "./requests.js";
import { active, baseline, nameOf, session, slugOf, view, warnOfRejected } from "./session.js";

const PNG_SCALE = 3;

/** Return the name of a file for a variant. The original's YAML must not pass for the design. */
function nameFile(variant, suffix) {
  const stem = view.file.replace(/\.[^.]*$/, "");
  const isPlain = variant === session.variants[0] && suffix !== ".yaml";
  return isPlain ? stem + suffix : `${stem}-${slugOf(variant)}${suffix}`;
}

function download(file, content) {
  const href = URL.createObjectURL(new Blob([content]));
  make("a", { href, download: file }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
}

async function exportPng() {
  const file = nameFile(shownVariant(), ".png");
  const image = make("img", {
    src: `data:image/svg+xml,${encodeURIComponent(serialisePicture())}`,
  });
  await image.decode();
  const [width, height] = [PNG_SCALE * image.width, PNG_SCALE * image.height];
  const canvas = make("canvas", { width, height });
  canvas.getContext("2d").drawImage(image, 0, 0, width, height);
  canvas.toBlob((png) => download(file, png));
}

const exportSvg = () => download(nameFile(shownVariant(), ".svg"), serialisePicture());
const exportDiff = () => download(nameFile(active(), ".diff"), view.diff);
export const exportYaml = () => download(nameFile(active(), ".yaml"), active().text);

/** The reviews that are being simulated. Their notice outlasts any edit. */
const running = new Set();

function drawRunning() {
  const names = [...running].map(({ name }) => `“${name}”`).join(" and ");
  const text = `Simulating the review of ${names} …`;
  Object.assign($("exporting"), { hidden: !running.size, textContent: text, title: text });
}

/** The reviews that the server has not answered. This browser tab stores them across reloads. */
const readUnanswered = () => JSON.parse(sessionStorage.getItem(TOKEN) ?? "[]");
const storeUnanswered = (reviews) => sessionStorage.setItem(TOKEN, JSON.stringify(reviews));

/** Download a review, and offer the design that its commands need, as it was when it began. */
function deliver({ name, file, omission, body }, { page, file: design }) {
  download(file, page);
  const isNeeded = design === body.file;
  const need = isNeeded && `Its commands need ${design}.`;
  notify(
    [`Exported the review of “${name}” as ${file}.`, omission, need].filter(Boolean).join(" "),
    "notice",
    isNeeded && button("Export that file", () => download(design, body.text)),
  );
}

async function awaitReview(review) {
  const forget = () => storeUnanswered(readUnanswered().filter(({ id }) => id !== review.id));
  const onPage = (answer) => {
    forget();
    deliver(review, answer);
  };
  const onError = ({ error }) => {
    forget();
    notify(`The review of “${review.name}” failed: ${error}`);
  };

  running.add(review);
  drawRunning();
  await request("review", review.body, onPage, onError);
  running.delete(review);
  drawRunning();
}

function exportReview() {
  const variant = active(), { rates, prices } = session;
  const review = {
    id: crypto.randomUUID(),
    name: nameOf(variant),
    file: nameFile(variant, "-review.html"),
    omission: warnOfRejected("It"),
    body: { text: variant.text, file: nameFile(variant, ".yaml"), rates, prices },
  };
  storeUnanswered([...readUnanswered(), review]);
  awaitReview(review);
}

/** Wait again for the reviews that a reload has interrupted. The server has continued them. */
export const resumeReviews = () => readUnanswered().forEach(awaitReview);

$("export").onclick = () => {
  const item = (text, action) =>
    row(button(text, () => {
      closeMenu();
      action();
    }));
  openMenu(
    $("export"),
    warning(warnOfRejected("An export")),
    item("Picture as shown (PNG)", exportPng),
    item("Picture as shown (SVG)", exportSvg),
    item("Review page (HTML)", exportReview),
    item("This variant (YAML)", exportYaml),
    baseline() && item("The changed lines (diff)", exportDiff),
  );
};
