// The building blocks of the panels. Strings become only text nodes; the content security policy forbids markup.

import { printable } from "./text.js";

/** @typedef {Node | string} Content */
/**
 * The content of a page and the start of the next page, which is null on the last page.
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

/** @param {string} id the id of a form @param {() => void} act */
export function onSubmit(id, act) {
    byId(id).onsubmit = (event) => {
        event.preventDefault();
        act();
    };
}

/**
 * Returns an element that shows bytes from the database.
 * @param {string} bytes
 */
export const stored = (bytes) => element("pre", printable(bytes));

/**
 * Returns an element that shows an error in place of the content.
 * @param {Error} error
 */
export function notice({ message }) {
    if (!message.startsWith("NOPERM")) return element("p.error", message);
    return element("div", element("p", "You do not have permission to see this."), element("p.quiet", message));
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
 * Returns an element that shows one page at a time, with buttons for the previous and the next page.
 * @param {(start: any) => Promise<Page>} load is called with undefined for the first page
 */
export function pager(load) {
    const [body, place] = [element("div", element("p.quiet", "Loading…")), element("span.quiet.wide")];
    const [back, forward] = [element("button.previous", "Previous"), element("button.next", "Next")];
    const controls = element("div.row.pager", place, back, forward);
    /** @param {any[]} starts the starts of the pages from the second page to the wanted one */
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
