// The dialogs that write a znode's data: an editor with highlighting and JSON validation, then a diff before saving.
/* global CodeMirror */
import { button, complaint, field, make, notice, openDialog, remark, update } from "./dom.js";
import { below, size } from "./format.js";
import { change, read } from "./api.js";
import { bytesOf, indented, textOf } from "./data.js";
import { diffView } from "./diff.js";
import { formatOf, jsonError, modes } from "./syntax.js";

// The editor writes one kind of line ending, so it would change a mixture.
const hasCrLf = (text) => text.includes("\r\n");
export const isEditable = (text) => text !== null && !(hasCrLf(text) ? /\r(?!\n)|(?<!\r)\n/ : /\r/).test(text);

class Editor {
  constructor(text) {
    this.initial = text;
    this.format = make("select", { "aria-label": "Format", change: () => {
      this.detects = false;
      this.demandsJson = true;
      this.check();
    } }, ...Object.keys(modes).map((name) => make("option", {}, name)));
    this.format.value = formatOf(text);
    this.detects = text === ""; // until the user chooses a format
    this.demandsJson = text === "" || !jsonError(text); // What has never been JSON may be a template of it.
    this.indent = button("Indent", () => this.code.setValue(indented(this.code.getValue()) ?? this.code.getValue()), { class: "small" });
    this.verdict = make("span", { class: "verdict", role: "status" });
    this.size = make("span", { class: "faint" });
    this.host = make("div");
    this.element = make("div", { class: "editor" }, this.host, make("div", { class: "bar" }, this.format, this.indent, this.verdict, this.size));
  }

  // CodeMirror measures its text, so the element must be in the document.
  start() {
    // Tab moves the focus, or keyboard users could not leave the editor.
    this.code = CodeMirror(this.host, { value: this.initial, lineNumbers: true, lineWrapping: true, matchBrackets: true,
      screenReaderLabel: "Data", extraKeys: { Tab: false, "Shift-Tab": false, Esc: false } });
    this.code.on("changes", () => this.check());
    this.check();
  }

  text() {
    return this.code.getValue(hasCrLf(this.initial) ? "\r\n" : "\n");
  }

  isChanged() {
    return this.text() !== this.initial;
  }

  // Returns why the text cannot be saved in the chosen format, or "".
  check() {
    const text = this.code.getValue();
    if (this.detects) this.format.value = formatOf(text);
    const mode = modes[this.format.value];
    if (this.code.getOption("mode") !== mode) this.code.setOption("mode", mode);
    const isJson = this.format.value === "JSON";
    const error = isJson ? jsonError(text) : null;
    const at = error && error.offset !== null ? this.code.posFromIndex(error.offset) : null;
    if (this.marked) this.code.removeLineClass(this.marked, "background", "invalid");
    this.marked = at && this.code.addLineClass(at.line, "background", "invalid");
    const problem = error ? `Invalid JSON${at ? ` at line ${at.line + 1}, column ${at.ch + 1}` : ""}: ${error.message}` : "";
    this.indent.hidden = !isJson;
    this.indent.disabled = Boolean(error);
    this.verdict.textContent = problem || (isJson ? "Valid JSON" : "");
    this.verdict.classList.toggle("critical", Boolean(error));
    this.size.textContent = size(new Blob([this.text()]).size);
    return problem;
  }

  requireValid() {
    if (this.check() && this.demandsJson) throw new Error("Nothing was saved, because the data is not valid JSON. Correct it, or choose the format Text.");
  }
}

