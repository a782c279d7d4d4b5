// One znode: its data, Stat, ACL and history, and the actions on it.
import { ask, badge, button, choice, code, complaint, facts, heading, later, make, notice, remark, sessionLink, update } from "./dom.js";
import { count, counted, moment, parentOf, size, treeLink } from "./format.js";
import { change, identityAdvice, read } from "./api.js";
import { aclTable, editAcl } from "./acl.js";
import { bytesOf, dataView, textOf } from "./data.js";
import { createChild, editData, isEditable, storedOf } from "./editor.js";
import { historyOf } from "./history.js";
import { undeleteBelow, undeleteMissing } from "./undelete.js";
import { queueAt, watchesAt } from "./waiting.js";

const subtree_timeout_ms = 180000;
let news = ""; // about a change, for the znode that is shown after it

function crumbs(path) {
  const names = path.split("/").slice(1).filter(Boolean);
  const parts = names.flatMap((name, i) => [i ? "/" : "", make("a", { href: treeLink("/" + names.slice(0, i + 1).join("/")) }, name)]);
  return make("h2", { class: "path" }, make("a", { href: treeLink("/") }, "/"), ...parts);
}

function statOf(path, stat) {
  const when = (ms, zxid) => make("span", {}, ms ? moment(ms) + " " : "", make("small", {}, code(zxid)));
  return facts([
    ["Modified", when(stat.mtime_ms, stat.mzxid)],
    ["Created", when(stat.ctime_ms, stat.czxid)],
    ["Versions", `data ${stat.version}, children ${stat.cversion}, ACL ${stat.aversion}`],
    ["Size", `${size(stat.data_length)}, ${counted(stat.num_children, "child", "children")}`],
    ["Ephemeral owner", stat.ephemeral_owner ? sessionLink(stat.ephemeral_owner) : "none"],
    ["Watches", later(() => watchesAt(path))],
  ]);
}

