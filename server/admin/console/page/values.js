// Shows a value one page at a time, with a view for each type.

import { element, pager, stored, table } from "./dom.js";
import { pairs } from "./resp.js";
import { boundary, hexDump, printable, size, toText } from "./text.js";

/** @typedef {import("./session.js").Session} Session */
/** @typedef {(session: Session, key: string, start: any) => Promise<import("./dom.js").Page>} View */

/** The rows on a page. Views that read by range fetch one more row, to know whether another page follows. */
export const PAGE_ROWS = 50;
const PAGE_BYTES = 4096;
/** A JSON document is fetched as a whole, so a larger one is not shown. */
const DOCUMENT_BYTES = 4e6;

/** @type {View} */
async function string(session, key, start = 0) {
    const bytes = await session.request("GETRANGE", key, start, start + PAGE_BYTES + 3);
    const whole = bytes.slice(0, boundary(bytes, PAGE_BYTES));
    const isText = !whole.includes("\0") && toText(whole) !== null;
    const page = isText ? whole : bytes.slice(0, PAGE_BYTES);
    const content = isText ? element("pre", printable(page, page.length)) : element("pre.dump", hexDump(page, start));
    return [content, page.length < bytes.length ? start + page.length : null];
}

/** @type {View} */
async function hash(session, key, cursor = "0") {
    const [next, flat] = await session.request("HSCAN", key, cursor, "COUNT", PAGE_ROWS);
    return [table(["Field", "Value"], pairs(flat.map(stored))), next === "0" ? null : next];
}

/** @type {View} */
async function set(session, key, cursor = "0") {
    const [next, members] = await session.request("SSCAN", key, cursor, "COUNT", PAGE_ROWS);
    return [table(["Member"], Array.from(members, (member) => [stored(member)])), next === "0" ? null : next];
}

/** @param {string[]} heads @param {string[][]} rows @param {number} start @returns {import("./dom.js").Page} */
function numbered(heads, rows, start) {
    const page = rows.slice(0, PAGE_ROWS).map((row, index) => [String(start + index), ...row.map(stored)]);
    return [table(heads, page), rows.length > PAGE_ROWS ? start + PAGE_ROWS : null];
}

/** @type {View} */
async function zset(session, key, start = 0) {
    const flat = await session.request("ZRANGE", key, start, start + PAGE_ROWS, "WITHSCORES");
    return numbered(["Rank", "Member", "Score"], pairs(flat), start);
}

/** @type {View} */
async function list(session, key, start = 0) {
    const items = await session.request("LRANGE", key, start, start + PAGE_ROWS);
    return numbered(["Index", "Element"], Array.from(items, (item) => [item]), start);
}

/** @type {View} */
async function stream(session, key, start = "+") {
    /** @type {[string, string[]][]} */
    const entries = await session.request("XREVRANGE", key, start, "-", "COUNT", PAGE_ROWS + 1);
    const rows = entries.slice(0, PAGE_ROWS).map(([id, flat]) =>
        [id, element("pre", pairs(flat).map(([name, value]) => `${printable(name)}: ${printable(value)}`).join("\n"))]);
    return [table(["ID, newest first", "Fields"], rows), entries[PAGE_ROWS]?.[0] ?? null];
}

/**
 * A page is the rest of the indented text, so only the first page asks the server.
 * @type {View}
 */
async function json(session, key, rest) {
    if (rest === undefined) {
        const bytes = await session.request("JSON.DEBUG", "MEMORY", key);
        if (bytes > DOCUMENT_BYTES) {
            const advice = `This document takes ${size(bytes)}. Use JSON.GET with a path to see a part of it.`;
            return [element("p.quiet", advice), null];
        }
        rest = await session.request("JSON.GET", key, "INDENT", "  ", "NEWLINE", "\n", "SPACE", " ") ?? "";
    }
    const lineEnd = rest.length > PAGE_BYTES ? rest.lastIndexOf("\n", PAGE_BYTES) + 1 : rest.length;
    const end = lineEnd || boundary(rest, PAGE_BYTES);
    return [element("pre", printable(rest.slice(0, end), end)), rest.slice(end) || null];
}

/**
 * Maps the reply of TYPE to the view and to the command that returns the length, if the type has one.
 * @type {Record<string, [View, string?]>}
 */
const TYPES = {
    string: [string, "STRLEN"],
    hash: [hash, "HLEN"],
    set: [set, "SCARD"],
    zset: [zset, "ZCARD"],
    list: [list, "LLEN"],
    stream: [stream, "XLEN"],
    "ReJSON-RL": [json],
};

/** @param {Session} session @param {string} key */
export async function viewOf(session, key) {
    const type = await session.request("TYPE", key);
    if (type === "none") return element("p.quiet", "This key no longer exists.");
    const [view, measure] = TYPES[type];
    const about = measure === undefined ? "JSON document"
        : await session.request(measure, key).then((length) => `${type} of length ${length}`, () => type);
    return element("div", element("p.quiet", about), pager((start) => view(session, key, start)));
}
