// Plots of all nodes, from the history that the node keeps, with marks for elections and backups.
/* global Chart */
import { choice, complaint, heading, make, update } from "./dom.js";
import { count, latency, moment, size, timeTicks } from "./format.js";
import { latest, read } from "./api.js";

const metrics = [
  { name: "reads_per_s", title: "Reads per second", format: count },
  { name: "writes_per_s", title: "Writes per second", format: count },
  { name: "read_ms", title: "Read latency", format: latency },
  { name: "write_ms", title: "Write latency", format: latency },
  { name: "fsync_ms", title: "Fsync latency", format: latency },
  { name: "lag", title: "Lag in transactions", format: count, whole: true },
  { name: "connections", title: "Connections", format: count, whole: true },
  { name: "outstanding", title: "Outstanding requests", format: count, whole: true },
  { name: "watches", title: "Watches", format: count, whole: true },
  { name: "znodes", title: "Znodes", format: count, whole: true },
  { name: "memory_bytes", title: "Memory", format: size, bytes: true },
  { name: "disk_free_bytes", title: "Disk free", format: size, bytes: true },
];
const ranges = [["10m", "10 min"], ["1h", "1 hour"], ["24h", "1 day"]];
const node_colors = 7; // --node-0 and so on in console.css
const longest_refresh_ms = 10000;
const darkMode = matchMedia("(prefers-color-scheme: dark)");
let chosenRange = null; // kept across pages

const colorOf = (name) => getComputedStyle(document.documentElement).getPropertyValue("--" + name).trim();
const colorName = (id) => "node-" + ((id - 1) % node_colors);

export const nodeLabel = (id) =>
  make("span", { class: "node-label" }, make("i", { style: { background: `var(--${colorName(id)})` } }), `Node ${id}`);

function leaderMarkOf({ at_ms, leader, epoch, is_same_epoch }) {
  if (!leader) return { at_ms, kind: "outage", text: "Leader lost" };
  if (is_same_epoch) return { at_ms, kind: "outage", text: `Leader found again, without an election: node ${leader}` };
  return { at_ms, kind: "election", text: `Node ${leader} leads epoch ${epoch}` };
}

function marksOf(history, backups) {
  const elections = history.elections.map(leaderMarkOf);
  const bases = (backups.bases ?? []).map(({ taken_ms }) => ({ at_ms: taken_ms, kind: "backup", text: "Base backup" }));
  return [...elections, ...bases].filter(({ at_ms }) => at_ms >= history.first_ms).sort((a, b) => a.at_ms - b.at_ms);
}

function drawLine({ ctx, chartArea }, x, color, dash) {
  ctx.strokeStyle = color;
  ctx.lineWidth = 1;
  ctx.setLineDash(dash);
  ctx.beginPath();
  ctx.moveTo(x, chartArea.top);
  ctx.lineTo(x, chartArea.bottom);
  ctx.stroke();
}

// The shapes are those of the legend, so that the marks differ by more than their color.
function drawMark(chart, { at_ms, kind }) {
  const { ctx, chartArea: { top, right } } = chart;
  const x = Math.min(right, chart.scales.x.getPixelForValue(at_ms));
  ctx.fillStyle = colorOf("mark-" + kind);
  ctx.globalAlpha = 0.6;
  drawLine(chart, x, ctx.fillStyle, [3, 3]);
  ctx.globalAlpha = 1;
  ctx.beginPath();
  if (kind === "backup") ctx.arc(x, top - 4, 3.5, 0, 2 * Math.PI);
  else if (kind === "outage") ctx.rect(x - 3, top - 7, 6, 6);
  else [[x - 4, top - 8], [x + 4, top - 8], [x, top]].forEach((corner) => ctx.lineTo(...corner));
  ctx.fill();
}

class Plot {
  constructor(metric) {
    this.metric = metric;
    this.marks = [];
    this.canvas = make("canvas", { role: "img", "data-metric": metric.name });
    this.element = make("section", { class: "card plot" }, make("h3", {}, metric.title), make("div", {}, this.canvas));
  }

  // A mark counts as hovered within a few pixels.
  marksNear(at_ms) {
    const { x } = this.chart.scales;
    const near = this.marks.filter((mark) => Math.abs(x.getPixelForValue(mark.at_ms) - x.getPixelForValue(at_ms)) < 6);
    return near.slice(-4).map((mark) => `${moment(mark.at_ms)}  ${mark.text}`);
  }

