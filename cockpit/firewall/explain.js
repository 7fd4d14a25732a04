// SPDX-License-Identifier: GPL-2.0-or-later
// The card for `firewall explain`. The question is in the URL, and the answer follows the rules as they change.
import { h } from "../lib/dom.js";
import { textField } from "../lib/form.js";
import { route, setParams } from "../lib/router.js";
import { query, vmList } from "../lib/store.js";
import { alertBox, card, iconText, loaded } from "../lib/widgets.js";
import { groupLink } from "./parts.js";

/** @typedef {import("./types.js").Path} Path */

const SUGGESTIONS = 20;
const ADDRESS = /:|^\d+(\.\d+){3}$/;

/** The beginning of a VM's name in the field that has the focus. The list of VMs is read only meanwhile. @type {string?} */
let typed = null;

/** @param {string} name @param {string} label @param {string} value */
function endField(name, label, value) {
    const follow = (/** @type {{target: HTMLInputElement}} */ event) => (typed = event.target.value);
    return textField(name, label, { value, required: true, placeholder: "A VM, or an IP address", autocapitalize: "off",
        list: "reach-vms", onfocus: follow, oninput: follow, onblur: () => (typed = null) });
}

function suggestions() {
    const start = typed;
    const vms = start === null ? [] : vmList().data?.vms.filter(({ name }) => name.startsWith(start)) ?? [];
    return h("datalist", { id: "reach-vms" }, vms.slice(0, SUGGESTIONS).map(({ name }) => h("option", { value: name })));
}

/** @param {Event & {target: HTMLFormElement}} event */
function onsubmit(event) {
    event.preventDefault();
    new FormData(event.target).forEach((value, name) => setParams({ [name]: String(value).trim() }));
}

/** @param {import("./types.js").Step} step */
function stepView({ text, group, rule }) {
    return h("p", {}, text, group && rule && [" (", groupLink(group), ")"]);
}

/** @param {string} word @param {string} address @param {string} mac */
function endText(word, address, mac) {
    return (address || mac) && ` ${word} ${address && mac ? `${address} (${mac})` : address || mac}`;
}

/** @param {Path} path */
function pathView(path) {
    const ends = endText("from", path.client_address, path.client_mac) + endText("to", path.server_address, path.server_mac);
    return h("li", {}, iconText(path.reaches ? "ok" : "error",
        h("strong", {}, `${path.family}${ends}: ${path.reaches ? "passes" : "dropped"}`),
        path.steps.length ? path.steps.map(stepView) : h("p", {}, "No group restricts it."),
        path.depends_on_address && h("p.muted", {}, "A rule for a network was skipped, because a VM's address is not known. " +
            "Ask with the address, or have it stored on the VM's tab Firewall.")));
}

/** @param {import("./types.js").Verdict} verdict */
function verdictView({ reaches, client, server, service, paths, notes }) {
    const partly = reaches && paths.some((path) => !path.reaches);
    const unsure = paths.some((path) => path.depends_on_address);
    const title = `${client} ${reaches ? "reaches" : "does not reach"} ${server} with ${service}` +
        `${partly ? ", but not on every path" : ""}${unsure ? ", as far as the addresses are known" : ""}`;
    const tone = reaches && !partly && !unsure ? "ok" : "warning";
    return [alertBox(tone, title, notes.map((note) => h("p", {}, note))), paths.length > 0 && h("ul.list", {}, paths.map(pathView))];
}

/** The command names a VM, and the other end by an option. @param {Record<string, string>} question */
function commandOf({ from, to, service }) {
    const [vm, options] = ADDRESS.test(to) ? [from, { to }] : [to, { from }];
    return { verb: "firewall explain", args: [vm, service], options };
}

/** @param {string} [vm] the server that the form begins with */
export function explainCard(vm = "") {
    const { from = "", to = vm, service = "" } = route().params;
    return card("Can A reach B?", h("div.stack", {},
        h("form.stack", { onsubmit },
            h("div.fields", {}, endField("from", "From", from), endField("to", "To", to),
                textField("service", "Service", { value: service, required: true, placeholder: "tcp/5432, udp/53 or ping" })),
            suggestions(),
            h("div.row", {}, h("button.button.secondary", {}, "Ask"),
                h("span.muted", {}, "No packet is sent. Routers and the guests' own firewalls are not judged."))),
        from && to && service && loaded(query(commandOf({ from, to, service })), verdictView)));
}
