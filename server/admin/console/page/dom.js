// The pieces that panels are made of. Strings only ever become text nodes; the page's policy forbids anything else.

import { printable } from "./text.js";

/** @typedef {Node | string} Content */
/**
 * What a page shows, and where the next one begins; null: it is the last.
 * @typedef {[Content, any]} Page
 */

/** @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
/** @param {string} id */
export const field = (id) => /** @type {HTMLInputElement} */ (byId(id));

/** @param {string} kind a tag with its classes, as in "p.quiet" @param {Content[]} children */
export function element(kind, ...children) {
    const [tag, ...classes] = kind.split(".");
    const made = document.createElement(tag);
    made.classList.add(...classes);
    made.append(...children);
    return made;
}

/** @param {string} id of a form @param {() => void} act */
export function onSubmit(id, act) {
    byId(id).onsubmit = (event) => {
        event.preventDefault();
        act();
    };
}

/**
 * What somebody stored.
 * @param {string} bytes
 */
export const stored = (bytes) => element("pre", printable(bytes));

/**
 * Stands where something cannot be shown.
 * @param {Error} error
 */
export function notice({ message }) {
    if (!message.startsWith("NOPERM")) return element("p.error", message);
    return element("div", element("p", "Your user may not see this."), element("p.quiet", message));
}

/** @param {string[]} heads @param {Content[][]} rows */
export function table(heads, rows, ifEmpty = "Nothing here.") {
    if (rows.length === 0) return element("p.quiet", ifEmpty);
    /** @param {string} tag @param {Content[]} cells */
    const row = (tag, cells) => element("tr", ...cells.map((cell) => element(tag, cell)));
    return element("table", row("th", heads), ...rows.map((cells) => row("td", cells)));
}

/** @param {string} kind a class @param {string[][]} entries names and values */
export const definitions = (kind, entries) =>
    element(`dl.${kind}`, ...entries.map(([name, value]) => element("div", element("dt", name), element("dd", value))));

/**
 * Shows a page at a time.
 * @param {(start: any) => Promise<Page>} load gets undefined for the first
 */
export function pager(load) {
    const [body, place] = [element("div", element("p.quiet", "Loading…")), element("span.quiet.wide")];
    const [back, forward] = [element("button.previous", "Previous"), element("button.next", "Next")];
    const controls = element("div.row.pager", place, back, forward);
    /** @param {any[]} starts of the pages behind the first, up to the wanted one */
    async function showPage(starts) {
        back.onclick = forward.onclick = null;
        /** @type {Page} */
        const [content, next] = await load(starts.at(-1)).catch((error) => [notice(error), null]);
        body.replaceChildren(content);
        place.textContent = `Page ${starts.length + 1}`;
        back.onclick = () => showPage(starts.slice(0, -1));
        forward.onclick = () => showPage([...starts, next]);
        back.toggleAttribute("disabled", starts.length === 0);
        forward.toggleAttribute("disabled", next === null);
        controls.hidden = starts.length === 0 && next === null;
    }
    controls.hidden = true;
    showPage([]);
    return element("div", body, controls);
}
