// The overview panel. It samples INFO and LATENCY HISTOGRAM, and charts the differences between the samples.

import { Chart } from "./chart.js";
import { byId, definitions, element, notice, table } from "./dom.js";
import { pairs } from "./resp.js";
import { count, microseconds, percent, seconds, size } from "./text.js";

/** @typedef {Record<string, string>} Info */
/**
 * Maps the upper bound of each bucket, in microseconds, to the number of calls in the bucket.
 * @typedef {Map<number, number>} Histogram
 */

/** These commands are left out of the latency chart. Otherwise an idle server would show the console's own latency. */
const OWN_COMMANDS = ["info", "latency|histogram", "slowlog|get", "client|list", "hello"];

/** @param {string} text @returns {Info} */
const readInfo = (text) => Object.fromEntries(text.split("\r\n").map((line) => line.split(/:(.*)/)));

/**
 * Adds up the histograms of all commands.
 * @param {any[]} reply @returns {Histogram}
 */
function readHistogram(reply) {
    const histogram = new Map();
    for (const [, about] of pairs(reply).filter(([name]) => !OWN_COMMANDS.includes(name))) {
        let below = 0;
        for (const [bound, calls] of pairs(new Map(pairs(about)).get("histogram_usec").map(Number))) {
            histogram.set(bound, (histogram.get(bound) ?? 0) + calls - below);
            below = calls;
        }
    }
    return histogram;
}

/** @param {Histogram} now @param {Histogram} before */
function latency(now, before) {
    let total = 0;
    const steps = [...now].sort(([a], [b]) => a - b)
        .map(([bound, calls]) => [bound, (total += Math.max(0, calls - (before.get(bound) ?? 0)))]);
    /** @param {number} share */
    const at = (share) => steps.find(([, calls]) => calls > 0 && calls >= share * total)?.[0] ?? NaN;
    return { p50: at(0.5), p99: at(0.99), "p99.9": at(0.999) };
}

/**
 * Returns the growth of a counter per second, or NaN if the counter was reset.
 * @param {Info} now @param {Info} before @param {string} name
 */
function rate(now, before, name) {
    const growth = +now[name] - +before[name];
    return growth < 0 ? NaN : 1e6 * growth / (+now.server_time_usec - +before.server_time_usec);
}

/** @param {Info} now @param {Info} before */
const operations = (now, before) =>
    ({ commands: rate(now, before, "total_commands_processed"), errors: rate(now, before, "total_error_replies") });

/** @param {Info} now @param {Info} before */
function hitRatio(now, before) {
    const hits = rate(now, before, "keyspace_hits");
    return { "keys found": hits / (hits + rate(now, before, "keyspace_misses")) };
}

/** @param {Info} now */
function memory(now) {
    const [data, tables, log] = [+now.used_memory_dataset, +now.blitzdb_table_bytes, +now.mem_aof_buffer];
    return { data, tables, log, clients: +now.mem_clients_normal, free: Math.max(0, +now.used_memory - data - tables - log) };
}

/** @param {Info} now */
const logLag = (now) => ({ [+now.aof_enabled ? "not yet synced" : "there is no log"]: +now.blitzdb_log_unsynced_bytes });

/** @param {Info} now */
function facts(now) {
    const keys = Object.values(now).reduce((sum, value) => sum + Number(/^keys=(\d+)/.exec(value)?.[1] ?? 0), 0);
    return definitions("facts", [
        ["Keys", count(keys)],
        ["Clients", now.connected_clients],
        ["Resident memory", size(+now.used_memory_rss)],
        ["Memory limit", +now.maxmemory ? size(+now.maxmemory) : "none"],
        ["Saved by compression", +now.blitzdb_compressed_values ? size(+now.blitzdb_compression_saved_bytes) : "nothing"],
        ["Running for", seconds(+now.uptime_in_seconds)],
        ["Version", now.blitzdb_version],
    ]);
}

/** @param {Info} now */
function group(now) {
    const rows = Array.from({ length: +now.group_members }, (_, number) => {
        const member = Object.fromEntries(now[`group_member${number}`].split(",").map((pair) => pair.split("=")));
        const isSilent = +member.silent_ms > +now.group_max_lag_ms;
        return [member.address.split("@")[0], isSilent ? element("span.error", "silent") : member.role, size(+member.lag_bytes)];
    });
    return element("div", definitions("facts", [["This member", now.group_state], ["Term", now.group_term]]),
        table(["Member", "Role", "Lag"], rows, "This server does not belong to a Raft group yet."));
}

/**
 * Adds a card to the panel. Returns a function that shows a sample in the card.
 * @template Sample
 * @param {string} title @param {(now: Sample, before: Sample) => Node} draw
 * @returns {(sample: Promise<Sample>) => Promise<void>}
 */
function card(title, draw) {
    const body = element("div");
    /** @type {Sample | undefined} */
    let before;
    byId("overview-panel").append(element("article.card", element("h2", title), body));
    return (sample) => sample.then((now) => {
        body.replaceChildren(draw(now, before ?? now));
        before = now;
    }, (error) => body.replaceChildren(notice(error)));
}

/**
 * @template Sample
 * @param {(value: number) => string} format @param {(now: Sample, before: Sample) => Record<string, number>} measure
 * @returns {(now: Sample, before: Sample) => Node}
 */
function curves(format, measure) {
    const chart = new Chart(format);
    return (now, before) => chart.draw(measure(now, before));
}

/**
 * Names the server and its role in the page's header. The URL alone may name only a tunnel.
 * @param {Promise<Info>} info
 */
const showServer = (info) => info.then((now) => {
    byId("server-name").textContent = `${now.blitzdb_hostname}:${now.tcp_port}`;
    byId("role").textContent = now.group_state ?? "standalone";
}, () => {
    byId("server-name").textContent ||= location.host;
    byId("role").textContent = "";
});

/**
 * Builds the panel. Returns the function that refreshes it.
 * @param {import("./main.js").Requester} request
 */
export function startOverview(request) {
    const showOperations = card("Operations per second", curves(count, operations));
    const showLatency = card("Latency", curves(microseconds, latency));
    const ofInfo = [
        showServer,
        showOperations,
        card("Memory", curves(size, memory)),
        card("Hit ratio", curves(percent, hitRatio)),
        card("Log lag", curves(size, logLag)),
        card("Server", facts),
    ];
    /** @type {((sample: Promise<Info>) => Promise<void>) | undefined} */
    let showGroup;
    return () => {
        const info = request("INFO").then(readInfo);
        info.then((now) => {
            if (now.group_state) (showGroup ??= card("Group", group))(info);
        }, () => showGroup?.(info));
        return Promise.all([showLatency(request("LATENCY", "HISTOGRAM").then(readHistogram)), ...ofInfo.map((show) => show(info))]);
    };
}
