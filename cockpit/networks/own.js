// SPDX-License-Identifier: GPL-2.0-or-later
// A project's private networks, as its members see them.
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { textField } from "../lib/form.js";
import { menu } from "../lib/menu.js";
import { may } from "../lib/store.js";
import { button } from "../lib/widgets.js";
import { removePrivateNetwork } from "./actions.js";

/** @param {string} project */
function addOwnNetwork(project) {
    openDialog({
        title: "Add private network",
        label: "Add",
        body: () => [
            h("p", {}, "It joins VMs of this project on all hosts. It has no way out except through a VM."),
            textField("name", "Name", { required: true, help: `The network is called ${project}.NAME.` }),
            textField("subnet", "Subnet", { placeholder: "none", help: "As 10.0.7.0/24. Its guests then get addresses by DHCP." }),
        ],
        command: ({ name, subnet }) =>
            ({ verb: "network add", args: [`${project}.${name.trim()}`], options: { private: true, project, subnet: subnet?.trim() } }),
    });
}

/** @param {import("../projects/list.js").Project} project */
export function ownNetworks(project) {
    const { name, own_networks: own, max_networks: max } = project;
    const actions = (/** @type {string} */ network) => menu(`Actions for ${network}`,
        [may("network remove", project) && { label: "Remove", danger: true, run: () => removePrivateNetwork(network) }]);
    return (own.length > 0 || max > 0) && h("div.row", {}, `Private networks (quota ${max}):`,
        own.map((network) => h("span.row", { key: network }, network, actions(network))),
        own.length < max && may("network add", project) && button("Add private network", () => addOwnNetwork(name), "link"));
}
