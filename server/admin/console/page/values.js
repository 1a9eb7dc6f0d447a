// Shows a value one page at a time, with a view for each type.

import { element, pager, stored, table } from "./dom.js";
import { pairs } from "./resp.js";
import { ReplyTooLarge } from "./session.js";
import { boundary, hexDump, printable, size, toText } from "./text.js";

/** @typedef {import("./session.js").Session} Session */
/** @typedef {(session: Session, key: string, count: number, start: any) => Promise<import("./dom.js").Page>} View */

/** The most rows on a page. Views that read by range fetch one more row, to know whether another page follows. */
export const PAGE_ROWS = 50;
const PAGE_BYTES = 4096;
/** A page of large elements has fewer rows, so that its reply has about this size. */
const REPLY_BYTES = 1e6;
/** A JSON document is fetched as a whole, so a larger one is not shown. */
const DOCUMENT_BYTES = 4e6;

/** @type {View} */
async function string(session, key, _count, start = 0) {
    const bytes = await session.request("GETRANGE", key, start, start + PAGE_BYTES + 3);
    const whole = bytes.slice(0, boundary(bytes, PAGE_BYTES));
    const isText = !whole.includes("\0") && toText(whole) !== null;
    const page = isText ? whole : bytes.slice(0, PAGE_BYTES);
    const content = isText ? element("pre", printable(page, page.length)) : element("pre.dump", hexDump(page, start));
    return [content, page.length < bytes.length ? start + page.length : null];
}

/** @type {View} */
async function hash(session, key, count, cursor = "0") {
    const [next, flat] = await session.request("HSCAN", key, cursor, "COUNT", count);
    return [table(["Field", "Value"], pairs(flat.map(stored))), next === "0" ? null : next];
}

/** @type {View} */
async function set(session, key, count, cursor = "0") {
    const [next, members] = await session.request("SSCAN", key, cursor, "COUNT", count);
    return [table(["Member"], Array.from(members, (member) => [stored(member)])), next === "0" ? null : next];
}

/**
 * @param {string[]} heads @param {string[][]} rows @param {number} start @param {number} count
 * @returns {import("./dom.js").Page}
 */
function numbered(heads, rows, start, count) {
    const page = rows.slice(0, count).map((row, index) => [String(start + index), ...row.map(stored)]);
    return [table(heads, page), rows.length > count ? start + count : null];
}

/** @type {View} */
async function zset(session, key, count, start = 0) {
    const flat = await session.request("ZRANGE", key, start, start + count, "WITHSCORES");
    return numbered(["Rank", "Member", "Score"], pairs(flat), start, count);
}

/** @type {View} */
async function list(session, key, count, start = 0) {
    const items = await session.request("LRANGE", key, start, start + count);
    return numbered(["Index", "Element"], Array.from(items, (item) => [item]), start, count);
}

/** @type {View} */
async function stream(session, key, count, start = "+") {
    /** @type {[string, string[]][]} */
    const entries = await session.request("XREVRANGE", key, start, "-", "COUNT", count + 1);
    const rows = entries.slice(0, count).map(([id, flat]) =>
        [id, element("pre", pairs(flat).map(([name, value]) => `${printable(name)}: ${printable(value)}`).join("\n"))]);
    return [table(["ID, newest first", "Fields"], rows), entries[count]?.[0] ?? null];
}

/**
 * Indents compact JSON until the text is longer than a page. Indenting all of it could multiply its size by 100.
 * @param {{text: string, compact: string, depth: number}} rest the indented text, and the JSON that follows it
 */
function indentPage({ text, compact, depth }) {
    const newline = () => "\n" + "  ".repeat(depth);
    while (compact && text.length <= PAGE_BYTES) {
        const [token] = compact.match(/^(?:"[^"\\]*(?:\\.[^"\\]*)*"|\[\]|\{\}|.)/) ?? [compact];
        const [opens, closes] = [token === "[" || token === "{", token === "]" || token === "}"];
        depth += Number(opens) - Number(closes);
        if (closes) text += newline();
        text += token === ":" ? ": " : token;
        if (opens || token === ",") text += newline();
        compact = compact.slice(token.length);
    }
    return { text, compact, depth };
}

/**
 * A page starts with the rest of the document, so only the first page asks the server.
 * @type {View}
 */
async function json(session, key, _count, rest) {
    if (rest === undefined) {
        const bytes = await session.request("JSON.DEBUG", "MEMORY", key);
        if (bytes > DOCUMENT_BYTES) {
            const advice = `This document takes ${size(bytes)}. Use JSON.GET with a path to see a part of it.`;
            return [element("p.quiet", advice), null];
        }
        rest = { text: "", compact: await session.request("JSON.GET", key) ?? "", depth: 0 };
    }
    const { text, compact, depth } = indentPage(rest);
    const lineEnd = text.length > PAGE_BYTES ? text.lastIndexOf("\n", PAGE_BYTES) + 1 : text.length;
    const end = lineEnd || boundary(text, PAGE_BYTES);
    const next = end < text.length || compact ? { text: text.slice(end), compact, depth } : null;
    return [element("pre", printable(text.slice(0, end), end)), next];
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
    const [length, bytes] = measure === undefined ? [] : await Promise.all(
        [session.request(measure, key), session.request("MEMORY", "USAGE", key)].map((reply) => reply.catch(() => null)));
    const about = measure === undefined ? "JSON document" : length === null ? type : `${type} of length ${length}`;
    const count = length && bytes ? Math.min(PAGE_ROWS, Math.ceil(REPLY_BYTES * Number(length) / Number(bytes))) : PAGE_ROWS;
    /**
     * The elements of a page may be much larger than the average. In that case the page is loaded again with fewer rows.
     * @param {any} start @returns {Promise<import("./dom.js").Page>}
     */
    const load = (start, rows = count) => view(session, key, rows, start).catch((error) =>
        (error instanceof ReplyTooLarge && measure && rows > 1 ? load(start, Math.ceil(rows / 10)) : Promise.reject(error)));
    return element("div", element("p.quiet", about), pager(load));
}
