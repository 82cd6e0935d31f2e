// The header: the title, a tab for each variant, Undo and Redo.
import { $, button, fill, nameField, notify, openMenu, row, select } from "./dom.js";
import {
  activate,
  active,
  canUndo,
  discard,
  fork,
  nameOf,
  onView,
  redo,
  refresh,
  session,
  undo,
  view,
} from "./session.js";

function update(change) {
  change();
  return refresh();
}

function rename(name) {
  const others = session.variants.filter((variant) => variant !== active());
  if (others.some((other) => nameOf(other).toLowerCase() === name.toLowerCase())) {
    return notify(`Another variant is called “${name}”.`);
  }
  update(() => active().name = name);
}

async function compare(index) {
  const other = session.variants[index];
  await update(() => {
    active().against = other.id;
    activate(session.active);
  });
  if (other.text === active().text) {
    notify(`“${nameOf(other)}” is the same design, so there is nothing to compare.`, "notice");
  }
}

function openVariantMenu(tab) {
  const others = session.variants.map((variant, index) => [String(index), nameOf(variant)])
    .filter((_, index) => index !== session.active);
  openMenu(
    tab,
    nameField("Name", nameOf(active()), "Rename", rename),
    row(select("Compare with", others, String(session.baseline), compare)),
    row(button("Discard this variant", () => update(discard))),
  );
}

function renderTab(variant, index) {
  const isActive = index === session.active, hasMenu = isActive && index > 0;
  const onclick = () => hasMenu ? openVariantMenu(tab) : update(() => activate(index));
  const tab = button(nameOf(variant), onclick, {
    ariaPressed: String(isActive),
    ariaHasPopup: String(hasMenu),
    title: nameOf(variant),
  });
  return tab;
}

onView(() => {
  document.title = $("title").textContent = $("title").title = view.title;
  const add = button("+", () => update(fork), { ariaLabel: "New variant", title: "New variant" });
  fill($("variants"), ...session.variants.map(renderTab), add);
  $("undo").disabled = !canUndo();
  $("redo").disabled = !active().future.length;
});
$("undo").onclick = undo;
$("redo").onclick = redo;
