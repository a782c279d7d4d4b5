// The ensemble at a glance: numbers as they change, for as long as the page is open.
import { duration, facts, make, size, table } from "./dom.js";

const kept = 150; // readings: five minutes
const readings = [];
let latest = null;
let redraw = null;

const rate = (now, before, of) => (of(now) - of(before)) / ((now.at - before.at) / 1000);
const mean = (now, before, name) => {
  const count = now[name].count - before[name].count;
  return count > 0 ? (now[name].sum - before[name].sum) / count : 0;
};

const plots = [
  { title: "Requests a second", lines: [["reads", (n, b) => rate(n, b, (x) => x.readlatency.count)], ["writes", (n, b) => rate(n, b, (x) => x.updatelatency.count)]] },
  { title: "Time to answer (ms)", lines: [["reads", (n, b) => mean(n, b, "readlatency")], ["writes", (n, b) => mean(n, b, "updatelatency")]], digits: 1 },
  { title: "Time to write the log (ms)", lines: [["each group of writes", (n, b) => mean(n, b, "fsynctime")]], digits: 1 },
  { title: "Clients", lines: [["connections", (n) => n.num_alive_connections], ["requests without an answer", (n) => n.outstanding_requests]] },
];

export function takeNumbers(overview) {
  latest = overview;
  readings.push({ at: performance.now(), ...overview.numbers });
  if (readings.length > kept) readings.shift();
  redraw?.();
}

function lineOf(values, top) {
  const step = 300 / (kept - 2);
  const left = 300 - (values.length - 1) * step;
  return values.map((value, i) => `${i ? "L" : "M"}${(left + i * step).toFixed(1)} ${(98 - (96 * value) / top).toFixed(1)}`).join("");
}

function plot({ title, lines, digits = 0 }) {
  const series = lines.map(([, of]) => readings.slice(1).map((now, i) => Math.max(0, of(now, readings[i]))));
  const top = Math.max(digits ? 1 : 4, ...series.flat()) * 1.05;
  const svg = document.createElementNS("http://www.w3.org/2000/svg", "svg");
  svg.setAttribute("viewBox", "0 0 300 100");
  svg.setAttribute("preserveAspectRatio", "none");
  svg.setAttribute("aria-hidden", "true");
  const draw = (tag, attributes) => {
    const element = document.createElementNS(svg.namespaceURI, tag);
    for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
    svg.append(element);
  };
  for (const y of [2, 50, 98]) draw("line", { x1: 0, x2: 300, y1: y, y2: y });
  series.forEach((values, i) => values.length > 1 && draw("path", { d: lineOf(values, top), class: i ? "second" : "first" }));
  const legend = lines.map(([name], i) => make("span", {}, make("i", { class: i && "second" }), make("b", {}, (series[i].at(-1) ?? 0).toFixed(digits)), " ", name));
  return make("section", { class: "sheet plot" }, make("h2", {}, title), make("p", { class: "legend" }, ...legend), svg,
    make("p", { class: "scale" }, make("span", {}, "5 min ago"), make("span", {}, `top: ${top.toFixed(digits)}`), make("span", {}, "now")));
}

function membersOf({ node, members, numbers }) {
  if (members.length < 2) return make("p", { class: "faint" }, "This node runs alone.");
  const told = (m) => {
    const what = [];
    if (m.id === node.leader) what.push("leads");
    if (m.id === node.id) what.push("this node");
    return what.join(", ");
  };
  const rows = members.map((m) => [String(m.id), m.address, m.role, told(m)]);
  const followers = numbers.quorum_size - 1;
  const learners = node.state === "looking" ? "Nobody leads until a majority of the voters run and reach each other: the log says whom this node misses."
    : node.state !== "leader" ? `The console of node ${node.leader}, which leads, says who has everything.`
    : `${numbers.synced_followers} of ${followers} followers have everything` + (numbers.pending_syncs ? `, ${numbers.pending_syncs} catching up.` : ".");
  return make("div", {}, table(["Node", "Address for peers", "Role", ""], rows), make("p", { class: "faint" }, learners));
}

function diskOf({ node, numbers: n }) {
  const low = n.disk_free_bytes < 2 * n.disk_reserve_bytes;
  return facts([
    ["Free", make("span", { class: low && "said bad" }, size(n.disk_free_bytes) + (low ? ": below " + size(n.disk_reserve_bytes) + " writes are refused" : ""))],
    ["Log", `${size(n.log_size_bytes)}, ${n.log_records} transactions`],
    ["State", size(n.state_size_bytes)],
    ["Directory", make("code", {}, node.data_dir)],
  ]);
}

function backupsOf(n) {
  const late = n.backup_proven_age < 0 || n.backup_proven_age > 2 * 86400000;
  return facts([
    ["Newest", n.backup_age < 0 ? "none yet" : `${duration(n.backup_age)} ago`],
    ["Proven to restore", make("span", { class: late && "said bad" }, n.backup_proven_age < 0 ? "never" : `${duration(n.backup_proven_age)} ago`)],
    ["Tries that failed", String(n.backup_failures)],
  ]);
}

function draw(main) {
  if (!latest) return main.replaceChildren(make("p", { class: "faint" }, "Asking the node …"));
  const { node, numbers: n } = latest;
  const about = facts([
    ["Up for", duration(n.uptime)],
    ["Clients at", make("code", {}, node.clients_at)],
    ["Epoch, zxid", make("code", {}, `${node.epoch}, ${node.zxid}`)],
    ["Znodes", `${n.znode_count}, of them ${n.ephemerals_count} ephemeral; ${size(n.approximate_data_size)}`],
    ["Sessions", `${n.global_sessions} in the ensemble; ${n.watch_count} watches here`],
    ["Version", node.version],
  ]);
  const open = main.querySelector("details")?.open;
  const all = make("details", { class: "sheet", open }, make("summary", {}, "All numbers"),
    table(["Name", "#Value"], Object.entries(n).filter(([, v]) => typeof v === "number").map(([k, v]) => [k, String(v)])));
  main.replaceChildren(
    make("div", { class: "grid plots" }, ...plots.map(plot)),
    make("div", { class: "grid" },
      make("section", { class: "sheet" }, make("h2", {}, "Ensemble"), membersOf(latest)),
      make("section", { class: "sheet" }, make("h2", {}, "This node"), about),
      make("section", { class: "sheet" }, make("h2", {}, "Disk"), diskOf(latest)),
      "backup_age" in n ? make("section", { class: "sheet" }, make("h2", {}, "Backups"), backupsOf(n)) : null),
    all);
}

export function showOverview(main) {
  redraw = () => location.hash.match(/^#\/(tree|sessions|why)/) || draw(main);
  redraw();
}
