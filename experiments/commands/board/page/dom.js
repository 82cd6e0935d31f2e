// Small DOM builders. Text is always set as text, never parsed as HTML.

export const $ = (id) => document.getElementById(id);

/** Create an element; children that are empty, false or undefined are skipped. */
export function make(tag, properties, ...children) {
  const node = Object.assign(document.createElement(tag), properties);
  node.append(...children.filter(Boolean));
  return node;
}

export function fill(node, ...children) {
  node.replaceChildren(...children.filter(Boolean));
}

export const row = (...children) => make("div", { className: "row" }, ...children);
export const hint = (text) => text && make("p", { className: "hint" }, text);
export const warning = (text) => text && make("p", { className: "problem warning" }, text);
export const heading = (text) => make("h2", {}, text);
export const button = (text, onclick, more) => make("button", { onclick, ...more }, text);

/** A labelled drop-down list. Each option is a value, or a pair of value and text. */
export function select(label, options, current, onChange) {
  const items = options.map((option) => [option].flat()).map(([value, text]) =>
    make("option", { value, selected: value === current }, text || value)
  );
  const list = make("select", { name: label, onchange: () => onChange(list.value) }, ...items);
  return make("label", {}, label, list);
}

/** A text field with a button; Enter submits it. */
export function nameField(label, value, action, onSubmit) {
  const input = make("input", { value, size: 12, required: true, onfocus: () => input.select() });
  const onsubmit = (event) => {
    event.preventDefault();
    onSubmit(input.value.trim());
  };
  const field = make("label", {}, label, input);
  return make("form", { className: "row", onsubmit }, field, make("button", {}, action));
}

/** Show a message until it is clicked or replaced; an empty text hides it. */
export function notify(text, level = "error", ...buttons) {
  Object.assign($("message"), { hidden: !text, className: level });
  fill($("message"), text, ...buttons);
}

/** Open the pop-up menu next to an element, keeping it inside the window. */
export function openMenu(anchor, ...children) {
  const menu = $("menu"), box = anchor.getBoundingClientRect(), margin = 8;
  fill(menu, ...children);
  menu.showPopover();
  const clamp = (wanted, room) => `${Math.max(margin, Math.min(wanted, room - margin))}px`;
  const isBelow = anchor instanceof HTMLElement;
  menu.style.left = clamp(isBelow ? box.left : box.right + margin, innerWidth - menu.offsetWidth);
  menu.style.top = clamp(isBelow ? box.bottom + 4 : box.top, innerHeight - menu.offsetHeight);
  menu.querySelector("input, button")?.focus();
}

export const closeMenu = () => $("menu").hidePopover();

export function openDialog(...children) {
  fill($("dialog"), ...children);
  $("dialog").showModal();
}

/** Join each number to its unit with a no-break space, so that no line ends between them. */
export const joinUnits = (text) =>
  text.replace(/(\d) (?=(ms|s|min|h|days?|years?)\b|%)/g, "$1\u00a0");
