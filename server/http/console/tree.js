// The tree, loaded as far as it is opened, a page at a time: a znode may have a million children.
import { make } from "./dom.js";
import { below, count, parentOf, treeLink } from "./format.js";
import { latest, read } from "./api.js";
import { showZnode } from "./znode.js";

const page_size = 100;
const pause_ms = 250; // in typing, before a search starts

let branches = new Map(); // path -> what is shown of it
let tree = null;
let search = null;
let typed = 0; // the timer of that pause
let chosen = "/";
let revealed = Promise.resolve(); // one way after the other: each begins where the last one ended

function mark() {
  for (const [path, { name }] of branches) {
    if (path === chosen) name.setAttribute("aria-current", "true");
    else name.removeAttribute("aria-current");
  }
}

class Branch {
  constructor(path, label, item) {
    this.path = path;
    this.text = "";
    this.pzxid = -1n; // of the znode, when its list was begun
    this.isComplete = false; // the list has all children
    this.list = make("ul", { hidden: true });
    this.name = make("a", { class: "name mono", href: treeLink(path) }, label);
    this.isEphemeral = item.ephemeralOwner && item.ephemeralOwner !== "0";
    this.toggle = make("button", { type: "button", class: "open", "aria-expanded": "false", "aria-label": "Children of " + path,
      click: () => (this.list.hidden ? this.open() : this.close()) });
    this.note = make("span", { class: "count" });
    this.showCount(Number(item.children ?? 0));
    this.element = make("li", {}, make("div", { class: "row" }, this.toggle, this.name, this.note), this.list);
    branches.set(path, this);
  }

  showCount(children) {
    this.hasChildren = children > 0;
    this.toggle.style.visibility = children || !this.list.hidden ? "" : "hidden";
    this.note.textContent = this.isEphemeral ? "ephemeral" : children && this.path !== "/" ? count(children) : "";
  }

  close() {
    this.list.hidden = true;
    this.toggle.setAttribute("aria-expanded", "false");
  }

  // `text`: of the children, those that have it in their names.
  async open(text = this.text) {
    this.list.hidden = false;
    this.toggle.style.visibility = "";
    this.toggle.setAttribute("aria-expanded", "true");
    this.text = text;
    this.isComplete = false;
    this.list.replaceChildren();
    for (const [path, { element }] of branches) if (!element.isConnected) branches.delete(path);
    await this.more("");
  }

  // A child that is not in the list. Either the list is outdated, or it has only some of the children.
  async bring(name) {
    if (this.isComplete) await this.open();
    const listed = branches.get(below(this.path, name));
    if (listed || this.isComplete) return listed;
    const page = await read("children", { path: this.path, prefix: name, limit: 1 }).catch(() => ({}));
    const item = page.items?.[0];
    if (item?.name !== name) return undefined;
    const branch = this.branch(item);
    this.list.append(branch.element);
    return branch;
  }

  branch(item) {
    const path = below(this.path, item.name);
    branches.get(path)?.element.remove();
    return new Branch(path, item.name, item);
  }

  nothing({ beginning }) {
    if (!this.text) return "No children.";
    return beginning ? "No name begins with this. There are too many children to search within their names." : "No name contains this.";
  }

  async more(after) {
    const wait = make("li", { class: "more faint" }, "…");
    this.list.append(wait);
    try {
      const page = await read("children", { path: this.path, containing: this.text, after, limit: page_size });
      if (!wait.isConnected) return; // another search has begun
      const items = page.items ?? [];
      if (!after) this.pzxid = BigInt(page.pzxid);
      this.isComplete = !this.text && !page.more;
      if (!this.text) recount(this.path, Number(page.total ?? 0));
      wait.replaceWith(...items.map((item) => this.branch(item).element));
      const shown = this.list.children.length;
      if (page.more) {
        const button = make("button", { type: "button", class: "small", click: () => {
          button.parentElement.remove();
          this.more(items.at(-1).name);
        } }, `Show more (${count(shown)} of ${count(Number(page.total))})`);
        this.list.append(make("li", { class: "more" }, button));
      }
      if (!shown) this.list.append(make("li", { class: "more faint" }, this.nothing(page)));
      mark();
    } catch (error) {
      wait.replaceWith(make("li", { class: "more graded critical" }, error.message));
      if (error.status === 404) correct(this.path, null);
    }
  }
}

