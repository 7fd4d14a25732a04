// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster's health in one sentence, with its remedy and the main figures.
import { checkCluster } from "../check/index.js";
import { release, resume } from "../hosts/actions.js";
import { arm, startup } from "../hosts/cluster-actions.js";
import { confirmOff } from "../hosts/fence-actions.js";
import { h } from "../lib/dom.js";
import { mib } from "../lib/format.js";
import { icon } from "../lib/icons.js";
import { href } from "../lib/router.js";
import { may, query, status } from "../lib/store.js";
import { tiles } from "../lib/tiles.js";
import { button, prose } from "../lib/widgets.js";

/** @typedef {import("../lib/types.js").Health} Health */

/** @param {string} label @param {string[]} path */
function linkButton(label, path) {
    return h("a.button.secondary", { href: href(path) }, label);
}

/** @param {Health} health */
function nextStep({ step, command }) {
    return step && step.text !== command ? h("span", {}, "Next step: ", prose(step.text)) : command && h("code", {}, command);
}

/** The button for a command that the cluster suggests. The command's text is never run. @param {Health} health */
function remedy({ verb, object: name }) {
    switch (verb) {
        case "arm": return may("arm") && button("Arm the cluster", arm, "primary");
        case "startup": return may("startup") && button("Start the site", startup, "primary");
        case "check": return may("check") && button("Check the cluster", checkCluster, "primary");
        case "fence confirm": return may("fence confirm") && button(`Confirm that ${name} is off`, () => confirmOff(name), "danger");
        case "node resume": return may("node resume") && button(`Resume ${name}`, () => resume(name), "primary");
        case "node release": return may("node release") && button(`Release ${name}`, () => release(name), "primary");
        case "node show": return linkButton(`Show ${name}`, ["hosts", name]);
        case "vm explain": return linkButton(`Explain ${name}`, ["vms", name]);
        case "storage": return linkButton("Show storage", ["storage"]);
        default: return null;
    }
}

/**
 * @param {string} label
 * @param {string | number} value
 * @param {string | number} total
 * @param {string} page
 * @returns {import("../lib/tiles.js").Tile}
 */
function figure(label, value, total, page) {
    return [label, value.toLocaleString("en"), { total: total.toLocaleString("en"), href: href([page]) }];
}

/** The status counts templates and replicas' copies as stopped VMs. @returns {import("../lib/types.js").Vm[]} */
export function neverRunning() {
    return query({ verb: "vm list", options: { state: ["template", "copy"] } }, { onEvents: false }).data?.vms ?? [];
}

function figures() {
    const cluster = status();
    const online = cluster.nodes.filter((host) => host.state === "online");
    const inState = (/** @type {string} */ name) => cluster.vm_states.find((state) => state.name === name)?.count ?? 0;
    const memory = (/** @type {"mem_mib" | "mem_used_mib"} */ key) => mib(online.reduce((sum, host) => sum + host[key], 0));
    return tiles([
        figure("Hosts online", online.length, cluster.nodes.length, "hosts"),
        figure("VMs running", inState("running") + inState("migrating"), Math.max(0, cluster.vms - neverRunning().length), "vms"),
        figure("Memory assigned", memory("mem_used_mib"), memory("mem_mib"), "hosts"),
        figure(`Votes (${cluster.votes_needed} needed)`, cluster.votes, cluster.votes_total, "hosts"),
        figure("Fencing ready", cluster.fence_able, cluster.fence_hosts, "hosts"),
    ]);
}

export function healthView() {
    const { health, no_receivers: untold, single_network: fragile } = status();
    return h("section.card", { "aria-label": "Health" },
        health && h(`div.health.tone-${health.severity}`, {},
            icon(health.severity),
            h("p", { role: "status" }, prose(health.text)),
            (health.step || health.command) && h("div.row", {}, nextStep(health), remedy(health))),
        figures(),
        fragile && h("p.card-body.muted", {}, "A switch's reboot would reset all hosts. ",
            h("a", { href: href(["settings"]) }, "Name a network for migrations, or an outage to ride out")),
        untold && h("p.card-body.muted", {}, "Nobody gets alerts. ", h("a", { href: href(["alerts"]) }, "Set up mail or a webhook")));
}