  options(first_ms, last_ms, highest) {
    const { format, whole, bytes } = this.metric;
    const ticks = () => timeTicks(first_ms, last_ms, Math.max(3, this.element.clientWidth / 65));
    const tickStyle = { color: colorOf("faint"), font: { family: getComputedStyle(document.body).fontFamily, size: 11 } };
    const stepSize = bytes ? 2 ** Math.ceil(Math.log2(Math.max(1, highest / 4))) : undefined;
    return {
      animation: false,
      parsing: false,
      maintainAspectRatio: false,
      layout: { padding: { top: 9, right: 4 } },
      interaction: { mode: "index", intersect: false },
      scales: {
        x: { type: "linear", min: first_ms, max: last_ms, grid: { drawOnChartArea: false, color: colorOf("line"), borderColor: colorOf("line") },
          afterBuildTicks: (axis) => (axis.ticks = ticks()),
          ticks: { ...tickStyle, maxRotation: 0, autoSkip: false, callback: (value) => ticks().find((tick) => tick.value === value)?.label } },
        y: { beginAtZero: true, suggestedMax: whole ? 4 : undefined, afterFit: (axis) => (axis.width = 62),
          grid: { color: colorOf("soft-line"), drawBorder: false, drawTicks: false },
          ticks: { ...tickStyle, padding: 6, maxTicksLimit: 5, stepSize, precision: whole ? 0 : undefined, callback: (value) => format(value) } },
      },
      plugins: {
        legend: { display: false },
        tooltip: { boxPadding: 4, boxWidth: 8, boxHeight: 8, padding: 8, caretSize: 0, caretPadding: 10, callbacks: {
          title: ([item]) => (item ? moment(item.parsed.x) : ""),
          label: (item) => `${item.dataset.label}: ${format(item.raw.y)}`,
          footer: ([item]) => (item ? this.marksNear(item.parsed.x) : []),
        } },
      },
    };
  }

  draw(history, marks) {
    const { name, title, format } = this.metric;
    const { first_ms, step_ms, steps, nodes } = history;
    const datasets = nodes.map((node) => {
      const values = node[name];
      const isAlone = (i) => (values[i - 1] ?? null) === null && (values[i + 1] ?? null) === null; // no line would show it
      const color = colorOf(colorName(node.id));
      return { label: `Node ${node.id}`, data: values.map((y, i) => ({ x: first_ms + (i + 0.5) * step_ms, y })), borderColor: color,
        backgroundColor: color, borderWidth: 1.5, borderJoinStyle: "round", pointRadius: values.map((_, i) => (isAlone(i) ? 1 : 0)), pointHoverRadius: 3 };
    });
    const highest = Math.max(0, ...nodes.map((node) => Math.max(...node[name])));
    const options = this.options(first_ms, first_ms + steps * step_ms, highest);
    const newest = nodes.map((node) => `node ${node.id} ${format(node[name].slice(-3).reverse().find((value) => value !== null))}`);
    this.canvas.setAttribute("aria-label", `${title}, now: ${newest.join(", ")}`);
    this.marks = marks;
    if (this.chart) {
      // The objects stay the same, or the chart would forget which point is hovered.
      this.chart.data.datasets = datasets.map((next) => Object.assign(this.chart.data.datasets.find(({ label }) => label === next.label) ?? {}, next));
      this.chart.options = options;
      this.chart.update();
      return;
    }
    const beforeDatasetsDraw = (chart) => {
      chart.ctx.save();
      for (const mark of this.marks) drawMark(chart, mark);
      const hovered = chart.tooltip?.getActiveElements()[0];
      if (hovered) drawLine(chart, hovered.element.x, colorOf("faint"), []);
      chart.ctx.restore();
    };
    this.chart = new Chart(this.canvas, { type: "line", data: { datasets }, options, plugins: [{ id: "marks", beforeDatasetsDraw }] });
  }
}

export class Plots {
  constructor() {
    this.plots = metrics.map((metric) => new Plot(metric));
    this.legend = make("div", { class: "legend" });
    this.picker = make("div");
    this.problem = make("div");
    this.marks = make("ul", { class: "events" });
    this.due_ms = 0;
    this.requests = 0;
    this.redraw = () => this.load();
    darkMode.addEventListener("change", this.redraw);
    this.element = make("section", { id: "plots" }, heading("History", this.legend, this.picker), this.problem,
      make("div", { class: "plots" }, ...this.plots.map((plot) => plot.element)),
      make("details", { class: "card", id: "marks" }, make("summary", {}, "Elections and backups in this period"), this.marks));
  }

  refresh() {
    if (!this.range) {
      this.range = chosenRange ?? (latest.overview.numbers.uptime < 600000 ? "10m" : "1h");
      this.picker.append(choice("Period", ranges, this.range, (range) => {
        chosenRange = range;
        this.range = range;
        this.load();
      }));
    }
    if (performance.now() >= this.due_ms && !document.hidden) this.load();
  }

  async load() {
    const request = ++this.requests;
    this.due_ms = Infinity;
    let history;
    let backups;
    try {
      [history, backups] = await Promise.all([read("history", { range: this.range }), read("backups")]);
    } catch (error) {
      this.due_ms = 0;
      update(this.problem, complaint(error.message));
      return;
    }
    if (request !== this.requests) return; // another period or page has been chosen
    this.due_ms = performance.now() + Math.min(history.step_ms, longest_refresh_ms) - 1000;
    const marks = marksOf(history, backups);
    const key = (kind, text) => make("span", {}, make("i", { class: "mark " + kind }), text);
    update(this.problem);
    update(this.legend, ...history.nodes.map(({ id }) => nodeLabel(id)), key("election", "Election"), key("outage", "Leader lost or found"),
      key("backup", "Base backup"));
    update(this.marks, ...marks.map(({ at_ms, text }) => make("li", {}, make("time", {}, moment(at_ms)), make("span", {}, text))));
    for (const plot of this.plots) plot.draw(history, marks);
  }

  destroy() {
    this.requests++;
    darkMode.removeEventListener("change", this.redraw);
    for (const plot of this.plots) plot.chart?.destroy();
  }
}
