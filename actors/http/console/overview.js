// The ensemble at a glance: numbers as they change, for as long as the page is open.
import { duration, facts, make, remark, size, table } from "./dom.js";

const longest_ms = 300000; // of a plot
const shortest_ms = 30000;
const readings = [];
let latest = null;
let silent = false; // the node has not answered since
let redraw = null;

const rate = (now, before, of) => (of(now) - of(before)) / ((now.at - before.at) / 1000);
const mean = (now, before, name) => {
  const count = now[name].count - before[name].count;
  return count > 0 ? (now[name].sum - before[name].sum) / count : 0;
};

const plots = [
  { title: "Requests a second, at this node", lines: [["reads", (n, b) => rate(n, b, (x) => x.readlatency.count)], ["writes", (n, b) => rate(n, b, (x) => x.updatelatency.count)]] },
  { title: "Time to answer (ms)", lines: [["reads", (n, b) => mean(n, b, "readlatency")], ["writes", (n, b) => mean(n, b, "updatelatency")]], digits: 2 },
  { title: "Time to write the log (ms)", lines: [["each group of writes", (n, b) => mean(n, b, "fsynctime")]], digits: 1 },
  { title: "Clients of this node", lines: [["connections", (n) => n.num_alive_connections], ["requests without an answer", (n) => n.outstanding_requests]] },
];

export function takeNumbers(overview) {
  const at = performance.now();
  // Counts begin anew with the node.
  const broken = silent || overview.numbers.uptime < latest?.numbers.uptime;
  latest = overview;
  silent = false;
  readings.push({ at, broken, ...overview.numbers });
  while (readings[0].at < at - longest_ms) readings.shift();
  redraw?.();
}

export function takeSilence() {
  silent = true;
  redraw?.();
}

// Where the node did not answer, the line has a gap.
function lineOf(values, top, span_ms) {
  const points = values.map((value, i) => {
    const { at, broken } = readings[i + 1];
    if (broken) return "";
    const x = 300 - (300 * (readings.at(-1).at - at)) / span_ms;
    return `${i && !readings[i].broken ? "L" : "M"}${x.toFixed(1)} ${(98 - (96 * value) / top).toFixed(1)}`;
  });
  return points.join("");
}

// 1, 2, 5, 10, 20, ...
function roundedUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * [1, 2, 5, 10].find((step) => step * power >= value);
}

function plot({ title, lines, digits = 0 }) {
  const series = lines.map(([, of]) => readings.slice(1).map((now, i) => (now.broken ? 0 : Math.max(0, of(now, readings[i])))));
  const top = roundedUp(Math.max(digits ? 1 : 5, ...series.flat()));
  const span_ms = Math.max(shortest_ms, readings.at(-1).at - readings[0].at);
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
  series.forEach((values, i) => values.length > 1 && draw("path", { d: lineOf(values, top, span_ms), class: i ? "second" : "first" }));
  const legend = lines.map(([name], i) => make("span", {}, make("i", { class: i && "second" }), make("b", {}, series[i].at(-1)?.toFixed(digits) ?? "–"), " ", name));
  return make("section", { class: "sheet plot" }, make("h2", {}, title), make("p", { class: "legend" }, ...legend),
    make("p", { class: "scale" }, String(top)), svg,
    make("p", { class: "scale" }, make("span", {}, `${duration(span_ms)} ago`), make("span", {}, "now")));
}

function stateOf(member, node) {
  if (member.state === "unreached") return make("span", { class: "said bad" }, "down, or cut off from this node");
  if (member.id === node.leader) return "leads";
  if (member.state === "self") return node.leader ? "follows" : make("span", { class: "said bad" }, "has no leader");
  if (member.state === "in step") return member.behind ? `follows, ${member.behind} transactions behind` : "follows";
  if (member.state === "lagging") {
    return make("span", { class: "said bad" }, member.behind ? `lagging by ${member.behind} transactions` : "lagging");
  }
  if (member.state === "copying") return make("span", { class: "said bad" }, "copies the leader's tree");
  if (member.state === "catching up") return make("span", { class: "said bad" }, "catches up");
  return "runs";
}

function membersOf({ node, members }) {
  if (members.length < 2) return remark("This node runs alone.");
  const rows = members.map((m) => [m.id === node.id ? make("b", {}, `${m.id} (this)`) : String(m.id), stateOf(m, node),
    make("code", {}, m.zxid ?? ""), m.role, make("code", {}, m.address)]);
  const hint = !node.leader ? "Nobody leads until a majority of the voters run and reach each other."
    : node.leader !== node.id ? `How far the others are, only the leader knows: see the console of node ${node.leader}.` : null;
  return make("div", { id: "members" }, table(["Node", "State", "Has up to", "Role", "Address for peers"], rows), hint && remark(hint));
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
  if (!("backup_age" in n)) return remark("The ensemble takes none by itself: its configuration has no backup.");
  const late = n.backup_proven_age < 0 || n.backup_proven_age > 2 * 86400000;
  return facts([
    ["Newest", n.backup_age < 0 ? "none yet" : `${duration(n.backup_age)} ago`],
    ["Proven to restore", make("span", { class: late && "said bad" }, n.backup_proven_age < 0 ? "never" : `${duration(n.backup_proven_age)} ago`)],
    ["Archive lag", make("span", { class: n.backup_late > 0 && "said bad" }, duration(n.backup_lag))],
    ["State", make("span", { class: !n.backup_healthy && "said bad" }, n.backup_healthy ? "healthy" : "needs attention")],
    ["Tries that failed", String(n.backup_failures)],
  ]);
}

function draw(main) {
  if (!latest) return main.replaceChildren(remark(silent ? "" : "Asking the node …"));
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
  main.replaceChildren(make("div", { class: silent && "stale" },
    silent ? remark("This is what the node said last.") : null,
    make("div", { class: "grid" }, make("section", { class: "sheet" }, make("h2", {}, "Ensemble"), membersOf(latest))),
    make("div", { class: "grid plots" }, ...plots.map(plot)),
    make("div", { class: "grid" },
      make("section", { class: "sheet" }, make("h2", {}, "This node"), about),
      make("section", { class: "sheet" }, make("h2", {}, "Disk"), diskOf(latest)),
      make("section", { class: "sheet" }, make("h2", {}, "Backups"), backupsOf(n))),
    all));
}

export function showOverview(main) {
  redraw = () => location.hash.match(/^#\/(tree|sessions|why)/) || draw(main);
  redraw();
}
