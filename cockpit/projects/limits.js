// SPDX-License-Identifier: GPL-2.0-or-later
// A project's limits for each disk, NIC and VM.
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { sizeWord } from "../lib/format.js";
import { may, query } from "../lib/store.js";
import { button, card, iconText } from "../lib/widgets.js";

/** @typedef {import("./list.js").Project} Project */
/** @typedef {{key: string, label: string, option: string, none: string, isRate?: boolean}} Limit */

/** @type {Limit[]} */
export const LIMITS = [
    { key: "iops", label: "Disk IOPS", option: "iops", none: "unlimited" },
    { key: "throughput", label: "Disk throughput", option: "throughput", none: "unlimited", isRate: true },
    { key: "inbound", label: "NIC inbound", option: "inbound", none: "unlimited", isRate: true },
    { key: "outbound", label: "NIC outbound", option: "outbound", none: "unlimited", isRate: true },
    { key: "cpu_weight", label: "CPU weight", option: "cpu-weight", none: "default" },
    { key: "cpu_limit", label: "CPU limit (%)", option: "cpu-limit", none: "unlimited" },
];
export const LIMITS_TITLE = "Limits for each disk, NIC and VM";

/** The value as the CLI takes it; empty for no limit. @param {Project} project @param {Limit} limit */
export function limitValue({ limits }, { key, isRate }) {
    const value = limits?.[key];
    if (!value) return "";
    return isRate ? sizeWord(value) : String(value);
}

/** @param {Project} project */
export function limitsText(project) {
    return LIMITS.filter((limit) => limitValue(project, limit))
        .map((limit) => `${limit.label}: ${limitValue(project, limit)}${limit.isRate ? "/s" : ""}`).join(", ");
}

/** @param {string} name */
function enforce(name) {
    openDialog({
        title: `Apply the limits of ${name}`,
        label: "Apply",
        body: () => h("p", {}, "Running VMs get the limits at once. A stricter limit of a single disk, NIC or VM stays."),
        command: () => ({ verb: "project enforce", args: [name] }),
    });
}

/** @param {Project} project */
export function limitsCard(project) {
    /** @type {string[]} */
    const vms = query({ verb: "project show", args: [project.name] }).data?.projects[0].unenforced_vms ?? [];
    return card(LIMITS_TITLE, h("div.stack", {},
        h("p", {}, limitsText(project) || h("span.muted", {}, "None.")),
        vms.length > 0 && iconText("warning", `These VMs do not have the present limits: ${vms.join(", ")}.`)),
    vms.length > 0 && may("project enforce") && button("Apply to all VMs", () => enforce(project.name)));
}
