// SPDX-License-Identifier: GPL-2.0-or-later
// Stands in for Cockpit's file of this name where hvcluster-api serves the page: commands run through the remote API.
// index.html's "../base1/cockpit.js" leads here only if the page is at the server's root.
"use strict";
{
    const INPUT = 0, OUTPUT = 1, ERRORS = 2;
    const MESSAGE_BYTES = 2 ** 18;
    const CLOSED_FOR_BAD_TOKEN = 4401;
    /** A browser has six connections for requests, and the probe must not wait for one. */
    const FETCHES_MAX = 4;
    const PROBE_PAUSE_MS = 3000;
    const PROBE_LIMIT_MS = 6000;
    const LOGIN_LIMIT_MS = 60000;
    /** In sessionStorage while the browser is at the login provider: the route to come back to. */
    const ROUTE_KEY = "hvcluster-login-route";

    /** @type {Set<Process>} */
    const running = new Set();
    let fetches = 0, nextProbe = 0;

    /** @implements {CockpitProcess<any>} */
    class Process {
        heardAt = Date.now();
        /** @type {any[]} */
        chunks = [];
        errors = "";
        /** What waits until the command reads its input; null from then on. @type {Uint8Array[] | null} */
        waiting = [];
        /** @type {WebSocket | null} */
        socket = null;
        aborter = new AbortController();
        /** @type {(chunk: any) => void} */
        take = (chunk) => void this.chunks.push(chunk);
        /** @type {(failure: CockpitFailure | null) => void} */
        settle = () => {};

        /** @param {string[]} words @param {{binary?: boolean, repeatable?: boolean}} options */
        constructor(words, { binary = false, repeatable = false }) {
            this.binary = binary;
            /** @type {Promise<[CockpitFailure | null, any]>} */
            this.result = new Promise((resolve) => (this.settle = resolve)).then(async (failure) =>
                [failure, binary ? new Uint8Array(await new Blob(this.chunks).arrayBuffer()) : this.chunks.join("")]);
            running.add(this);
            // A browser sends a request again by itself if a kept connection breaks, so a change could be made twice.
            if (session.user === null) this.lose();
            else if (repeatable && fetches < FETCHES_MAX) this.fetch(words);
            else this.connect(words);
        }

        /** @param {string[]} words */
        async fetch(words) {
            fetches++;
            try {
                const response = await fetch("v1/run", {
                    method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ words }),
                    signal: this.aborter.signal,
                });
                const answer = await response.json();
                if (response.status === 401) endSession();
                if (answer.error) return this.refuse(answer);
                this.take(answer.output);
                this.errors = answer.errors;
                this.end(answer.exit_status);
            } catch {
                this.lose();
            } finally {
                fetches--;
            }
        }

        /** @param {string[]} words */
        connect(words) {
            const socket = new WebSocket(new URL("v1/run", location.href.replace(/^http/, "ws")));
            const output = new TextDecoder(), errors = new TextDecoder();
            this.socket = socket;
            socket.binaryType = "arraybuffer";
            socket.onopen = () => (running.has(this) ? socket.send(JSON.stringify({ words })) : socket.close());
            socket.onclose = ({ code }) => {
                if (code === CLOSED_FOR_BAD_TOKEN) endSession();
                this.lose();
            };
            socket.onmessage = ({ data }) => {
                this.heardAt = Date.now();
                if (!running.has(this)) return;
                if (typeof data === "string") return this.hear(JSON.parse(data));
                const [channel] = new Uint8Array(data), bytes = new Uint8Array(data.slice(1));
                if (channel === OUTPUT && bytes.length) this.take(this.binary ? bytes : output.decode(bytes, { stream: true }));
                if (channel === ERRORS) this.errors += errors.decode(bytes, { stream: true });
            };
        }

        /** @param {any} message */
        hear(message) {
            if (message.error?.code === "BAD_TOKEN") endSession();
            if (message.error) this.refuse(message);
            else if ("exit_status" in message) this.end(message.exit_status);
            else if (message.read || message.variable) this.socket?.send(JSON.stringify({ error: "the page has no files" }));
            else if (message.input) {
                this.waiting?.forEach((waiting) => this.socket?.send(waiting));
                this.waiting = null;
            }
        }

        /** The API's error, as if the command had printed it. @param {{error: {status: number, text: string}}} answer */
        refuse(answer) {
            this.chunks = [JSON.stringify(answer)];
            this.errors = answer.error.text;
            this.end(answer.error.status);
        }

        lose() {
            this.end(null, "disconnected");
        }

        /** @param {number | null} status @param {string | null} [problem] */
        end(status, problem = null) {
            running.delete(this);
            this.aborter.abort();
            if (this.socket?.readyState === WebSocket.OPEN) this.socket.close();
            this.settle(status === 0 ? null : { problem, exit_status: status, message: this.errors.trim() });
        }

        /** @param {(output: any) => void} callback */
        done(callback) {
            this.result.then(([failure, output]) => failure || callback(output));
            return this;
        }

        /** @param {(failure: CockpitFailure, output: any) => void} callback */
        fail(callback) {
            this.result.then(([failure, output]) => failure && callback(failure, output));
            return this;
        }

        /** @param {() => void} callback */
        always(callback) {
            this.result.then(() => callback());
            return this;
        }

        /** @param {(chunk: any) => void} callback */
        stream(callback) {
            this.take = callback;
            return this;
        }

        /** @param {any} data a string, bytes or null @param {boolean} [more] */
        input(data, more = false) {
            const bytes = typeof data === "string" ? new TextEncoder().encode(data) : data ?? new Uint8Array();
            for (let at = 0; at < bytes.length; at += MESSAGE_BYTES) this.sendInput(bytes.subarray(at, at + MESSAGE_BYTES));
            if (!more) this.sendInput(new Uint8Array());
            return this;
        }

        /** @param {Uint8Array} bytes none: the end */
        sendInput(bytes) {
            const message = new Uint8Array(1 + bytes.length);
            message[0] = INPUT;
            message.set(bytes, 1);
            if (this.waiting) this.waiting.push(message);
            else if (this.socket?.readyState === WebSocket.OPEN) this.socket.send(message);
        }

        /** Without the interrupt, a command that changes something would go on. */
        close(problem = "cancelled") {
            if (this.socket?.readyState === WebSocket.OPEN) this.socket.send(JSON.stringify({ interrupt: true }));
            this.end(null, problem);
        }
    }

    /**
     * @param {string} method @param {string} path @param {Record<string, string>} [headers] @param {string} [body]
     * @returns {Promise<{status: number, answer: any}>} 0: no answer
     */
    async function ask(method, path, headers, body) {
        const signal = AbortSignal.timeout(path === "session" ? PROBE_LIMIT_MS : LOGIN_LIMIT_MS);
        try {
            const response = await fetch(`v1/${path}`, { method, headers, body, signal });
            return { status: response.status, answer: response.status === 204 ? {} : await response.json() };
        } catch {
            return { status: 0, answer: { error: { code: "DISCONNECTED", text: "The host does not answer.", hint: "" } } };
        }
    }

    /** @type {RemoteSession} */
    const session = {
        user: undefined,
        hasEnded: false,
        provider: "",
        directory: "",
        hasUsers: false,
        isReturning: false,
        failure: null,
        onchange: () => {},
        resume: () => probe(false, true),
        // Loading the page again drops whatever the former user has seen or begun.
        async logIn(token) {
            const { answer } = await ask("POST", "session", { Authorization: `Bearer ${encodeURIComponent(token)}` });
            return answer.error ?? location.reload();
        },
        async logInAtProvider() {
            const { answer } = await ask("POST", "login");
            if (answer.error) return answer.error;
            sessionStorage.setItem(ROUTE_KEY, location.hash);
            location.assign(answer.url);
        },
        async sendPassword(form) {
            return (await ask("POST", "login/password", { "Content-Type": "application/json" }, JSON.stringify(form))).answer;
        },
        // The cookie goes even if the host cannot end the login.
        async logOut() {
            if (session.user?.user) await ask("DELETE", "login");
            const { answer } = await ask("DELETE", "session");
            return answer.error ?? location.reload();
        },
    };

    async function findSources() {
        const { status, answer } = await ask("GET", "login");
        if (status !== 200) return void setTimeout(findSources, PROBE_PAUSE_MS);
        session.provider = answer.title;
        session.directory = answer.directory ?? "";
        session.hasUsers = Boolean(answer.users);
        session.onchange();
    }

    /** The provider has sent the browser back, with its answer as the query. */
    async function finishLogin() {
        const query = location.search;
        history.replaceState(null, "", location.pathname + (sessionStorage.getItem(ROUTE_KEY) ?? ""));
        sessionStorage.removeItem(ROUTE_KEY);
        session.user = null;
        session.isReturning = true;
        const { answer } = await ask("POST", `login/finish${query}`);
        if (!answer.error) return location.reload();
        session.isReturning = false;
        session.failure = answer.error;
        session.onchange();
        findSources();
    }

    function endSession() {
        if (session.user !== null) findSources();
        session.hasEnded ||= Boolean(session.user);
        session.user = null;
        running.forEach((process) => process.lose());
        session.onchange();
    }

    /**
     * A host that has lost its power closes no connection. So commands that have been silent are given up when two probes in a row
     * get no answer, or when another host answers at the address. The page then starts its queries and streams again.
     * @param {boolean} [hasFailed] the former probe
     * @param {boolean} [resumes] another window has logged in
     */
    async function probe(hasFailed, resumes) {
        const sentAt = Date.now();
        const { status, answer } = await ask("GET", "session");
        if (status === 401 || (status === 429 && !session.user)) endSession();
        if (session.user === null && !(resumes && status === 200)) return;
        const moved = status === 200 && session.user && answer.host !== session.user.host;
        const silentSince = moved ? Date.now() : !status && hasFailed ? sentAt : 0;
        running.forEach((process) => process.heardAt < silentSince && process.lose());
        if (status === 200) session.user = { ...answer, name: answer.user || answer.name };
        session.onchange();
        clearTimeout(nextProbe);
        nextProbe = setTimeout(() => probe(!status), PROBE_PAUSE_MS * (document.hidden ? 10 : 1));
    }

    /** @type {Omit<typeof cockpit, "channel" | "dbus">} */
    const standIn = {
        session,
        get hidden() {
            return document.hidden;
        },
        addEventListener: (type, listener) => document.addEventListener(type, listener),
        spawn: (argv, options) => new Process(argv.slice(1), options),
    };
    Object.assign(window, { cockpit: standIn });
    document.documentElement.classList.add("standalone");
    if (new URLSearchParams(location.search).has("state")) finishLogin();
    else probe();
}
