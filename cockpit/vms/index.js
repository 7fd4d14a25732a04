// SPDX-License-Identifier: GPL-2.0-or-later
// #/vms is the list of VMs, and #/vms/NAME/TAB the page of one.
import { vmDetail } from "./detail.js";
import { vmTable } from "./list.js";

/** @param {import("../lib/router.js").Route} route */
export function vmsPage({ path: [, name, tab = ""], params }) {
    return name ? vmDetail(name, tab) : vmTable(params);
}
