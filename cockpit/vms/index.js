// SPDX-License-Identifier: GPL-2.0-or-later
// #/vms is the list of VMs, and #/vms/NAME/TAB the page of one. The list is a member's start page, with his projects above it.
import { grantedProjects } from "../projects/member.js";
import { vmDetail } from "./detail.js";
import { vmTable } from "./list.js";

/** @param {import("../lib/router.js").Route} route */
export function vmsPage({ path: [, name, tab = ""], params }) {
    return name ? vmDetail(name, tab) : [grantedProjects(), vmTable(params)];
}
