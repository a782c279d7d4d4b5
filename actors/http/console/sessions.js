// Who is connected and what they do; who owns ephemeral znodes.
import { later, make, moment, remark, sessionLink, size, table } from "./dom.js";
import { read } from "./api.js";
import { link } from "./tree.js";

const most_rows = 200;
const operations = { CREA: "create", DELE: "delete", EXIS: "exists", GETD: "getData", SETD: "setData", GETA: "getACL", SETA: "setACL",
  GETC: "getChildren", MULT: "multi", SYNC: "sync", PING: "ping", SESS: "connect", SETW: "setWatches", CLOS: "close" };

// Whoever is in trouble first, then whoever asks most.
const worst = (a, b) => b.unread_bytes - a.unread_bytes || b.outstanding_requests - a.outstanding_requests ||
  b.packets_received - a.packets_received;

export function connectionTable(connections) {
  const rows = connections.map((c) => [
    c.remote_socket_address.replace(/:0$/, " (a console)"), c.session_id ? sessionLink(c.session_id) : "none yet",
    operations[c.last_operation] ?? c.last_operation ?? "", String(c.packets_received), String(c.outstanding_requests),
    c.unread_bytes ? make("span", { class: "said bad" }, size(c.unread_bytes)) : "0", String(c.max_latency ?? ""),
    c.established ? moment(c.established).slice(0, 19) : ""]);
  return table(["Address", "Session", "Last operation", "#Requests", "#Waiting", "#Replies not read", "#Slowest (ms)", "Since"], rows,
    { class: "wide" });
}

export function pathsOf({ paths, count }) {
  return make("ul", { class: "paths" }, ...paths.map((path) => make("li", {}, make("a", { class: "mono", href: link(path) }, path))),
    count > paths.length ? make("li", { class: "faint" }, `and ${count - paths.length} more`) : null);
}

// Why the node lists no ephemeral znodes; empty if there are none.
export function whyNotListed({ hidden, too_many }) {
  if (hidden) return "This node enforces authentication, and does not list ephemeral znodes here: find -ephemeral in troupe cli does.";
  return too_many ? "There are too many ephemeral znodes to list them here: find -ephemeral in troupe cli does." : "";
}

// The first of those that have the field's text in them.
function filtered(items, label, draw) {
  const place = make("div");
  const field = make("input", { type: "search", class: "filter", placeholder: label, "aria-label": label, input: () => show() });
  const show = () => {
    const found = items.filter((item) => Object.values(item).join(" ").includes(field.value));
    place.replaceChildren(draw(found.slice(0, most_rows)), found.length > most_rows ? remark(`The first ${most_rows} of ${found.length}.`) : "");
  };
  show();
  return [field, place];
}

async function connected() {
  const { connections } = await read("connections");
  if (!connections.length) return [remark("Nobody is connected to this node.")];
  return filtered(connections.sort(worst), "Find an address or a session", connectionTable);
}

async function owning() {
  const { owners, ...reasons } = await read("ephemerals");
  if (!owners.length) return [remark(whyNotListed(reasons) || "No session has any.")];
  const draw = (some) => table(["Session", "Znodes"], some.map((owner) => [sessionLink(owner.session), pathsOf(owner)]));
  return filtered(owners, "Find a session or a path", draw);
}

export function showSessions(main) {
  const again = make("button", { type: "button", class: "quiet", click: () => showSessions(main) }, "Look again");
  main.replaceChildren(
    make("section", { class: "sheet" }, make("h2", {}, "Connections to this node"), later(connected), make("div", { class: "actions" }, again)),
    make("section", { class: "sheet" }, make("h2", {}, "Ephemeral znodes of all sessions of the ensemble"), later(owning)));
}
