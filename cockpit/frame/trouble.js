// SPDX-License-Identifier: GPL-2.0-or-later
// Banners for the times when the page cannot show the cluster's present state.
import { forceQuorum } from "../hosts/cluster-actions.js";
import { connection } from "../lib/cli.js";
import { h } from "../lib/dom.js";
import { age, moment } from "../lib/format.js";
import { isMember, query, statusAnswer } from "../lib/store.js";
import { alertBox, button, errorText, prose } from "../lib/widgets.js";
import { accountButton } from "./account.js";
import { logoutButton } from "./login.js";

/** @typedef {import("../lib/types.js").Status} Status */

const LATE_MS = 5000;
const TURN_ON_ACCESS = cockpit.session
    ? "Log in as an administrator"
    : "Turn on administrative access with “Limited access” in Cockpit's top bar";

/** @type {Record<string, string>} */
const ERROR_TITLES = {
    NO_DAEMON: "clusterd is not running on this host",
    TIMEOUT: "clusterd does not answer",
    NO_QUORUM: "This host has no quorum",
    NOT_INSTALLED: "hvcluster is not installed",
};

function retryNote() {
    const { data, answeredAt } = statusAnswer();
    return h("p", {}, data && `The state below is from ${moment(answeredAt)}, ${age(Date.now() - answeredAt)} ago. `,
        "The page keeps trying.");
}

/** @param {Status} status */
function inactiveView(status) {
    if (isMember()) return alertBox("warning", "Nothing can be changed now", retryNote());
    /** @type {import("../lib/types.js").Quorum | null} */
    const quorum = query({ verb: "quorum" }, { everyMs: 5000 }).data;
    const votes = `${status.votes} of ${status.votes_total} votes, ${status.votes_needed} needed`;
    const old = status.state_age_ms ? `is ${age(status.state_age_ms)} old` : "may be old";
    return alertBox("error", status.quorate ? `${status.answered_by} is not active in the cluster` : `No quorum: ${votes}`, [
        h("p", {}, prose(status.local_reason), Boolean(quorum?.missing.length) && `; missing: ${quorum?.missing.join(", ")}`),
        h("p", {}, `What ${status.answered_by} cannot see by itself ${old}. Nothing can be changed from this host now.`),
        status.health?.step && h("p", {}, "Next step: ", prose(status.health.step.text)),
    ], quorum?.can_force && status.permitted.includes("quorum force") && button("Force quorum", () => forceQuorum(quorum.missing)));
}

/** Null if the page is up to date. */
export function troubleView() {
    const { data, error, askedAt } = statusAnswer();
    if (connection.lost || error?.code === "DISCONNECTED") return alertBox("error", "The connection to the host is lost", retryNote());
    if (error?.code === "NOT_PERMITTED") {
        return alertBox("warning", "You need administrative access or a role in the cluster",
            [h("p", {}, TURN_ON_ACCESS, ", or ask an administrator for a role."), errorText(error)]);
    }
    if (error) return alertBox("error", ERROR_TITLES[error.code] ?? "The cluster's state cannot be read", [errorText(error), retryNote()]);
    if (askedAt && Date.now() - askedAt > LATE_MS) return alertBox("warning", "The host is slow to answer", retryNote());
    return data && (data.stale || !data.active) ? inactiveView(data) : null;
}

/** Explains why some buttons are missing. @param {Status} status */
export function roleView({ role, granted, answered_by: host }) {
    const limit = { viewer: granted ? " (with grants)" : " (read-only)", operator: " (may run VMs and drain hosts)" }[role];
    const user = cockpit.session?.user;
    return h("span.role.muted", { title: limit && `${TURN_ON_ACCESS} for all actions.` },
        h("span", {}, isMember() ? user && `Logged in as ${user.name}` : [`On ${host} as `, user && `${user.name}, `, role, limit]),
        cockpit.session && h("span.role-actions", {}, accountButton(cockpit.session), logoutButton(cockpit.session)));
}
