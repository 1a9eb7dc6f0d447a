// The panels for the slow log and the clients. Each consists of one table.

import { element, stored, table } from "./dom.js";
import { microseconds, printable, seconds, size } from "./text.js";

const ROWS_MAX = 200;

/** @param {import("./main.js").Requester} request */
export async function slowCommands(request) {
    /** @type {[bigint, bigint, bigint, string[], string, string][]} */
    const entries = await request("SLOWLOG", "GET", ROWS_MAX);
    const rows = entries.map(([, time, took, words, address, name]) => [
        microseconds(Number(took)), stored(words.join(" ")), new Date(1000 * Number(time)).toLocaleString(),
        printable(`${address} ${name}`),
    ]);
    return element("div", element("h2", "Slow commands"),
        table(["Took", "Command", "When", "Client"], rows, "No command took longer than slowlog-log-slower-than."));
}

/** @param {string} line @returns {Record<string, string>} */
const readClient = (line) =>
    Object.fromEntries(Array.from(line.matchAll(/([^ =]+)=([^ ]*)/g), ([, name, value]) => [name, value]));

/** @param {import("./main.js").Requester} request */
export async function clients(request) {
    const all = String(await request("CLIENT", "LIST")).trim().split("\n").map(readClient);
    const rows = all.sort((a, b) => +a.idle - +b.idle || +a.id - +b.id).slice(0, ROWS_MAX).map((client) => [
        client.id, printable(client.addr), printable(client.name), printable(client.user), client.db, client.cmd,
        seconds(+client.age), seconds(+client.idle), size(+client["tot-mem"]),
    ]);
    const title = rows.length < all.length ? `The ${rows.length} least idle of ${all.length} clients` : "Clients";
    return element("div", element("h2", title),
        table(["ID", "Address", "Name", "User", "Database", "Last command", "Age", "Idle", "Memory"], rows));
}
