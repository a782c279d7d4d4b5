// The recent changes of a znode and of its children.
import { badge, button, code, empty, later, make, openDialog, remark, sessionLink, table } from "./dom.js";
import { exactMoment } from "./format.js";
import { read } from "./api.js";
import { bytesOf, dataView, textOf } from "./data.js";
import { diffView } from "./diff.js";

const textIn = (change) => (change?.value === undefined ? null : textOf(bytesOf(change.value)));
const colors = { created: "good", deleted: "critical", changed: "info", "ACL changed": "warning" };

// `before` is null if the previous version is not known as text. `revert` takes the bytes of this version, and whether they are null.
function showVersion(change, before, revert) {
  const text = textIn(change);
  const bytes = bytesOf(change.value);
  const use = () => {
    dialog.close();
    revert(bytes, change.is_null);
  };
  // A diff cannot show whether data is null or empty.
  const dialog = openDialog(`Version ${change.version} of ${change.path}`, { class: "large" },
    remark(`Written at ${exactMoment(change.at_ms)}.`, Boolean(text) && before === null && " The previous version is not available as text."),
    text && before !== null ? diffView(before, text) : later(async () => [await dataView(bytes, change.is_null)]),
    make("div", { class: "actions" }, button("Close", () => dialog.close(), { class: "primary" }), revert && button("Revert to this version", use)));
}

// The transaction log does not have the id of a local session.
const authorOf = ({ session, node }) => (session ? sessionLink(session) : node ? `a local session of node ${node}` : "the ensemble");

export function changeTable(path, changes, revert) {
  const versions = changes.filter((change) => change.path === path && (change.what === "created" || change.what === "changed"));
  const rows = changes.map((change) => {
    const before = () => (change.what === "created" ? "" : textIn(versions[versions.indexOf(change) + 1]));
    const subject = change.path !== path ? code(change.path.slice(path.length).replace(/^\//, "")) : versions.includes(change) && `version ${change.version}`;
    return [exactMoment(change.at_ms), make("span", {}, badge(change.what, colors[change.what]), " ", subject), authorOf(change), code(change.zxid),
      change.value !== undefined && button(textIn(change) ? "Diff" : "View", () => showVersion(change, before(), revert), { class: "small" })];
  });
  return table(["Time", "Change", "Session", "Zxid", "#"], rows, { class: "wide", id: "history" });
}

export async function historyOf(path, revert) {
  const { changes, since } = await read("changes", { path });
  return [changes.length ? changeTable(path, changes, revert) : empty("No recent changes."),
    remark("The last 50 changes of the znode and its list of children", since !== "0x0" && ` after ${since}`, ". ", code("troupe log"), " shows older ones.")];
}
