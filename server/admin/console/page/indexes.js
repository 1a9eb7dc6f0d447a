// The panel that lists the indexes of a database and queries them. It has its own session, because a query may be slow.

import { byId, element, field, notice, onSubmit, pager, stored, table } from "./dom.js";
import { ErrorReply, pairs } from "./resp.js";
import { sessionFor } from "./session.js";
import { percent, printable, size, splitWords, toBytes } from "./text.js";
import { PAGE_ROWS } from "./values.js";

/** @typedef {import("./session.js").Session} Session */
/** @typedef {{index: string, query: string, steps: string[]}} Query */

const COLUMNS_MAX = 32;
const CELL_MAX = 200;

/** @param {any[]} flat */
const named = (flat) => new Map(pairs(flat));

/** @param {Session} session @param {string} name */
async function describe(session, name) {
    const reply = await session.request("FT.INFO", name).catch((error) => (error instanceof ErrorReply ? null : Promise.reject(error)));
    if (!reply) return { cells: [stored(name), "refused", "", "", "", ""], isBuilt: true };
    const [info, link] = [named(reply), element("button.link", printable(name))];
    link.onclick = () => openQuery(session, name);
    const fields = Array.from(info.get("attributes"), named).map((one) => `${one.get("attribute")} ${one.get("type")}`);
    const built = Number(info.get("percent_indexed"));
    const cells = [
        element("pre", link), stored(`${named(info.get("index_definition")).get("prefixes").join("* ")}*`), stored(fields.join(", ")),
        String(info.get("num_docs")), size(2 ** 20 * Number(info.get("total_index_memory_sz_mb"))), percent(built),
    ];
    return { cells, isBuilt: built === 1 };
}

/**
 * Runs a query for one page. Without GROUPBY or LOAD, each row is a key with all its fields. If the steps contain LIMIT
 * or MAX, the whole result is shown on one page.
 * @param {Session} session @param {Query} query @returns {Promise<import("./dom.js").Page>}
 */
async function resultPage(session, { index, query, steps }, offset = 0) {
    /** @param {RegExp} pattern */
    const has = (pattern) => steps.some((word, at) => pattern.test(word) && !/^(reduce|as)$/i.test(steps[at - 1]));
    const load = has(/^(groupby|load)$/i) ? [] : ["LOAD", 3, "@__key", "AS", "(key)", "LOAD", "*"];
    const limit = has(/^(limit|max)$/i) ? [] : ["LIMIT", offset, PAGE_ROWS];
    if (has(/^withcursor$/i)) throw new Error("Cursors can be used only on the command line.");
    const [total, ...found] = await session.request("FT.AGGREGATE", index, query, "DIALECT", 2, ...load, ...steps, ...limit);
    const rows = Array.from(found, named);
    const names = [...new Set(rows.flatMap((row) => [...row.keys()]))].slice(0, COLUMNS_MAX);
    const cells = rows.map((row) => names.map((name) => element("pre", printable(row.get(name) ?? "–", CELL_MAX))));
    const content = element("div", table(names.map((name) => printable(name, CELL_MAX)), cells), element("p.quiet", `${rows.length} of ${total}`));
    return [content, limit.length > 0 && offset + PAGE_ROWS < total ? offset + PAGE_ROWS : null];
}

/** @param {Session} session @param {string} index */
function openQuery(session, index) {
    async function run() {
        const query = { index, query: toBytes(field("query").value.trim()) || "*", steps: splitWords(field("steps").value) };
        return pager((offset) => resultPage(session, query, offset));
    }
    const show = async () => byId("answer").replaceChildren(await run().catch(notice));
    field("query").value = field("steps").value = "";
    byId("queried").textContent = printable(index);
    byId("querying").hidden = false;
    field("query").focus();
    onSubmit("query-form", show);
    show();
}

/**
 * Sets up the panel. Returns the function to call when the panel is shown. The list is refreshed while an index is built.
 * @param {import("./session.js").Login} login
 */
export function startIndexes(login) {
    const sessionIn = sessionFor(login);
    let [database, timer] = [0, 0];
    async function list() {
        const session = sessionIn(database);
        /** @type {string[]} */
        const names = await session.request("FT._LIST");
        const all = await Promise.all(names.sort().map((name) => describe(session, name)));
        clearTimeout(timer);
        if (all.some((one) => !one.isBuilt)) timer = setTimeout(show, 1000);
        return table(["Index", "On", "Fields", "Keys", "Memory", "Built"], all.map((one) => one.cells), "No index exists. Create one with FT.CREATE.");
    }
    const show = async () => byId("listed").replaceChildren(await list().catch(notice));
    onSubmit("listing", () => {
        if (database !== field("indexed").valueAsNumber) byId("querying").hidden = true;
        database = field("indexed").valueAsNumber;
        show();
    });
    return show;
}