async function download(path) {
  const { lines, znodes, ephemerals } = await read("export", { path }, subtree_timeout_ms);
  const href = URL.createObjectURL(new Blob([lines], { type: "application/x-ndjson" }));
  make("a", { href, download: (path.slice(1).replaceAll("/", "-") || "root") + ".jsonl" }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
  return `Exported ${counted(znodes, "znode")}${ephemerals ? `, without ${count(ephemerals)} ephemeral` : ""}. troupe import reads the file.`;
}

class ZnodeView {
  // `tree.refresh` reloads the children of a path in the tree, and `tree.correct` takes a path and its Stat, or null if it is missing.
  constructor(place, path, tree) {
    Object.assign(this, { place, path, tree });
    this.message = make("div", { role: "status" }, news && notice("good", news));
    this.tab = "details";
    news = "";
  }

  // Runs an action, and shows the text that it returns, or its error.
  async run(action) {
    update(this.message);
    try {
      const text = await action();
      update(this.message, text && notice("good", text));
    } catch (error) {
      update(this.message, complaint(error.message));
    }
  }

  action(label, action, attributes) {
    return button(label, () => this.run(action), attributes);
  }

  async saved(dialog, text) {
    if (!await dialog) return "";
    await this.draw();
    return text;
  }

  goTo(path, text) {
    news = text;
    this.tree.refresh(path === parentOf(this.path) ? path : this.path);
    location.hash = treeLink(path);
  }

  async create() {
    const created = await createChild(this.path);
    if (created) this.goTo(created, `Created ${created}.`);
  }

  isShown() {
    return this.place.isConnected && this.place.dataset.path === this.path;
  }

  // The question has the subtree's size as it is now. The node deletes nothing that is newer than that.
  async remove(version, czxid) {
    const { path } = this;
    const { descendants, read_at } = await read("znode", { path });
    if (!this.isShown()) return;
    const all = descendants ? `${path} and ${counted(descendants, "znode")} below it` : path;
    const text = (descendants ? "That includes the ephemeral znodes of live sessions. " : "") +
      "Only troupe undelete can undo a deletion, and only if the ensemble takes backups.";
    if (!await ask({ title: `Delete ${all}?`, text, button: descendants ? "Delete subtree" : "Delete", danger: true })) return;
    update(this.message, notice("info", "Deleting…"));
    try {
      await change("delete", { path, version, czxid, subtree_as_of: descendants ? read_at : undefined }, "", descendants ? subtree_timeout_ms : undefined);
    } catch (error) {
      const deleted = error.answer?.deleted;
      if (deleted === undefined) throw error;
      if (deleted) this.tab = "undelete";
      if (deleted) await this.refresh().catch(() => {}); // the reason for the stop matters more
      else this.tree.refresh(path);
      throw new Error(deleted ? `The deletion stopped after ${counted(deleted, "znode")}: ${error.message}` : `Nothing was deleted: ${error.message}`,
                      { cause: error });
    }
    if (this.isShown()) this.goTo(parentOf(path), `Deleted ${all}.`);
    else this.tree.refresh(parentOf(path));
  }

  // Data that the editor would alter is written as it is. The editor cannot tell null from empty data either.
  async revert(stored, bytes, is_null) {
    const { path } = this;
    const draft = textOf(bytes);
    if (draft && isEditable(draft)) return this.saved(editData(path, stored, draft), "Saved.");
    const earlier = is_null ? "null data" : bytes.length ? size(bytes.length) : "empty data";
    const text = `This replaces the data of version ${stored.version} with the ${earlier} of the earlier version.`;
    if (!await ask({ title: `Revert ${path}?`, text, button: "Revert", danger: true })) return "";
    await change("set", { path, version: stored.version, czxid: stored.czxid, is_null }, bytes);
    return this.saved(true, "Saved.");
  }

  async refresh() {
    this.tree.refresh(this.path);
    await this.draw();
  }

  drawMissing(error) {
    const { path, place } = this;
    this.tree.correct(path, null);
    if (place.dataset.path === path) place.replaceChildren(crumbs(path), complaint(error.message), later(() => undeleteMissing(path)));
  }

  async draw() {
    const { path, place } = this;
    let znode;
    try {
      znode = await read("znode", { path });
    } catch (error) {
      if (error.status !== 404) throw error;
      return this.drawMissing(error);
    }
    const { hidden, stat, acl } = znode;
    if (stat) this.tree.correct(path, stat);
    const stored = hidden ? null : storedOf(znode);
    // A znode that is created again begins with the same versions, so each change also names the czxid. That needs the permission to read.
    const czxid = hidden ? undefined : stat.czxid;
    const edit = stored && isEditable(stored.text) && (() => this.saved(editData(path, stored), "Saved."));
    const actions = make("div", { class: "actions" },
      this.action("Edit", () => edit(), { class: "primary", disabled: !edit, title: !edit && "Only plain text can be edited here. Use set -f FILE in troupe cli." }),
      this.action("New child", () => this.create(), { disabled: Boolean(stat?.ephemeral_owner) }),
      this.action("Export", () => download(path), { title: "Download this znode and its subtree" }),
      this.action("Refresh", () => this.refresh()),
      this.action("Delete", () => this.remove(stat?.version, czxid), { class: "danger", disabled: path === "/" }));
    const aclEditor = acl && stat && this.action("Edit ACL", () => this.saved(editAcl(path, acl, stat.aversion, czxid), "Saved the ACL."), { class: "small" });
    const tabs = {
      details: () => [stat && statOf(path, stat), heading("ACL", aclEditor), acl ? aclTable(acl) : remark("You may not read the ACL.")],
      history: () => [later(() => historyOf(path, stored && ((bytes, is_null) => this.run(() => this.revert(stored, bytes, is_null)))))],
      undelete: () => [later(() => undeleteBelow(path))],
    };
    const lower = make("div", {}, ...tabs[this.tab]());
    const views = [["details", "Details"], ["history", "History"], ...(path === "/" ? [] : [["undelete", "Undelete"]])];
    const picker = choice("View", views, this.tab, (tab) => {
      this.tab = tab;
      update(lower, ...tabs[tab]());
    });
    picker.classList.add("tabs");
    const content = hidden ? notice("warning", "You may not read the data. ", await identityAdvice()) : await dataView(bytesOf(znode.data), znode.is_null);
    const queue = await queueAt(path, stat?.num_children).catch(() => []);
    if (place.dataset.path !== path) return; // the user has moved on
    const focused = place.contains(document.activeElement) && document.activeElement.textContent;
    place.replaceChildren(make("div", { class: "heading" }, crumbs(path), stat?.ephemeral_owner && badge("Ephemeral", "info")), actions, this.message,
      content, ...queue, picker, lower);
    [...place.querySelectorAll("button")].find((one) => one.textContent === focused)?.focus();
  }
}

// Resolves to false if the node does not serve.
export async function showZnode(place, path, tree) {
  place.dataset.path = path;
  try {
    await new ZnodeView(place, path, tree).draw();
    return true;
  } catch (error) {
    if (place.dataset.path === path) place.replaceChildren(crumbs(path), complaint(error.message));
    return error.status !== 503 && error.status !== 0;
  }
}