// A dialog that stays open until its change has succeeded, so that an error loses no input. `submit` returns true when it is done.
export function changeDialog(title, content, actions, submit, isChanged) {
  const problem = make("div", { role: "alert" });
  const form = make("form", { submit: async (event) => {
    event.preventDefault();
    actions[0].disabled = true;
    update(problem);
    try {
      if (await submit()) dialog.close("done");
    } catch (error) {
      update(problem, complaint(error.message));
    }
    actions[0].disabled = false;
    if (dialog.open && !dialog.contains(document.activeElement)) actions[0].focus();
  } }, ...content, problem, make("div", { class: "actions" }, ...actions, button("Cancel", () => dialog.close())));
  const stay = (event) => {
    if (!dialog.open || !isChanged()) return;
    event.preventDefault();
    update(problem, notice("warning", "There are unsaved changes. Choose Cancel to discard them."));
  };
  // Browsers let a page refuse the event `cancel` only once, so this handles the key itself.
  // It listens at the window, because the focus leaves the dialog during a save, and after Tab on the last button.
  const stayOnEscape = (event) => event.key === "Escape" && stay(event);
  const dialog = openDialog(title, { class: "large", leave: stay }, form);
  addEventListener("keydown", stayOnEscape);
  addEventListener("beforeunload", stay);
  return new Promise((resolve) => dialog.addEventListener("close", () => {
    removeEventListener("keydown", stayOnEscape);
    removeEventListener("beforeunload", stay);
    resolve(dialog.returnValue === "done");
  }));
}

// What a change needs to know of the node's answer `znode`. `text` is null if the data is binary.
export const storedOf = ({ data, is_null, stat }) => ({ text: textOf(bytesOf(data)), is_null, version: stat.version, czxid: stat.czxid });

// `stored` is a result of storedOf. The editor starts with `draft`. Resolves to true if the data was saved.
export function editData(path, stored, draft = stored.text) {
  const editor = new Editor(draft);
  const review = make("div", { hidden: true });
  const next = make("button", { class: "primary" }, "Review changes");
  const back = button("Back", () => showStep(false), { hidden: true });
  const showStep = (reviews) => {
    editor.element.hidden = reviews;
    review.hidden = !reviews;
    back.hidden = !reviews;
    next.textContent = reviews ? "Save" : "Review changes";
    if (reviews) {
      update(review, stored.text === null && remark("This replaces binary data."), diffView(stored.text ?? "", editor.text()));
    } else {
      editor.code.refresh();
      editor.code.focus();
    }
  };
  const rebase = (now) => {
    if (now.hidden) throw new Error("Nothing was saved: another client has changed the znode, and you may no longer read it.");
    const what = now.stat.czxid === stored.czxid ? "changed the znode" : "deleted the znode and created it again";
    stored = storedOf(now);
    showStep(true);
    throw new Error(`Nothing was saved: another client has ${what}. The diff now compares with its version ${stored.version}. Save again to overwrite that.`);
  };
  const submit = async () => {
    editor.requireValid();
    if (review.hidden) {
      showStep(true);
      return false;
    }
    try {
      await change("set", { path, version: stored.version, czxid: stored.czxid, is_null: stored.is_null }, editor.text());
    } catch (error) {
      if (error.status !== 409) throw error;
      const now = await read("znode", { path });
      if (now.stat?.version === stored.version && now.stat.czxid === stored.czxid) throw error;
      rebase(now);
    }
    return true;
  };
  const done = changeDialog("Edit " + path, [editor.element, review], [next, back], submit, () => editor.isChanged());
  editor.start();
  editor.code.focus();
  return done;
}

// Resolves to the path of the new znode, or null.
export async function createChild(parent) {
  const editor = new Editor("");
  const name = make("input", { type: "text", id: "name", required: true, spellcheck: "false", autocomplete: "off" });
  const sequential = make("input", { type: "checkbox", id: "sequential" });
  let created = null;
  const submit = async () => {
    editor.requireValid();
    created = (await change("create", { path: below(parent, name.value), sequential: sequential.checked }, editor.text())).path;
    return true;
  };
  const content = [field("Name", name), make("label", { class: "check" }, sequential, "Sequential: append a counter to the name"), editor.element];
  const done = changeDialog("New child of " + parent, content, [make("button", { class: "primary" }, "Create")], submit,
    () => editor.isChanged() || name.value !== "");
  editor.start();
  await done;
  return created;
}
