// Encodes commands and decodes replies of RESP 2 and 3. A reply becomes bytes, a bigint, null, an ErrorReply or an array.
// A map becomes an array in which names and values alternate.

import { printable } from "./text.js";

/** @typedef {(string | number)[]} Command */

export class ErrorReply extends Error {}

/** @param {Command} words */
export const encode = (words) =>
    `*${words.length}\r\n${words.map((word) => `$${String(word).length}\r\n${word}\r\n`).join("")}`;

/**
 * Returns the reply that begins at offset `at` and the offset of its end, or null if the reply is incomplete.
 * @param {string} bytes
 * @returns {[any, number] | null}
 */
export function decode(bytes, at = 0) {
    const lineEnd = bytes.indexOf("\r\n", at);
    if (lineEnd < 0) return null;
    const [kind, line, next] = [bytes[at], bytes.slice(at + 1, lineEnd), lineEnd + 2];
    if (kind === "-") return [new ErrorReply(printable(line)), next];
    if (kind === ":") return [BigInt(line), next];
    if ("+,#(".includes(kind)) return [line, next];
    const length = Number(line);
    if (kind === "_" || length < 0) return [null, next];
    if ("*%~>|".includes(kind)) return decodeMany(bytes, next, "%|".includes(kind) ? 2 * length : length);
    const end = next + length;
    return end + 2 <= bytes.length ? [bytes.slice(kind === "=" ? next + "txt:".length : next, end), end + 2] : null;
}

/** @param {string} bytes @param {number} at @param {number} length @returns {[any[], number] | null} */
function decodeMany(bytes, at, length) {
    const items = [];
    while (items.length < length) {
        const item = decode(bytes, at);
        if (!item) return null;
        items.push(item[0]);
        at = item[1];
    }
    return [items, at];
}

/** @param {any[]} flat @returns {[any, any][]} */
export const pairs = (flat) => Array.from({ length: flat.length / 2 }, (_, i) => [flat[2 * i], flat[2 * i + 1]]);
