// Who sends most, who is throttled, the busiest paths, the largest subtrees; connections and ephemeral znodes.
import { badge, button, card, code, empty, heading, later, make, refresher, remark, sessionLink, table, update, withBar } from "./dom.js";
import { count, counted, parentOf, size, treeLink } from "./format.js";
import { consoleOf, latest, read } from "./api.js";
import { addressOf, connectionList, ownerList } from "./connections.js";

const pathLink = (path) => make("a", { class: "mono", href: treeLink(path) }, path);

function usageTable(head, list, labelOf) {
  const most = Math.max(...list.map((one) => one.requests_per_second));
  return table([head, "#Requests/s", "#Traffic"], list.map((one) =>
    [withBar(labelOf(one), one.requests_per_second / most), count(one.requests_per_second), size(one.bytes_per_second) + "/s"]));
}

function busiestClients({ clients, superuser }) {
  const labelOf = ({ address, identity }) => make("span", {}, code(address), " ", identity && badge(identity));
  return [clients.length ? usageTable("Client", clients, labelOf) : empty("No requests in the last seconds."),
    !superuser && remark("Only a superuser sees the identities.")];
}

function busiestPaths({ paths, superuser }) {
  return [paths.length ? usageTable("Path", paths, ({ path }) => pathLink(path)) : empty("No paths to show."),
    !superuser && remark("A path is cut to the part that an anonymous client can list.")];
}

function limitsText({ requests, bytes, watches, connections }) {
  return [requests && `${count(requests)} requests/s`, bytes && `${size(bytes)}/s`, watches && counted(watches, "watch", "watches"),
    connections && counted(connections, "connection")].filter(Boolean).join(", ");
}

// Listing connections takes time on the node's I/O thread, so the page asks only while some are throttled.
async function throttled({ tenants = [], superuser }) {
  const { throttled_connections, throttled_requests_total } = latest.overview.numbers;
  const waiting = throttled_connections ? (await read("connections")).connections.filter((one) => one.throttled) : [];
  const rows = waiting.slice(0, 20).map((one) => [addressOf(one), sessionLink(one.session_id), count(one.outstanding_requests)]);
  const limits = tenants.map((one) => [code(one.tenant), limitsText(one.limits), count(one.connections), count(one.delayed_requests)]);
  return [rows.length ? table(["Address", "Session", "#Waiting"], rows, { class: "wide" }) : empty("No connection is throttled."),
    limits.length > 0 && table(["Tenant", "Limits", "#Connections", "#Delayed"], limits),
    remark(`${counted(throttled_requests_total, "request")} delayed since the node started.`, !superuser && " Only a superuser sees the tenants.")];
}

function subtreesCard() {
  const place = make("div", { id: "subtrees" });
  let current = "/";
  const rank = async (path) => {
    const { znodes, children, examined, unreadable, subtrees } = await read("subtrees", { path });
    const rows = subtrees.map((one) => [withBar(pathLink(one.path), one.znodes / znodes), count(one.znodes),
      one.znodes > 1 && button("Expand", () => open(one.path), { class: "small", "aria-label": "Expand " + one.path })]);
    return [rows.length ? table(["Subtree", "#Znodes", "#"], rows) : empty("No children that you may read."),
      remark(`${counted(znodes, "znode")} below `, code(path), ".",
        examined < children && ` Only the first ${count(examined)} of its ${count(children)} children are ranked.`,
        unreadable > 0 && ` You may not read ${counted(unreadable, "child", "children")}.`)];
  };
  const up = button("Up", () => open(parentOf(current)), { class: "small" });
  const open = (path) => {
    current = path;
    up.disabled = path === "/";
    place.replaceChildren(later(() => rank(path)));
  };
  return { element: card(heading("Largest subtrees", up), place), load: () => open(current) };
}

export function showClients(main) {
  const [clients, paths, limited, connections, owners] = ["top-clients", "top-paths", "throttled", "connections", "owners"].map((id) => make("div", { id }));
  const subtrees = subtreesCard();
  const others = make("div", { class: "actions" });
  const load = () => {
    subtrees.load();
    connections.replaceChildren(later(connectionList));
    owners.replaceChildren(later(ownerList));
  };
  main.replaceChildren(
    make("div", { class: "heading" }, remark("Traffic and connections are those of this node."), others, button("Refresh", load)),
    make("div", { class: "columns" }, card("Busiest clients", clients), card("Throttled clients", limited), card("Busiest paths", paths), subtrees.element),
    card("Connections", connections), card("Ephemeral znodes of all sessions", owners));
  load();
  const refreshTraffic = refresher(limited, async () => {
    const top = await read("top");
    update(clients, ...busiestClients(top));
    update(paths, ...busiestPaths(top));
    return throttled(top);
  });
  let serving = latest.status?.serving ?? true;
  const tick = () => {
    if (latest.status.serving && !serving) load();
    serving = latest.status.serving;
    update(others, ...latest.status.nodes.filter(consoleOf).map((node) => make("a", { href: consoleOf(node) + "#/clients" }, `Clients of node ${node.id}`)));
    refreshTraffic();
  };
  return { tick };
}
