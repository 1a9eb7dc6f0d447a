// The panel that finds keys by pattern. It has its own session, so that a large value does not delay the charts.

import { byId, element, field, notice, onSubmit, pager, table } from "./dom.js";
import { ErrorReply } from "./resp.js";
import { sessionFor } from "./session.js";
import { printable, seconds, size, toBytes } from "./text.js";
import { PAGE_ROWS, viewOf } from "./values.js";

/** @typedef {import("./session.js").Session} Session */

const SCAN_COUNT = 1000;
const SCANS_MAX = 200; // The most SCAN calls for one page.

/** @param {string} key */
const nameOf = (key) => printable(key, 200) || "(empty name)";

/** @param {Session} session @param {string} key */
async function showValue(session, key) {
    const loading = element("p.quiet", "Loading…");
    byId("value").replaceChildren(element("h2", nameOf(key)), loading);
    loading.replaceWith(await viewOf(session, key).catch(notice));
    byId("value").focus();
}

/** @param {Session} session @param {string} key */
async function describe(session, key) {
    const name = element("button.link", nameOf(key));
    name.onclick = () => showValue(session, key);
    const cells = [
        session.request("TYPE", key),
        session.request("TTL", key).then((ttl) => (ttl < 0 ? "–" : seconds(Number(ttl)))),
        session.request("MEMORY", "USAGE", key).then((bytes) => size(Number(bytes ?? NaN))),
    ].map((cell) => cell.catch((error) => (error instanceof ErrorReply ? "refused" : Promise.reject(error))));
    return [element("pre", name), ...(await Promise.all(cells))];
}

/**
 * @param {Session} session @param {string} pattern
 * @param {{cursor: string | null, keys: string[]}} start the SCAN cursor, and the keys left over from the previous page
 * @returns {Promise<import("./dom.js").Page>}
 */
async function findPage(session, pattern, { cursor, keys } = { cursor: "0", keys: [] }) {
    for (let scans = 0; cursor !== null && keys.length < PAGE_ROWS && scans < SCANS_MAX; scans++) {
        const [next, found] = await session.request("SCAN", cursor, "MATCH", pattern, "COUNT", SCAN_COUNT);
        cursor = next === "0" ? null : next;
        keys = [...new Set([...keys, ...found])].sort();
    }
    const rows = await Promise.all(keys.slice(0, PAGE_ROWS).map((key) => describe(session, key)));
    const isLast = cursor === null && keys.length <= PAGE_ROWS;
    const ifEmpty = isLast ? "No key matches." : "No key matches so far. Press Next to continue the search.";
    return [table(["Key", "Type", "Expires in", "Size"], rows, ifEmpty), isLast ? null : { cursor, keys: keys.slice(PAGE_ROWS) }];
}

/**
 * Sets up the panel. Returns the function to call when the panel is shown.
 * @param {import("./session.js").Login} login
 */
export function startKeys(login) {
    const sessionIn = sessionFor(login);
    function find() {
        const [session, pattern] = [sessionIn(field("database").valueAsNumber), toBytes(field("pattern").value) || "*"];
        byId("found").replaceChildren(pager((start) => findPage(session, pattern, start)));
        byId("value").replaceChildren(element("p.quiet", "Choose a key to see its value."));
    }
    onSubmit("search", find);
    return () => {
        if (!byId("found").hasChildNodes()) find();
        field("pattern").focus();
    };
}
