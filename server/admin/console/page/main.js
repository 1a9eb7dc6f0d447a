// Logs the user in, switches between the panels and refreshes them periodically.

import { byId, field, notice, onSubmit } from "./dom.js";
import { startIndexes } from "./indexes.js";
import { startKeys } from "./keys.js";
import { startLine } from "./line.js";
import { startOverview } from "./overview.js";
import { Session } from "./session.js";
import { clients, slowCommands } from "./tables.js";
import { toBytes } from "./text.js";

/** @typedef {Session["request"]} Requester */

const REFRESH_MS = 1000;

/**
 * Returns a request function that does not repeat a denied command, which would add to the ACL LOG every second.
 * @param {Session} session @returns {Requester}
 */
function cacheDenials(session) {
    const denied = new Map();
    return async (...command) => {
        if (denied.has(command[0])) throw denied.get(command[0]);
        return session.request(...command).catch((error) => {
            if (error.message.startsWith("NOPERM")) denied.set(command[0], error);
            throw error;
        });
    };
}

/**
 * Redraws a visible panel, unless the user has selected text in it.
 * @param {string} name @param {() => Promise<Node>} draw
 */
async function refresh(name, draw) {
    const [panel, selection] = [byId(`${name}-panel`), getSelection()];
    if (panel.hidden || (selection?.type === "Range" && panel.contains(selection.anchorNode))) return;
    panel.replaceChildren(await draw().catch(notice));
}

/**
 * Shows the panel that the fragment of the URL names.
 * @param {Record<string, () => void>} panels the function to call when each panel is shown, by name
 */
function showPanel(panels) {
    const names = Object.keys(panels);
    const wanted = names.find((name) => location.hash === `#${name}`) ?? names[0];
    for (const name of names) {
        byId(`${name}-panel`).hidden = name !== wanted;
        document.querySelector(`nav [href="#${name}"]`)?.setAttribute("aria-current", String(name === wanted));
    }
    panels[wanted]();
}

/** @param {import("./session.js").Login} login @param {Requester} request */
async function run(login, request) {
    const sample = startOverview(request);
    const panels = {
        overview: () => {},
        keys: startKeys(login),
        indexes: startIndexes(login),
        slow: () => refresh("slow", () => slowCommands(request)),
        clients: () => refresh("clients", () => clients(request)),
        line: startLine(login),
    };
    addEventListener("hashchange", () => showPanel(panels));
    showPanel(panels);
    for (;;) {
        await Promise.all([sample(), panels.slow(), panels.clients()]);
        await new Promise((resolve) => setTimeout(resolve, REFRESH_MS));
    }
}

async function logIn() {
    const login = { user: toBytes(field("user").value), password: toBytes(field("password").value) };
    const session = new Session(login);
    field("password").value = "";
    await session.connect();
    byId("who").textContent = field("user").value;
    byId("login").hidden = true;
    byId("console").hidden = false;
    run(login, cacheDenials(session));
}

let isTrying = false;
onSubmit("login", () => {
    if (isTrying) return;
    isTrying = true;
    logIn().catch((error) => {
        byId("login-note").replaceChildren(notice(error));
        isTrying = false;
    });
});
byId("logout").onclick = () => location.reload(); // Reloading closes the sessions and forgets the password.
