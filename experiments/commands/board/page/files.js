// Saving the design, and choosing a design to start from.
import { $, button, heading, make, notify, openDialog, row } from "./dom.js";
import { exportYaml } from "./exports.js";
import { request } from "./requests.js";
import { active, onDraft, view, warnOfRejected } from "./session.js";

const dialogButton = (text, action) =>
  button(text, () => {
    $("dialog").close();
    action();
  });

function save(overwrite) {
  const { text, past, future } = active();
  const omission = warnOfRejected("It");
  request("save", { text, history: [...past, ...future], overwrite }, ({ conflict, diff }) => {
    if (!conflict) {
      $("save").disabled = true;
      return notify(`Saved ${view.file}. ${omission}`.trim(), omission ? "error" : "notice");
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

/** Save, unless the file has this design already. */
export function saveIfChanged() {
  if (!$("save").disabled) save(false);
  else if (active().error) notify(warnOfRejected(view.file));
}

$("save").onclick = saveIfChanged;
onDraft(() => {
  const title = `Write ${view.file}. ${warnOfRejected("It")}`.trim();
  Object.assign($("save"), { disabled: view.saved, title });
});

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
