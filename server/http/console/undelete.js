// How to bring back a deleted znode, or what was deleted below one that exists.
import { code, command, empty, make, remark } from "./dom.js";
import { parentOf, shellWord } from "./format.js";
import { latest, read } from "./api.js";
import { configOption } from "./backups.js";
import { changeTable } from "./history.js";

const isMissing = (path) => read("znode", { path }).then(() => false, (error) => error.status === 404);

// The creations and deletions of the path. `problem` says why they are not known.
async function existenceOf(path) {
  const answer = await read("changes", { path, existence: true }).catch((error) => ({ changes: [], problem: error.message }));
  return { ...answer, path, wasDeleted: answer.changes.some(({ what }) => what === "deleted") };
}

// A missing znode may have gone with an ancestor, which is either missing too or has been created again.
async function causeOfLoss(path) {
  let top = path;
  while (parentOf(top) !== "/" && await isMissing(parentOf(top))) top = parentOf(top);
  const own = await existenceOf(top);
  let found = own;
  while (!found.wasDeleted && found.parent_is_newer && parentOf(found.path) !== "/") found = await existenceOf(parentOf(found.path));
  return found.wasDeleted ? { ...found, exists: found !== own } : own;
}

function commandOf(path, node) {
  // With --server, the command would use neither the node's peer-secret nor its TLS files.
  const undelete = `troupe undelete ${shellWord(path)} ${configOption(node)}`;
  return [remark("If ", code(path), ` was deleted, this command on the machine of node ${node.id} restores what the deleting session has deleted. `,
    "If only znodes below it were deleted, or if it is not clear where the deletion began, the command changes nothing and prints the choices."),
  command(undelete),
  remark("Run it as a user who can read the node's files, for example with sudo. The node's ", code("peer-secret"),
    " makes the command a superuser. If the node has none, add a login that the ACLs allow."),
  remark("If several sessions have deleted parts of the subtree, name a time before the first of them:"), command(undelete + " --at=TIME")];
}

function deletionsOf({ path, changes, since, problem }) {
  if (problem) return [remark(`The deletions of ${path} cannot be shown: ${problem}`)];
  return [changes.length ? changeTable(path, changes) : empty("This node's recent transactions have no creation or deletion of it under its present parent."),
    remark("These are the last 50", since !== "0x0" && ` after ${since}`, ". ", code("troupe log"), " shows older ones, and deletions further down.")];
}

async function helpFor(found) {
  const [{ configured }, { node }] = await Promise.all([read("backups"), latest.overview ?? read("overview")]);
  const help = configured ? commandOf(found.path, node)
    : [remark(code("troupe undelete"), " restores deleted znodes from the backups, but this ensemble has none configured.")];
  return [found.exists && found.wasDeleted && remark(code(found.path), " was deleted, and has been created again. That has not brought back the znodes below it."),
    ...help, make("h3", {}, "Creations and deletions of " + found.path), ...deletionsOf(found)];
}

// The console cannot tell whether znodes are missing below one that exists, so every znode offers the command.
export const undeleteBelow = async (path) => helpFor({ ...await existenceOf(path), exists: true });
export const undeleteMissing = async (path) => [make("h3", {}, "Undelete"), ...await helpFor(await causeOfLoss(path))];