// Opens the way to the chosen one, and its own children.
async function reveal(path) {
  let parent = branches.get("/");
  if (parent.list.hidden) await parent.open();
  let at = "";
  for (const name of path.split("/").slice(1).filter(Boolean)) {
    at += "/" + name;
    const branch = branches.get(at) ?? (await parent.bring(name));
    if (!branch) return;
    if (branch.list.hidden && (branch.hasChildren || at !== path)) await branch.open();
    parent = branch;
  }
}

// After a change: the parent's children as they are now.
function refresh(path) {
  revealed = revealed.then(() => branches.get(path)?.open());
}

// An answer about a znode may be newer than the tree. `stat` is null if the znode is missing.
function correct(path, stat) {
  revealed = revealed.then(async () => {
    const branch = branches.get(path);
    if (!branch) return;
    if (!stat) return branches.get(parentOf(path))?.open();
    if (path !== chosen || BigInt(stat.pzxid) < branch.pzxid) return;
    recount(path, stat.num_children);
    if (!branch.list.hidden && BigInt(stat.pzxid) > branch.pzxid) await branch.open();
  });
}

// Where the search looks: among the children of the chosen one, or of its parent if it has none.
const searched = () => (branches.get(chosen)?.hasChildren ? chosen : parentOf(chosen));

function offerSearch() {
  search.placeholder = `Search in ${searched()}, or enter a path`;
  search.value = branches.get(searched())?.text ?? "";
}

// The number of a znode's children also decides the place of the search.
function recount(path, children) {
  const before = searched();
  branches.get(path)?.showCount(children);
  if (searched() !== before) offerSearch();
}

// Names are looked for as they are typed; a whole path is gone to once Enter says that it is one.
function find(entered) {
  clearTimeout(typed);
  const text = search.value;
  const look = () => {
    const branch = branches.get(searched());
    if (branch && branch.text !== text) branch.open(text);
  };
  if (!text.startsWith("/")) typed = setTimeout(() => revealed.then(look), entered ? 0 : pause_ms);
  else if (entered) location.hash = treeLink(text);
}

// In its own box only: the page stays where it is.
function scrollTo(path) {
  const row = branches.get(path)?.name.getBoundingClientRect();
  const box = tree.getBoundingClientRect();
  if (row && (row.top < box.top || row.bottom > box.bottom)) tree.scrollTop += row.top - box.top - box.height / 2;
}

// Resolves to false if the node does not serve.
async function showChosen(main) {
  if (!tree || !main.contains(tree)) {
    branches = new Map();
    const root = new Branch("/", "/", { children: 1 });
    search = make("input", { class: "search", type: "search", "aria-label": "Find a znode", spellcheck: "false",
      input: () => find(false), keydown: ({ key }) => key === "Enter" && find(true) });
    tree = make("nav", { class: "card tree", "aria-label": "Tree" }, search, make("ul", {}, root.element));
    main.replaceChildren(make("div", { class: "tree-page" }, tree, make("section", { class: "card", id: "znode" })));
  }
  mark();
  const shown = showZnode(document.getElementById("znode"), chosen, { refresh, correct });
  const path = chosen;
  revealed = revealed.then(() => reveal(path));
  await revealed;
  if (path !== chosen) return true; // the user has moved on
  mark();
  offerSearch();
  scrollTo(path);
  return shown;
}

export function showTree(main, rest) {
  chosen = "/" + rest.replace(/\/+$/, "");
  let failed = false;
  const load = async () => (failed = !await showChosen(main));
  load();
  // The tree appears by itself when the node serves again.
  const tick = () => {
    if (!failed || latest.overview.node.state === "looking") return;
    failed = false;
    tree = null;
    load();
  };
  return { tick };
}
