// What can be restored: a timeline with base backups, gaps and restore tests, and the command for a point in time.
import { badge, card, choice, code, command, complaint, empty, field, heading, make, notice, refresher, remark, table, tile, update } from "./dom.js";
import { duration, exactMoment, localTime, moment, shellWord, size, timeTicks } from "./format.js";
import { latest, read } from "./api.js";

const periods = [[3600000, "1 hour"], [86400000, "1 day"], [Infinity, "All"]];
const results = { passed: ["Passed", "good"], failed: ["Failed", "critical"], skipped: ["Skipped", "warning"] };

export const configOption = (node = latest.overview?.node) => shellWord(node?.config_option ?? "--config-file=/etc/troupe/node.conf");

// The ranges, and the gaps after them, in order. Where the repository does not date an end, a base backup in the range does.
function stretchesOf({ ranges, bases, now_ms, lag_ms, recovery_point, has_leader }) {
  const dated = ranges.map((range) => {
    const within = ({ last }) => BigInt(range.first) <= BigInt(last) && BigInt(last) <= BigInt(range.last);
    const times = bases.filter(within).map(({ taken_ms }) => taken_ms);
    const from_ms = range.first_ms ?? times[0] ?? range.last_ms ?? now_ms;
    // Without newer transactions, the recovery point is also the present state. A node without a leader cannot know that there are none.
    const isCurrent = has_leader && range.last === recovery_point && !range.followed_by;
    const to_ms = isCurrent ? Math.max(now_ms - lag_ms, range.last_ms) : range.last_ms;
    return { ...range, kind: "restorable", from_ms, to_ms: to_ms ?? Math.max(from_ms, ...times), isRough: to_ms === null };
  });
  return dated.flatMap((range, i) => {
    if (!range.followed_by) return [range];
    const next = dated[i + 1];
    return [range, { kind: range.followed_by, first: range.last, last: next?.first, from_ms: range.to_ms, to_ms: next?.from_ms ?? now_ms }];
  });
}

const kinds = { restorable: ["Restorable", "good"], gap: ["Gap", "critical"], "new timeline": ["New timeline", "info"] };

function timelineOf(backups, stretches, period_ms, pick) {
  const { now_ms, bases, tests } = backups;
  const oldest_ms = Math.min(now_ms - 10000, ...stretches.map(({ from_ms }) => from_ms), ...bases.map(({ taken_ms }) => taken_ms));
  const first_ms = now_ms - (period_ms === Infinity ? 1.03 * (now_ms - oldest_ms) : period_ms);
  const share = (ms) => Math.min(1, Math.max(0, (ms - first_ms) / (now_ms - first_ms)));
  const percent = (value) => `${(100 * value).toFixed(1)}%`;
  const item = (kind, label, style) => make("i", { class: kind, role: "img", tabindex: 0, title: label, "aria-label": label, style });
  const point = (kind, at_ms, label) => at_ms >= first_ms && item("point " + kind, `${moment(at_ms)}: ${label}`, { left: percent(share(at_ms)) });
  const bar = ({ kind, from_ms, to_ms }) => to_ms >= first_ms && item("stretch " + kind.replace(" ", "-"),
    `${kinds[kind][0]}: ${moment(from_ms)} to ${moment(to_ms)}`, { left: percent(share(from_ms)), width: percent(share(to_ms) - share(from_ms)) });
  const bars = stretches.map(bar);
  const click = ({ currentTarget, target, clientX }) => {
    const box = currentTarget.getBoundingClientRect();
    const at_ms = first_ms + ((clientX - box.left) / box.width) * (now_ms - first_ms);
    // A short range is drawn wider than it is.
    const { from_ms = at_ms, to_ms = at_ms } = stretches[bars.indexOf(target)] ?? {};
    pick(Math.min(Math.max(at_ms, from_ms), to_ms));
  };
  const ticks = timeTicks(first_ms, now_ms, Math.max(4, Math.min(innerWidth, 1300) / 130));
  return make("div", { class: "timeline" },
    make("span", {}, "Restorable"), make("div", { class: "lane stretches", click }, ...bars),
    make("span", {}, "Base backups"), make("div", { class: "lane" }, ...bases.map((base) => point("base", base.taken_ms, `base backup, ${size(base.bytes)}`))),
    make("span", {}, "Restore tests"), make("div", { class: "lane" }, ...tests.map((test) => point(test.result, test.at_ms, `restore test ${test.result}`))),
    make("span"), make("div", { class: "axis" }, ...ticks.map(({ value, label }) => make("span", { style: { left: percent(share(value)) } }, label))));
}

