// The lists of connections, and of the sessions that own ephemeral znodes.
import { badge, code, empty, make, remark, sessionLink, table } from "./dom.js";
import { count, latency, moment, size, treeLink, unknown } from "./format.js";
import { read } from "./api.js";

const most_rows = 200;
const operations = { CREA: "create", DELE: "delete", EXIS: "exists", GETD: "getData", SETD: "setData", GETA: "getACL", SETA: "setACL",
  GETC: "getChildren", GETACN: "getAllChildrenNumber", MULT: "multi", SYNC: "sync", PING: "ping", SESS: "connect", SETW: "setWatches", CLOS: "close" };

// Clients in trouble come first, then the busiest.
const worst = (a, b) => b.unread_bytes - a.unread_bytes || b.throttled - a.throttled || b.outstanding_requests - a.outstanding_requests ||
  b.packets_received - a.packets_received;

// `through` is set for a connection within the node, which has no port.
export function addressOf({ remote_socket_address: address, through }) {
  if (through === "actor") return badge("Custom actor");
  return through ? make("span", {}, code(address.replace(/:0$/, "")), " ", badge("Console or HTTP API")) : code(address);
}

export function connectionTable(connections) {
  const rows = connections.map((c) => [
    make("span", {}, addressOf(c), " ", c.throttled && badge("Throttled", "warning")),
    c.session_id ? sessionLink(c.session_id) : unknown, operations[c.last_operation] ?? c.last_operation ?? unknown,
    count(c.packets_received), count(c.outstanding_requests), make("span", { class: c.unread_bytes > 0 && "graded critical" }, size(c.unread_bytes)),
    latency(c.max_latency), moment(c.established)]);
  return table(["Address", "Session", "Last operation", "#Requests", "#Outstanding", "#Unread replies", "#Max latency", "Connected"], rows, { class: "wide" });
}

export function pathsOf({ paths, count: all }) {
  return make("ul", { class: "paths" }, ...paths.map((path) => make("li", {}, make("a", { class: "mono", href: treeLink(path) }, path))),
    all > paths.length && make("li", { class: "faint" }, `and ${count(all - paths.length)} more`));
}

// Why the node lists no ephemeral znodes; empty if there are none.
export function whyNotListed({ hidden, too_many }) {
  if (hidden) return "This node enforces authentication, and does not list ephemeral znodes here. Use find -ephemeral in troupe cli.";
  return too_many ? "There are too many ephemeral znodes to list them here. Use find -ephemeral in troupe cli." : "";
}

function filtered(items, label, draw) {
  const place = make("div", { class: "long" });
  const field = make("input", { type: "search", class: "filter", placeholder: label, "aria-label": label, input: () => show() });
  const show = () => {
    const found = items.filter((item) => Object.values(item).join(" ").includes(field.value));
    place.replaceChildren(draw(found.slice(0, most_rows)), found.length > most_rows ? remark(`The first ${most_rows} of ${count(found.length)}.`) : "");
  };
  show();
  return [field, place];
}

export async function connectionList() {
  const { connections } = await read("connections");
  if (!connections.length) return [empty("No client is connected to this node.")];
  return filtered(connections.sort(worst), "Filter by address or session", connectionTable);
}

export async function ownerList() {
  const { owners, ...reasons } = await read("ephemerals");
  if (!owners.length) return [empty(whyNotListed(reasons) || "There are no ephemeral znodes.")];
  const draw = (some) => table(["Session", "Znodes"], some.map((owner) => [sessionLink(owner.session), pathsOf(owner)]));
  return filtered(owners, "Filter by session or path", draw);
}
