// The menus of hosts, sites and links, and of the "+" buttons.
import { $, button, closeMenu, heading, hint, make, nameField } from "./dom.js";
import { notify, openMenu, row, select } from "./dom.js";
import { mark, nodeOf, partAt } from "./drawing.js";
import { inject, injectionNote, isShowingBaseline } from "./player.js";
import { edit, view } from "./session.js";

let duration = "30min";
let selection = [];

/** The faults that each kind of part offers, as [kind, label, has a duration]. */
const FAULTS = {
  host: [
    ["down", "Power off", true],
    ["hang", "Hang", true],
    ["isolate", "Partition", true],
    ["reboot", "Reboot", false],
  ],
  site: [["down", "Power off", true], ["isolate", "Partition", true]],
  path: [["cut", "Partition", true]],
};

const listTargets = ({ kind, name }) => kind === "host" ? view.boxes[name].hosts : [name];

function renderFaultButton([kind, label, lasts], targets, text = label) {
  return button(text, () => {
    closeMenu();
    const durationSuffix = lasts ? ` for ${duration}` : "";
    inject(kind, targets, durationSuffix, `${label} ${targets.join(", ")}${durationSuffix}`);
  });
}

function renderFaultRows(kind, targets) {
  const isPod = targets.every((target) => view.pods.includes(target));
  const faults = [...FAULTS[kind], ...(isPod ? [["drain", "Drain", false]] : [])];
  const durations = ["5s", "45s", "5min", "30min"];
  return [
    row(...faults.map((fault) => renderFaultButton(fault, targets))),
    row(select("for", durations, duration, (value) => duration = value), hint(injectionNote())),
  ];
}

function pickName(stem, taken) {
  let number = 1;
  while (taken.includes(stem + number)) number++;
  return stem + number;
}

const newHostName = () => pickName("host", view.hosts);

/** Ask for the name of a new site, and apply `change` with that site as its destination. */
export function askForSite(anchor, change) {
  const submit = (site) => edit({ ...change, site });
  openMenu(
    anchor,
    nameField("New site", pickName("site", view.sites), "Add", submit),
    hint(view.delay && `${view.delay} from the other sites; click a link to change the delay.`),
  );
}

/** Offer the sites as buttons; in a drop-down list, an arrow key would move the host at once. */
function renderMoveRow(part, box, current) {
  const sites = view.sites.filter((site) => site !== current);
  return row(
    make("span", {}, "Move to"),
    ...sites.map((site) => button(site, () => edit({ host: box, site }))),
    button("new site", () => askForSite(nodeOf(part), { host: box })),
  );
}

function renderProgramRow(part, program) {
  const on = part.name, hosts = view.hosts.filter((host) => host !== on);
  const moveTo = (to) => button(to, () => edit({ program: program.place, on, to }));
  const askForHost = () =>
    openMenu(nodeOf(part), heading(`Move ${program.text} to`), row(...hosts.map(moveTo)));
  return row(
    make("span", { className: "gap" }, program.text),
    renderFaultButton(["kill", "Kill", false], [`${program.process}@${on}`]),
    button("Move", askForHost),
    button("Remove", () => edit({ remove: program.place, on })),
  );
}

function renderAddButtons(host) {
  return view.groups.filter((group) => !group.hosts.includes(host))
    .map((group) => button(`+ ${group.name}`, () => edit({ add: group.place, to: host })));
}

function renderHostRows(part) {
  const { name } = part, { site, hosts, programs } = view.boxes[name];
  const remove = button(hosts.length > 1 ? "Remove all" : "Remove", () => edit({ remove: name }));
  if (hosts.length > 1) {
    const counts = hosts.map((_, index) => String(index + 1));
    const keep = (count) => edit({ keep: Number(count), of: name });
    const powerOff = renderFaultButton(FAULTS.host[0], hosts.slice(0, 1), "Power off one");
    return [
      renderMoveRow(part, name, site),
      row(powerOff, select("Keep", counts, counts.at(-1), keep), remove),
    ];
  }
  return [
    ...programs.map((program) => renderProgramRow(part, program)),
    row(...renderAddButtons(name)),
    renderMoveRow(part, name, site),
    row(nameField("Name", name, "Rename", (to) => edit({ rename: name, to })), remove),
  ];
}

function renderSiteRows(part) {
  const boxes = Object.keys(view.boxes).filter((box) => view.boxes[box].site === part.name);
  return [
    nameField("New host", newHostName(), "Add", (host) => edit({ new: host, site: part.name })),
    renderMoveRow(part, boxes.join(", "), part.name),
  ];
}

function renderLinkRows() {
  const delays = [...new Set([view.delay, "1ms", "5ms", "15ms", "40ms", "80ms"])];
  const change = (delay) => edit({ settings: [`network.between-sites=${delay}`] });
  return [row(select("One-way delay of all links", delays, view.delay, change))];
}

/** Return whether the drawing shows the baseline, which cannot be edited; if so, show a notice. */
function isReadOnly() {
  if (isShowingBaseline()) notify("The baseline is read-only. Press Esc to go back.", "notice");
  return isShowingBaseline();
}

/** Open the menu of a part. With Shift, add the part to the selection to fail several at once. */
function choose(event) {
  const part = partAt(event.target);
  if (!part || isReadOnly()) return;
  const others = selection.filter(({ kind, name }) => kind === part.kind && name !== part.name);
  selection = event.shiftKey ? [...others, part] : [part];
  const editRows = { host: renderHostRows, site: renderSiteRows, path: renderLinkRows }[part.kind];
  openMenu(
    event.shiftKey ? $("player") : nodeOf(part), // It must not cover the next part to select.
    heading(selection.map(({ name }) => name).join(" + ")),
    ...renderFaultRows(part.kind, selection.flatMap(listTargets)),
    ...(event.shiftKey ? [] : [make("hr"), ...editRows(part)]),
  );
  mark("selected", selection);
}

$("drawing").onclick = choose;
$("drawing").onkeydown = (event) => {
  const part = partAt(event.target);
  if (event.key === "Enter" || event.key === " ") {
    event.preventDefault();
    choose(event);
  } else if (event.key === "Delete" && part?.kind === "host" && !isReadOnly()) {
    edit({ remove: part.name });
  }
};
$("menu").ontoggle = (event) => event.newState === "closed" && mark("selected", selection = []);

$("add-site").onclick = () => askForSite($("add-site"), { new: newHostName() });
$("add-host").onclick = () => {
  let site = view.sites[0];
  openMenu(
    $("add-host"),
    nameField("New host", newHostName(), "Add", (host) => edit({ new: host, site })),
    row(select("at", view.sites, site, (value) => site = value)),
  );
};
$("add-program").onclick = () => {
  const addGroup = (group) => {
    const hosts = view.hosts.filter((host) => !group.hosts.includes(host));
    const add = (to) => edit({ add: group.place, to });
    const buttons = hosts.map((host) => button(host, () => add(host)));
    return hosts.length > 0 && row(make("span", {}, `${group.name} on`), ...buttons);
  };
  openMenu(
    $("add-program"),
    heading("Add an instance"),
    ...view.groups.map(addGroup),
    heading("Add a data store"),
    row(...view.stores.map((store) => button(store, () => edit({ store })))),
  );
};
