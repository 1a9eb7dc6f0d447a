// A client session on the server. Its bytes travel in the HTTP requests of admin/console_http.h.

import { decode, encode } from "./resp.js";
import { fromArray, toArray } from "./text.js";

/** @typedef {import("./resp.js").Command} Command */
/** @typedef {{user: string, password: string}} Login */

const BODY_MAX = 32 * 1024;
const REPLY_MAX = 8e6;
const PAUSE_MAX_MS = 2000;
const REQUEST_MAX_MS = 30000;

export class ReplyTooLarge extends Error {}

/** @param {string} action @param {string} token */
async function post(action, token, bytes = "") {
    const timeout = new AbortController();
    const timer = setTimeout(() => timeout.abort(), REQUEST_MAX_MS);
    const response = await fetch(`session/${action}`, {
        method: "POST",
        headers: { "Console-Token": token },
        body: toArray(bytes),
        keepalive: action === "close",
        signal: timeout.signal,
    }).catch(() => Promise.reject(new Error("the server does not respond")));
    const answer = fromArray(new Uint8Array(await response.arrayBuffer()));
    clearTimeout(timer);
    if (!response.ok) throw new Error(answer.trim());
    return answer;
}

/** One connection to the server. It cannot be reopened after it has been closed. */
class Connection {
    /**
     * The reason why the connection was closed, or null while it is open.
     * @type {Error | null}
     */
    end = null;
    #token;
    #onMessage;
    #outgoing = "";
    #incoming = "";
    /** @type {((reply: any) => void)[]} */
    #waiting = [];
    #wake = () => {};
    #leave = () => this.close(new Error("the page was left"));

    /**
     * @param {string} token
     * @param {(reply: any) => void} onMessage receives the replies that no request waits for, and the reason for a close
     */
    constructor(token, onMessage) {
        this.#token = token;
        this.#onMessage = onMessage;
        addEventListener("pagehide", this.#leave);
        this.#exchange().catch((error) => this.close(error));
    }

    /** @param {Command} command */
    send(command) {
        this.#outgoing += encode(command);
        this.#wake();
    }

    /** @param {Command} command */
    async request(command) {
        if (this.end) throw this.end;
        this.send(command);
        const reply = await new Promise((resolve) => this.#waiting.push(resolve));
        if (reply instanceof Error) throw reply;
        return reply;
    }

    /** @param {Error} reason */
    close(reason) {
        if (this.end) return;
        this.end = reason;
        removeEventListener("pagehide", this.#leave);
        post("close", this.#token).catch(() => {}); // If this fails, the server closes the session when it is idle.
        for (const callback of [...this.#waiting, this.#onMessage]) callback(reason);
    }

    /** Polls the server, which responds at once. The longer the connection has been quiet, the longer the pauses. */
    async #exchange() {
        let activeAt = performance.now();
        while (!this.end) {
            const sent = this.#outgoing.slice(0, BODY_MAX);
            this.#outgoing = this.#outgoing.slice(BODY_MAX);
            const received = await post("exchange", this.#token, sent);
            const wasAwaited = this.#waiting.length > 0;
            if (sent || received) activeAt = performance.now();
            if (received && !this.end) this.#receive(received);
            if (sent || this.#outgoing || received.length === BODY_MAX) continue;
            const isDone = wasAwaited && this.#waiting.length === 0;
            await this.#pause(isDone ? PAUSE_MAX_MS : 10 + (performance.now() - activeAt) / 2);
        }
    }

    /** @param {number} ms @returns {Promise<void>} */
    #pause(ms) {
        return new Promise((resolve) => {
            this.#wake = resolve;
            setTimeout(resolve, Math.min(ms, PAUSE_MAX_MS));
        });
    }

    /** @param {string} bytes */
    #receive(bytes) {
        this.#incoming += bytes;
        for (let reply; (reply = decode(this.#incoming)); ) {
            this.#incoming = this.#incoming.slice(reply[1]);
            (this.#waiting.shift() ?? this.#onMessage)(reply[0]);
        }
        if (this.#incoming.length > REPLY_MAX) throw new ReplyTooLarge("the reply is too large for the console");
    }
}

/** A session connects and logs in on first use, and again after a disconnect. It never sends a command twice. */
export class Session {
    /**
     * Receives the replies to send(), and an Error when the connection is closed.
     * @type {(reply: any) => void}
     */
    onMessage = () => {};
    #login;
    #allowsStaleReads;
    /** @type {Promise<Connection> | null} */
    #connection = null;

    /** @param {Login} login @param {boolean} allowsStaleReads lets a Raft follower reply from its own data */
    constructor(login, database = 0, allowsStaleReads = false) {
        this.#login = login;
        this.#allowsStaleReads = allowsStaleReads;
        this.database = database;
    }

    /** A wrong password is not tried again, because the server limits failed logins. */
    connect() {
        return (this.#connection ??= this.#open().catch((error) => {
            if (!error.message.startsWith("WRONGPASS")) this.#connection = null;
            throw error;
        }));
    }

    /** @param {Command} command */
    async request(...command) {
        return (await this.connect()).request(command);
    }

    /** @param {Command} command */
    async send(command) {
        (await this.connect()).send(command);
    }

    close() {
        this.#connection?.then((connection) => connection.close(new Error("stopped")), () => {});
    }

    async #open() {
        /** @type {(reply: any) => void} */
        let onMessage = () => {};
        const connection = new Connection(await post("open", ""), (reply) => onMessage(reply));
        try {
            const { user, password } = this.#login;
            const hello = await connection.request(["HELLO", 2, "AUTH", user, password, "SETNAME", "console"]);
            // A user who may not run READONLY can still read from the leader.
            if (this.#allowsStaleReads && hello.includes("cluster")) await connection.request(["READONLY"]).catch(() => {});
            if (this.database !== 0) await connection.request(["SELECT", this.database]);
        } catch (error) {
            connection.close(/** @type {Error} */ (error));
            throw error;
        }
        onMessage = (reply) => {
            if (connection.end) this.#connection = null;
            this.onMessage(reply);
        };
        return connection;
    }
}

/**
 * Returns a function that gives a panel its session. The function replaces the session when the database changes.
 * @param {Login} login @returns {(database: number) => Session}
 */
export function sessionFor(login) {
    let current = new Session(login, 0, true);
    return (database) => {
        if (database !== current.database) {
            current.close();
            current = new Session(login, database, true);
        }
        return current;
    };
}
