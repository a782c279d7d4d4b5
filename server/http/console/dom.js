// Elements are never made from HTML, so whatever comes from the node stays text.
import { sentence } from "./format.js";

const present = (children) => children.filter((child) => child !== null && child !== undefined && child !== false);

// A function among the attributes is an event listener. `style` is an object, because the page's policy forbids style attributes.
export function make(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value === undefined || value === null || value === false) continue;
    if (typeof value === "function") element.addEventListener(name, value);
    else if (name === "style") Object.assign(element.style, value);
    else element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...present(children));
  return element;
}

const focusable = "a, button, summary, [tabindex]";

// A click is lost if its element is replaced between the press and the release, so such an update waits for the release.
let pressed = null;
const postponed = new Map(); // place -> its next children
addEventListener("pointerdown", ({ button, target }) => (pressed = button === 0 ? target : null), true);
for (const release of ["pointerup", "pointercancel", "contextmenu"]) {
  addEventListener(release, () => {
    pressed = null;
    setTimeout(() => [...postponed].forEach(([place, children]) => update(place, ...children))); // after the click
  }, true);
}

// For content that is polled. Unchanged content stays in place with its selection. The focus and open details keep their positions.
export function update(place, ...children) {
  if (place.contains(pressed)) {
    postponed.set(place, children);
    return;
  }
  postponed.delete(place);
  const holder = make("div", {}, ...children);
  const opened = [...place.querySelectorAll("details")].map((details) => details.open);
  holder.querySelectorAll("details").forEach((details, i) => (details.open = opened[i] ?? details.open));
  const next = holder.childNodes;
  if (next.length === place.childNodes.length && [...next].every((node, i) => node.isEqualNode(place.childNodes[i]))) return;
  const focused = [...place.querySelectorAll(focusable)].indexOf(document.activeElement);
  const scrolled = [...place.querySelectorAll(".scroll")].map((box) => box.scrollLeft);
  place.replaceChildren(...next);
  place.querySelectorAll(".scroll").forEach((box, i) => (box.scrollLeft = scrolled[i] ?? 0));
  place.querySelectorAll(focusable)[focused]?.focus({ preventScroll: true });
}

// A heading that begins with # belongs to a column of numbers.
export function table(heads, rows, attributes = {}) {
  const classOf = (i) => heads[i].startsWith("#") && "number";
  const head = make("tr", {}, ...heads.map((text, i) => make("th", { scope: "col", class: classOf(i) }, text.replace(/^#/, ""))));
  const body = rows.map((cells) => make("tr", {}, ...cells.map((cell, i) => make("td", { class: classOf(i) }, cell))));
  return make("div", { class: "scroll" }, make("table", attributes, make("thead", {}, head), make("tbody", {}, ...body)));
}

export const facts = (pairs) =>
  make("dl", { class: "facts" }, ...pairs.map(([name, value]) => make("div", {}, make("dt", {}, name), make("dd", {}, value))));

// `kind`: good, info, warning, critical; or none.
export const badge = (text, kind = "") => make("span", { class: "badge " + kind }, text);
export const remark = (...text) => make("p", { class: "remark" }, ...text);
export const empty = (...text) => make("p", { class: "empty" }, ...text);
export const notice = (kind, ...text) => make("p", { class: "notice " + kind }, ...text);
export const complaint = (text) => notice("critical", sentence(text));
export const code = (text) => make("code", {}, text);
export const button = (text, click, attributes = {}) => make("button", { type: "button", click, ...attributes }, text);
export const field = (label, input) => make("label", { class: "field" }, make("span", {}, label), input);
export const sessionLink = (session) => make("a", { href: "#/events/" + session }, code(session));
export const heading = (title, ...tools) => make("div", { class: "heading" }, make("h2", {}, title), ...tools);
export const card = (title, ...content) => make("section", { class: "card" }, typeof title === "string" ? heading(title) : title, ...content);

export const tile = (label, value, detail, kind = "") =>
  make("div", { class: "tile " + kind }, make("span", {}, label), make("b", {}, value), make("small", {}, detail));

// A label with a bar below it, whose length is `share` of the width.
export const withBar = (label, share) =>
  make("div", { class: "with-bar" }, label, make("i", { style: { width: `${Math.max(0.5, 100 * share).toFixed(1)}%` } }));

// Buttons of which one is pressed. `choose` gets the value of an option [value, label].
export function choice(label, options, chosen, choose) {
  const buttons = options.map(([value, text]) => button(text, (event) => {
    for (const other of buttons) other.setAttribute("aria-pressed", String(other === event.currentTarget));
    choose(value);
  }, { "aria-pressed": String(value === chosen) }));
  return make("div", { class: "choice", role: "group", "aria-label": label }, ...buttons);
}

export function command(text) {
  const line = code(text);
  const copy = async ({ currentTarget }) => {
    getSelection().selectAllChildren(line);
    try {
      await navigator.clipboard.writeText(text);
      currentTarget.textContent = "Copied";
    } catch {
      currentTarget.textContent = "Press Ctrl+C"; // browsers give the clipboard only to pages on HTTPS or loopback
    }
  };
  return make("div", { class: "command" }, line, button("Copy", copy, { class: "small" }));
}

// A place that is filled when the node has answered. `content` returns the elements.
export function later(content) {
  const place = make("div", {}, remark("Loading…"));
  content().then((elements) => update(place, ...elements), (error) => update(place, complaint(error.message)));
  return place;
}

// Returns a function that fills the place again, unless an earlier call still waits for the node.
export function refresher(place, content) {
  let waiting = false;
  return () => {
    if (waiting) return;
    waiting = true;
    content().catch((error) => [complaint(error.message)]).then((elements) => {
      waiting = false;
      update(place, ...elements);
    });
  };
}

// Shows a modal dialog, which removes itself when it is closed.
export function openDialog(title, attributes, ...content) {
  const dialog = make("dialog", { "aria-label": title, ...attributes }, make("h2", {}, title), ...content);
  dialog.addEventListener("close", () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

// Closes the dialogs, which belong to the page that the user is leaving. Returns false if one has cancelled its event `leave`, and stays.
export function leaveDialogs() {
  const dialogs = [...document.querySelectorAll("dialog[open]")];
  if (!dialogs.every((dialog) => dialog.dispatchEvent(new Event("leave", { cancelable: true })))) return false;
  for (const dialog of dialogs) dialog.close();
  return true;
}

// Resolves to true if the dialog's main button, or Enter in one of its fields, was pressed.
export function ask({ title, text, fields = [], button: label, danger }) {
  return new Promise((resolve) => {
    const actions = make("div", { class: "actions" }, make("button", { value: "yes", class: danger ? "primary danger" : "primary" }, label),
      make("button", { value: "no", formnovalidate: true, autofocus: danger }, "Cancel"));
    const dialog = openDialog(title, {}, make("form", { method: "dialog" }, text && remark(text), ...fields, actions));
    dialog.addEventListener("close", () => resolve(dialog.returnValue === "yes"));
  });
}
