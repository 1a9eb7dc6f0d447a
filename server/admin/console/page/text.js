// Formats and parses bytes and numbers. Throughout the page, a byte string is a string with one character for each byte.

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** @param {Uint8Array} array */
export const fromArray = (array) => new TextDecoder("utf-16le").decode(new Uint16Array(array));
/** @param {string} bytes */
export const toArray = (bytes) => Uint8Array.from(bytes, (byte) => byte.charCodeAt(0));
/** @param {string} text */
export const toBytes = (text) => fromArray(new TextEncoder().encode(text));
/** @param {string} byte */
const hex = (byte) => byte.charCodeAt(0).toString(16).padStart(2, "0");
/** @param {string} bytes */
const escaped = (bytes) => bytes.replace(/[^ -~]/g, (byte) => `\\x${hex(byte)}`);

/**
 * Decodes UTF-8. Returns null if the bytes are not valid UTF-8.
 * @param {string} bytes
 */
export function toText(bytes) {
    try {
        return utf8.decode(toArray(bytes));
    } catch {
        return null;
    }
}

/**
 * Returns the offset `at`, moved forward to the next character boundary if it is inside a UTF-8 character.
 * @param {string} bytes @param {number} at
 */
export const boundary = (bytes, at) => at + bytes.slice(at, at + 3).search(/[^\x80-\xbf]|$/);

/**
 * Converts any bytes to text. Characters that are invisible or change the direction of the text are escaped.
 * @param {string} bytes
 */
export function printable(bytes, limit = 2048) {
    const head = bytes.slice(0, boundary(bytes, limit));
    const text = toText(head)?.replace(/(?![\n\t]|\r\n)[\p{Cc}\p{Cf}]/gu, (sign) => escaped(toBytes(sign)));
    return (text ?? escaped(head)) + (head.length < bytes.length ? `… (${size(bytes.length)})` : "");
}

/** @param {string} bytes @param {number} offset the offset of the first byte */
export function hexDump(bytes, offset) {
    const lines = (bytes.match(/.{1,8}/gs) ?? []).map((line, index) => [
        (offset + 8 * index).toString(16).padStart(8, "0"),
        Array.from(line, hex).join(" ").padEnd(23),
        line.replace(/[^ -~]/g, "."),
    ]);
    return lines.map((columns) => columns.join("  ")).join("\n");
}

/** @param {number} value @param {[number, string][]} units factors and their names, smallest first */
function scaled(value, ...units) {
    const [factor, unit] = units.filter(([least]) => value >= least).at(-1) ?? units[0];
    return Number.isFinite(value) ? Number((value / factor).toPrecision(3)) + unit : "–";
}

/** @param {number} value */
export const count = (value) => scaled(Math.round(value), [1, ""], [1e3, " k"], [1e6, " M"], [1e9, " G"]);
/** @param {number} bytes */
export const size = (bytes) => scaled(bytes, [1, " B"], [1e3, " kB"], [1e6, " MB"], [1e9, " GB"]);
/** @param {number} ratio */
export const percent = (ratio) => scaled(100 * ratio, [1, " %"]);
/** @param {number} value */
export const seconds = (value) => scaled(value, [1, " s"], [60, " min"], [3600, " h"], [86400, " d"]);
/** @param {number} value */
export const microseconds = (value) => scaled(value, [1, " µs"], [1e3, " ms"], [1e6, " s"]);

/** @type {Record<string, string>} */
const ESCAPES = { n: "\n", r: "\r", t: "\t", a: "\x07", b: "\b" };

/** @param {string} bytes */
const unescaped = (bytes) => bytes.replace(/\\(?:x([0-9a-fA-F]{2})|(.))/g,
    (_, digits, sign) => (digits ? String.fromCharCode(parseInt(digits, 16)) : ESCAPES[sign] ?? sign));

/**
 * Splits a command line into byte strings. A word is bare, "quoted with \x65scapes" or 'quoted literally'.
 * @param {string} line
 */
export function splitWords(line) {
    const bytes = toBytes(line.trim());
    const word = /(?:"((?:\\.|[^"\\])*)"|'((?:\\'|[^'])*)'|([^ \t"'][^ \t]*))(?:[ \t]+|$)/y;
    const words = [];
    while (word.lastIndex < bytes.length) {
        const found = word.exec(bytes);
        if (!found) throw new Error("A quote is not closed, or no space follows it.");
        words.push(found[3] ?? found[2]?.replaceAll("\\'", "'") ?? unescaped(found[1]));
    }
    return words;
}