function tilesOf({ healthy, unavailable, damaged, late, worker, lag_ms, now_ms, recovery_point, recovery_point_ms, verified_ms, bases, has_leader }) {
  const ago = (ms) => (ms ? duration(now_ms - ms) + " ago" : "None");
  const problem = unavailable ? "Unavailable" : damaged ? "Corrupted" : late ? "Late" : "At risk";
  const base = bases.at(-1);
  return [
    tile("State", healthy ? "Healthy" : problem, worker ? `taken by node ${worker}` : "no node takes backups", healthy ? "" : "warning"),
    tile("Recovery point", recovery_point ?? "None", recovery_point_ms ? moment(recovery_point_ms) : ""),
    tile("Archive lag", has_leader ? duration(lag_ms) : "Unknown", "lost if all nodes are lost", late ? "warning" : ""),
    tile("Last base backup", ago(base?.taken_ms), base ? size(base.bytes) : ""),
    tile("Last passed restore test", ago(verified_ms), verified_ms ? moment(verified_ms) : ""),
  ];
}

function listsOf({ bases, tests }, stretches) {
  const listed = (title, id, heads, rows) => card(title, rows.length ? table(heads, rows.reverse(), { class: "wide", id }) : empty("None yet."));
  const zxids = ({ first, last }) => code(last ? `${first}..${last}` : `after ${first}`);
  return [
    listed("Ranges", "ranges", ["State", "From", "Until", "Zxids"], stretches.map((one) =>
      [badge(...kinds[one.kind]), moment(one.from_ms), moment(one.to_ms) + (one.isRough ? " or later" : ""), zxids(one)])),
    make("div", { class: "columns" },
      listed("Base backups", "bases", ["Taken", "Last zxid", "#Size"], bases.map((base) => [moment(base.taken_ms), code(base.last), size(base.bytes)])),
      listed("Restore tests", "tests", ["Time", "Result"], tests.map((test) => [moment(test.at_ms), badge(...results[test.result])]))),
    remark("The page lists the newest 32 base backups, 16 ranges and 16 restore tests. ", code("troupe backup list"), " reads the whole repository."),
  ];
}

// The page shows and takes whole seconds, so `second_ms` counts as within a range that begins during that second.
function restoreOf({ has_leader }, stretches, second_ms) {
  const restore = `troupe restore ${configOption()} --into=NEW-DATA-DIR`;
  if (Number.isNaN(second_ms)) return [remark("Without a time, this restores the latest state:"), command(restore)];
  const range = stretches.find(({ kind, from_ms, to_ms }) => kind === "restorable" && from_ms < second_ms + 1000 && second_ms <= to_ms);
  const at_ms = Math.max(second_ms, range?.from_ms ?? second_ms);
  const toTime = command(`${restore} --to-time=${new Date(at_ms).toISOString()}`);
  if (!range && !has_leader && stretches.every(({ kind, to_ms }) => kind !== "restorable" || to_ms < at_ms)) {
    return [notice("warning", `This node does not know whether the backups reach ${moment(at_ms)}.`),
      remark("This command reads the repository, and prints the last transaction that it restores:"), toTime];
  }
  if (!range) return [notice("warning", `${moment(at_ms)} is not within a restorable range.`)];
  // The page knows less than the repository, so the command names the time, and never the last zxid that the page knows.
  return [remark(`This restores the state of ${exactMoment(at_ms)} into a new data directory:`), toTime];
}

const notConfigured = () => card("Backups are not configured",
  remark("Add this line to the configuration of every node, and restart the nodes one at a time. All nodes must mount the directory; an S3 bucket also works."),
  command('backup = {to = "/backups/troupe", every = 24h, keep = 7}'));

export function showBackups(main) {
  let backups = null;
  let period_ms = Infinity;
  const [problem, tiles, timeline, restore, lists] = [{}, { class: "tiles" }, {}, { id: "restore" }, { class: "stack" }].map((given) => make("div", given));
  let chosen_ms = NaN; // The field has no offset, so it cannot hold a time in the hour that repeats when summer time ends.
  const time = make("input", { type: "datetime-local", step: 1, input: () => {
    chosen_ms = new Date(time.value).getTime();
    draw();
  } });
  const pick = (at_ms) => {
    chosen_ms = Math.floor(at_ms / 1000) * 1000;
    time.value = localTime(at_ms).slice(0, 19);
    draw();
  };
  const draw = () => {
    const stretches = stretchesOf(backups);
    update(tiles, ...tilesOf(backups));
    update(timeline, timelineOf(backups, stretches, period_ms, pick));
    update(restore, ...restoreOf(backups, stretches, chosen_ms));
    update(lists, ...listsOf(backups, stretches));
  };
  const picker = choice("Period", periods, period_ms, (chosen) => {
    period_ms = chosen;
    draw();
  });
  const content = make("div", { class: "stack", hidden: true }, tiles, card(heading("Timeline", picker), timeline),
    card("Restore", field("Point in time (or click on the timeline)", time), restore), lists);
  main.replaceChildren(problem, content);
  const tick = refresher(problem, async () => {
    backups = await read("backups");
    content.hidden = !backups.configured;
    if (!backups.configured) return [notConfigured()];
    draw();
    if (backups.unavailable) return [complaint("The backup repository is unavailable. The timeline shows what it last contained.")];
    if (backups.damaged) return [complaint("The newest backup has failed its restore test. Restores that need it may fail.")];
    return backups.has_leader ? [] : [notice("warning", "This node has no leader, so the repository may have newer backups than this page shows.")];
  });
  return { tick };
}
