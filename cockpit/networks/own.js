// SPDX-License-Identifier: GPL-2.0-or-later
// A project's private networks, as its members see them.
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { textField } from "../lib/form.js";
import { menu } from "../lib/menu.js";
import { may } from "../lib/store.js";
import { button, loaded } from "../lib/widgets.js";
import { networkItems } from "./actions.js";
import { addressesView, networkDetails } from "./addresses.js";
import { networkList } from "./choices.js";
import { subnetFields, subnetOptions } from "./subnet-fields.js";

/** @param {string} project */
function addOwnNetwork(project) {
    openDialog({
        title: "Add private network",
        label: "Add",
        body: (values) => [
            h("p", {}, "It joins VMs of this project on all hosts. It has no way out except through a VM."),
            textField("name", "Name", { required: true, help: `The network is called ${project}.NAME.` }),
            subnetFields(values, true),
        ],
        command: (values) => ({
            verb: "network add",
            args: [`${project}.${values.name.trim()}`],
            options: { private: true, project, ...subnetOptions(values, false) },
        }),
    });
}

/** Members lack the page Networks. @param {string} name */
function showAddresses(name) {
    openDialog({
        title: `Addresses on ${name}`,
        wide: true,
        body: () => loaded(networkDetails(name), ({ networks }) => addressesView(networks[0])),
    });
}

/** @param {string} name */
function networkView(name) {
    const network = networkList().data?.networks.find((one) => one.name === name);
    return h("span.row", { key: name }, name,
        network?.subnets && h("span.muted", {}, network.subnets.subnets.join(", ")),
        network && menu(`Actions for ${name}`, [{ label: "Addresses", run: () => showAddresses(name) }, ...networkItems(network)]));
}

/** @param {import("../projects/list.js").Project} project */
export function ownNetworks(project) {
    const { name, own_networks: own, max_networks: max } = project;
    return (own.length > 0 || max > 0) && h("div.row", {}, `Private networks (quota ${max}):`,
        own.map(networkView),
        own.length < max && may("network add", project) && button("Add private network", () => addOwnNetwork(name), "link"));
}
