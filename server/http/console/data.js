// A znode's bytes as JSON, text or hex, unpacked where they are packed.
import { choice, empty, make, remark } from "./dom.js";
import { size } from "./format.js";
import { formatOf, highlight } from "./syntax.js";

const hex_bytes = 64 * 1024; // shown at once
const most_unpacked = 2 * 1024 * 1024; // a megabyte may unpack to a thousand
const deepest = 40; // of JSON that is indented

export const bytesOf = (base64) => Uint8Array.from(atob(base64), (c) => c.charCodeAt(0));

function packingOf([first, second]) {
  if (first === 0x1f && second === 0x8b) return { name: "gzip", format: "gzip" };
  if (first === 0x78 && (first * 256 + second) % 31 === 0) return { name: "zlib", format: "deflate" };
  return null;
}

// In small pieces, since a browser unpacks each piece whole.
function streamOf(bytes) {
  const piece = 1024;
  let at = 0;
  return new ReadableStream({ pull: (to) => (at < bytes.length ? to.enqueue(bytes.subarray(at, (at += piece))) : to.close()) });
}

async function unpacked(bytes) {
  const packing = packingOf(bytes);
  if (!packing) return null;
  const plain = new Uint8Array(most_unpacked);
  let length = 0;
  try {
    const reader = streamOf(bytes).pipeThrough(new DecompressionStream(packing.format)).getReader();
    for (let next = await reader.read(); !next.done; next = await reader.read()) {
      plain.set(next.value.subarray(0, most_unpacked - length), length);
      length += next.value.length;
      if (length <= most_unpacked) continue;
      reader.cancel();
      return { bytes: plain, cut: true, remark: `Unpacked from ${packing.name}: the first ${size(most_unpacked)} of more.` };
    }
  } catch {
    return null; // it only looked packed
  }
  return { bytes: plain.subarray(0, length), remark: `Unpacked from ${packing.name}: ${size(length)}.` };
}

// Null: they are no text. `cut`: they may end in the middle of a letter.
export function textOf(bytes, cut = false) {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes, { stream: cut });
    return /[\0-\x08\x0e-\x1f]/.test(text) ? null : text;
  } catch {
    return null;
  }
}

// Null: it is no object or list of JSON. Only white space changes: as values, long numbers would be rounded and keys reordered.
export function indented(text) {
  try {
    if (!(JSON.parse(text) instanceof Object)) return null;
  } catch {
    return null;
  }
  let depth = 0;
  let out = "";
  const line = () => "\n" + "  ".repeat(depth);
  for (const [token] of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g)) {
    if (token === "}" || token === "]") {
      depth--;
      out += line();
    }
    out += token === ":" ? ": " : token;
    if (token === "{" || token === "[") depth++;
    if (token === "{" || token === "[" || token === ",") out += line();
    if (depth > deepest || out.length > 2 * most_unpacked) return null;
  }
  return out;
}

function hexOf(bytes) {
  const lines = [];
  for (let at = 0; at < Math.min(bytes.length, hex_bytes); at += 16) {
    const row = [...bytes.subarray(at, at + 16)];
    const hex = row.map((b) => b.toString(16).padStart(2, "0")).join(" ").padEnd(47);
    lines.push(`${at.toString(16).padStart(8, "0")}  ${hex}  ${row.map((b) => (b > 31 && b < 127 ? String.fromCharCode(b) : ".")).join("")}`);
  }
  if (bytes.length > hex_bytes) lines.push(`… ${bytes.length - hex_bytes} bytes more`);
  return lines.join("\n");
}

export async function dataView(bytes, isNull = false) {
  if (!bytes.length) return empty(isNull ? "The znode has no data: it is null." : "The znode has no data: it is empty.");
  const plain = await unpacked(bytes);
  const text = textOf(plain?.bytes ?? bytes, plain?.cut);
  const json = text && indented(text);
  const views = [];
  if (json) views.push(["JSON", () => json]);
  if (text !== null) views.push(["Text", () => text]);
  views.push(["Hex", () => hexOf(plain?.bytes ?? bytes)]);
  if (plain) views.push(["Hex as stored", () => hexOf(bytes)]);
  const shown = make("pre", { class: "data cm-s-default", tabindex: "0" });
  const choose = (name) => {
    const content = new Map(views).get(name)();
    const isHex = name.startsWith("Hex");
    highlight(shown, content, isHex ? "Text" : formatOf(content));
    shown.classList.toggle("hex", isHex);
  };
  const [[first]] = views;
  choose(first);
  return make("div", { class: "data-view" }, choice("Show the data as", views.map(([name]) => [name, name]), first, choose), shown, plain && remark(plain.remark));
}
