// The command line. It has its own session and prints every reply that arrives, so commands may block or subscribe.

import { byId, element, field, onSubmit } from "./dom.js";
import { ErrorReply } from "./resp.js";
import { Session } from "./session.js";
import { printable, splitWords } from "./text.js";

const ENTRIES_MAX = 500;
const ITEMS_MAX = 1000;
const STRING_MAX = 64 * 1024;
/** Matches the beginning of a line if the rest of the line may contain a password. */
const BEFORE_SECRET = /^(auth|(hello|migrate)\s.*?\bauth2?|acl\s+setuser|config\s+set\s.*?(pass|auth|secret))\s/i;

/**
 * Asks before a command that deletes every key of a database. Returns true if the command may be sent.
 * @param {string} command
 */
function isConfirmed(command) {
    const name = command.toUpperCase();
    if (name !== "FLUSHALL" && name !== "FLUSHDB") return true;
    const databases = name === "FLUSHALL" ? "all databases" : "the selected database";
    return confirm(`${name} deletes every key in ${databases} of ${byId("server-name").textContent}. Run it?`);
}

/** @param {any} reply @returns {string} */
function formatReply(reply) {
    if (reply === null) return "(nil)";
    if (reply instanceof ErrorReply) return `(error) ${reply.message}`;
    if (reply instanceof Error) return `Disconnected: ${reply.message}. The next command begins a new session, in database 0.`;
    if (typeof reply === "bigint") return `(integer) ${reply}`;
    if (!Array.isArray(reply)) return printable(reply, STRING_MAX) || '""';
    const lines = reply.slice(0, ITEMS_MAX).map((item, index) => {
        const number = `${index + 1}) `;
        return number + formatReply(item).replaceAll("\n", `\n${" ".repeat(number.length)}`);
    });
    if (reply.length > ITEMS_MAX) lines.push(`… and ${reply.length - ITEMS_MAX} more`);
    return lines.join("\n") || "(empty array)";
}

let scrolling = 0;

/** Scrolls at most once per frame, however many messages arrive. */
function scrollToEnd() {
    cancelAnimationFrame(scrolling);
    scrolling = requestAnimationFrame(() => byId("output").scrollTo(0, byId("output").scrollHeight));
}

/** @param {string} kind @param {string} text */
function print(kind, text) {
    const output = byId("output");
    output.append(element(kind, text));
    if (output.childElementCount > ENTRIES_MAX) output.firstElementChild?.remove();
    scrollToEnd();
}

/**
 * Sets up the panel. Returns the function to call when the panel is shown.
 * @param {import("./session.js").Login} login
 */
export function startLine(login) {
    const [session, input, history] = [new Session(login), field("command"), [""]];
    let recalled = 0;
    async function run() {
        const line = input.value.trim();
        if (!line) return;
        const words = splitWords(line);
        if (!isConfirmed(words[0])) return;
        const visiblePart = BEFORE_SECRET.exec(line.replace(/["']/g, ""))?.[0];
        if (!visiblePart) history.splice(1, 0, line);
        [input.value, recalled] = ["", 0];
        print("pre.typed", `> ${visiblePart ? `${visiblePart}…` : line}`);
        await session.send(words);
    }
    session.onMessage = (reply) => print(reply instanceof Error ? "pre.error" : "pre", formatReply(reply));
    onSubmit("prompt", () => run().catch((error) => print("pre.error", error.message)));
    byId("stop").onclick = () => session.close();
    input.onkeydown = (event) => {
        if (event.key === "Escape") session.close();
        const step = { ArrowUp: 1, ArrowDown: -1 }[event.key];
        if (!step || !(recalled + step in history)) return;
        event.preventDefault();
        input.value = history[(recalled += step)];
    };
    return () => {
        input.focus();
        scrollToEnd();
    };
}
