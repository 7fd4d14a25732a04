// SPDX-License-Identifier: GPL-2.0-or-later
// Runs hvcluster on the host: as root with Cockpit's administrative access, otherwise as the user.
// Without Cockpit it has the role of the user's access token (base1/cockpit.js).

/**
 * @typedef {object} Command
 * @property {string} verb as "node drain"; never from a user's input
 * @property {string[]} [args]
 * @property {Record<string, string | number | boolean | string[] | undefined>} [options] false and "" are left out
 * @property {string} [input] standard input, the place for secrets
 */

/** Cockpit's problem codes, as codes of a CliError. Any other problem is a lost connection. @type {Record<string, string[]>} */
const PROBLEMS = {
    "not-found": ["NOT_INSTALLED", "The program hvcluster was not found on this host."],
    "access-denied": ["NOT_PERMITTED", "Cockpit was not permitted to run hvcluster."],
};

/** Once the WebSocket has closed, Cockpit neither runs nor refuses a command. Set by frame/session.js. */
export const connection = { lost: false };

export class CliError extends Error {
    /** The whole JSON, which may have more keys than `error`. @type {any} */
    answer = null;
    /** The one that has failed; set by run(). @type {Command | null} */
    command = null;
    /** The name of its field, for an error of the page's own. */
    about = "";
    /** What the command has declared in its text. @type {import("./hints.js").Part[] | undefined} */
    parts = undefined;
    /** The same for its hint. @type {import("./hints.js").Way[] | undefined} */
    ways = undefined;
    /** The button for the hint; set by submit(). @type {() => import("./dom.js").Child} */
    adviceView = () => null;

    /** @param {string} code a name of proto/rc.h, NOT_INSTALLED, NOT_SENT or DISCONNECTED @param {string} text @param {string} [hint] */
    constructor(code, text, hint = "") {
        super(text);
        this.code = code;
        this.hint = hint;
    }
}

/** @param {{code: string, text: string, hint?: string, parts?: CliError["parts"], ways?: CliError["ways"]}} error of an answer */
export function declaredError({ code, text, hint, parts, ways }) {
    return Object.assign(new CliError(code, text, hint), { parts, ways });
}

/** For what only the page can refuse. @param {string} about the field's name @param {string} text */
export function fieldError(about, text) {
    return Object.assign(new CliError("BAD_INPUT", text), { about });
}

/** After these errors the cluster may have accepted the command. clusterd can also go away while a command waits. */
const UNCERTAIN_CODES = ["DISCONNECTED", "UNCERTAIN", "TIMEOUT", "NO_DAEMON", "PROTOCOL"];

/** Such an error of a dry run says nothing about the real command. @param {unknown} error */
export function isUnknown(error) {
    return error instanceof CliError && [...UNCERTAIN_CODES, "NOT_SENT", "TRY_AGAIN"].includes(error.code);
}

/** The heading for an action's error. @param {unknown} error */
export function outcome(error) {
    return error instanceof CliError && UNCERTAIN_CODES.includes(error.code) ? "Result unknown, check before trying again" : "Not done";
}

/** As an option's value, gives the option with an empty text. No real value has this character. */
export const EMPTY = "\0";

/** Values stand behind "=" or "--", so none can become an option. @param {Command} command */
export function argv({ verb, args = [], options = {} }) {
    const flags = Object.entries({ json: true, ...options }).flatMap(([name, given]) => {
        const values = /** @type {unknown[]} */ ([given].flat()).filter((value) => value || value === 0);
        return values.map((value) => (value === true ? `--${name}` : `--${name}=${value === EMPTY ? "" : value}`));
    });
    return ["hvcluster", ...verb.split(" "), ...flags, ...(args.length ? ["--", ...args] : [])];
}

/** @template [T=string] @param {Command} command @param {object} [channelOptions] @returns {CockpitProcess<T>} */
export function spawn(command, channelOptions = {}) {
    return cockpit.spawn(argv(command), { superuser: "try", err: "message", ...channelOptions });
}

/** `fence test` prints a document for each device: the first error counts, or else the last document. @param {string} output */
function parse(output) {
    try {
        const documents = output.split(/\n(?=\{)/).map((text) => JSON.parse(text));
        if (documents.length === 1) return documents[0];
        const notices = documents.flatMap((item) => item.notices ?? []);
        return { ...documents.find((item) => item.error) ?? documents[documents.length - 1], notices };
    } catch {
        return null;
    }
}

/** @param {CockpitFailure} failure @param {string} [output] */
export function errorOf(failure, output = "") {
    const answer = parse(output);
    if (answer?.error) return Object.assign(declaredError(answer.error), { answer });
    if (!failure.problem) return new CliError("FAILED", failure.message || `The command ended with exit status ${failure.exit_status}.`);
    const [code, text] = PROBLEMS[failure.problem] ?? ["DISCONNECTED", "The connection to the host was lost."];
    return new CliError(code, text);
}

/**
 * Resolves to the command's JSON, or rejects with a CliError. A result with an exit status other than 0 is a result too, such as
 * that of a dry run that finds obstacles.
 * @param {Command} command
 * @param {boolean} [repeatable] it changes nothing and has no input
 * @returns {Promise<any>}
 */
export function run(command, repeatable = false) {
    if (connection.lost) return Promise.reject(new CliError("NOT_SENT", "There is no connection to the host."));
    return new Promise((resolve, reject) => {
        // Few large messages: the list of 5,000 VMs has 3 MB.
        const process = spawn(command, { batch: 2 ** 18, latency: 10, repeatable });
        process.input(command.input ?? "");
        process.done((output) => {
            const result = output ? parse(output) : {};
            if (result) resolve(result);
            else reject(new CliError("PROTOCOL", `The output of 'hvcluster ${command.verb}' is not JSON.`));
        });
        process.fail((failure, output = "") => {
            const result = failure.problem ? null : parse(output);
            if (result && !result.error) resolve(result);
            else reject(Object.assign(errorOf(failure, output), { command }));
        });
    });
}

/**
 * Runs a command that prints a JSON object on each line.
 * @param {Command} command
 * @param {(line: any) => void} onLine
 */
export function followLines(command, onLine) {
    let rest = "";
    const process = spawn(command);
    process.stream((chunk) => {
        const lines = (rest + chunk).split("\n");
        rest = lines.pop() ?? "";
        lines.map(parse).filter(Boolean).forEach((line) => onLine(line));
    });
    return process;
}
