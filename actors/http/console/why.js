// What this node remembers: of itself, of slow requests, of one session.
import { later, make, moment, remark, sessionLink } from "./dom.js";
import { read, why } from "./api.js";
import { connectionTable, pathsOf, whyNotListed } from "./sessions.js";

async function remembered(question, nothing) {
  const { node, events } = await why(question);
  const items = events.map((e) => {
    const whose = e.kind === "node" ? [`Node ${node} `] : question.session ? [] : [sessionLink(e.session), " "];
    return make("li", { class: e.kind === "node" && "node" }, make("span", { class: "mono" }, moment(e.at_ms)), make("span", {}, ...whose, e.text));
  });
  return [items.length ? make("ul", { class: "events" }, ...items) : make("p", {}, nothing),
    remark(`That is what node ${node} knows of the last 15 minutes. Only the leader knows that a session expired, and only a client's own ` +
      "node how its connection fared: troupe why asks all of them.")];
}

async function presence(session) {
  const [{ connections }, { owners, ...reasons }] = await Promise.all([read("connections"), read("ephemerals", { session })]);
  const own = connections.filter((c) => c.session_id === session);
  return [own.length ? connectionTable(own) : remark("It is not connected to this node."), make("h3", {}, "Its ephemeral znodes"),
    owners.length ? pathsOf(owners[0]) : remark(whyNotListed(reasons) || "None.")];
}

// As the node writes it, also where it was given in decimal. What is no number is left for the node to refuse.
function plain(session) {
  try {
    return "0x" + BigInt.asUintN(64, BigInt(session)).toString(16);
  } catch {
    return session;
  }
}

export function showWhy(main, what) {
  const session = what && what !== "slow" ? plain(what) : "";
  const field = make("input", { id: "session", value: session, placeholder: "0x1000a2b3c4d0001", size: 20, spellcheck: "false" });
  const submit = (event) => {
    event.preventDefault();
    const next = "#/why/" + field.value.trim();
    if (location.hash === next) showWhy(main, what);
    else location.hash = next;
  };
  const form = make("form", { class: "actions", submit }, make("label", { for: "session" }, "Session"), field, make("button", {}, "Why?"),
    make("a", { href: "#/why" }, "Lately"), make("a", { href: "#/why/slow" }, "Slow requests"));
  const [title, question, nothing] = session ? ["What happened to this session", { session }, "Nothing is known of it here."]
    : what ? ["Requests that were slow", { slow: "" }, "None."] : ["What happened lately", { lately: "" }, "Nothing."];
  main.replaceChildren(make("section", { class: "sheet" }, make("h2", {}, title), form, later(() => remembered(question, nothing))),
    session ? make("section", { class: "sheet" }, make("h2", {}, "The session now"), later(() => presence(session))) : "");
}
