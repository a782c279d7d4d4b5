// The node's recent events, as in `troupe why`: its own, slow requests, or those of one session.
import { button, card, choice, code, command, empty, heading, later, make, remark, sessionLink } from "./dom.js";
import { exactMoment } from "./format.js";
import { consoleOf, latest, read, refreshLatest, why } from "./api.js";
import { connectionTable, pathsOf, whyNotListed } from "./connections.js";

async function eventList(question, nothing) {
  const { node, events } = await why(question);
  const items = events.reverse().map((e) => {
    const whose = e.kind === "node" ? [`Node ${node} `] : question.session ? [] : [sessionLink(e.session), " "];
    return make("li", {}, make("time", {}, exactMoment(e.at_ms)), make("span", {}, ...whose, e.text));
  });
  return [items.length ? make("ul", { class: "events" }, ...items) : empty(nothing),
    remark(`These are the events of node ${node} in the last 15 minutes, newest first. Only the leader records that a session expired, and ` +
      "only a client's own node records its connection. ", code("troupe why"), " can merge the events of all nodes.")];
}

async function presence(session) {
  const [{ connections }, { owners, ...reasons }] = await Promise.all([read("connections"), read("ephemerals", { session })]);
  const own = connections.filter((c) => c.session_id === session);
  return [own.length ? connectionTable(own) : remark("The session is not connected to this node."), make("h3", {}, "Ephemeral znodes"),
    owners.length ? pathsOf(owners[0]) : remark(whyNotListed(reasons) || "None.")];
}

// Only the node that has opened a session for its HTTP port knows for whom.
async function userOf(session) {
  const { address, user, certificate, hidden } = await read("session", { session });
  if (!address) return [];
  const who = [user && `the user ${user}`, certificate && `the certificate ${certificate}`].filter(Boolean).join(" with ") || "an anonymous caller";
  const whose = hidden ? `a caller at ${address} who had signed in. Only that caller and a superuser see the name.` : `${who} at ${address}.`;
  return [make("p", { id: "session-user" }, "The console or the HTTP API opened this session for " + whose)];
}

// A session's id begins with the id of the node that has opened it. Its client may have moved to any other node since.
async function otherNodes(session) {
  if (!latest.status) await refreshLatest();
  const { node: own, nodes } = latest.status;
  const opener = nodes.find(({ id }) => id === Number(BigInt(session) >> 56n));
  const links = nodes.filter(consoleOf).map((node) => make("a", { href: consoleOf(node) + "#/events/" + session }, `This session at node ${node.id}`));
  const isOutOfReach = opener && opener.id !== own && !consoleOf(opener);
  return [opener && remark(`Node ${opener.id} opened this session.`, isOutOfReach && " On its machine, this command prints the session's events there:"),
    isOutOfReach && command("troupe why " + session), links.length > 0 && make("p", { class: "actions" }, ...links)];
}

// In hexadecimal, as the node writes it. The node itself refuses what is not a number.
function normalized(session) {
  try {
    return "0x" + BigInt.asUintN(64, BigInt(session)).toString(16);
  } catch {
    return session;
  }
}

export function showEvents(main, what) {
  const session = what && what !== "slow" ? normalized(what) : "";
  const go = (rest) => {
    if (rest === what) showEvents(main, what);
    else location.hash = "#/events/" + rest;
  };
  const input = make("input", { type: "search", id: "session", value: session, placeholder: "Session id: 0x1000a2b3c4d0001", "aria-label": "Session id",
    size: 30, spellcheck: "false" });
  const submit = (event) => {
    event.preventDefault();
    go(input.value.trim());
  };
  const [title, question, nothing] = session ? [`Session ${session}`, { session }, "This node has no events of the session."]
    : what ? ["Slow requests", { slow: "" }, "No request was slow."] : ["Recent events", { lately: "" }, "No events."];
  main.replaceChildren(
    make("div", { class: "actions" }, choice("Kind of events", [["", "Recent"], ["slow", "Slow requests"]], what, go),
      make("form", { class: "actions", submit }, input, make("button", {}, "Look up"))),
    card(heading(title, button("Refresh", () => go(what), { class: "small" })),
      ...(/^0x[0-9a-f]+$/.test(session) ? [later(() => userOf(session)), later(() => otherNodes(session))] : []),
      later(() => eventList(question, nothing))),
    session ? card("Connection", later(() => presence(session))) : "");
}
