// SPDX-License-Identifier: GPL-2.0-or-later
// What a group and its rules can name. `project` is the group's, or "" for the administrators. A list has only what the user may see.
import { compareNames } from "../lib/format.js";
import { vmList } from "../lib/store.js";
import { networkList } from "../networks/choices.js";
import { projectNamed, projects } from "../projects/list.js";
import { groupList } from "./parts.js";

/** As in proto/firewall_rule.c. */
const NAMED_SERVICES = {
    dns: "tcp+udp/53", http: "tcp/80", https: "tcp+udp/443", imaps: "tcp/993", kerberos: "tcp+udp/88", ldap: "tcp/389", ldaps: "tcp/636",
    mssql: "tcp/1433", mysql: "tcp/3306", nfs: "tcp/2049", ntp: "udp/123", postgresql: "tcp/5432", rdp: "tcp+udp/3389", redis: "tcp/6379",
    smb: "tcp/445", smtp: "tcp/25", snmp: "udp/161", ssh: "tcp/22", submission: "tcp/587", syslog: "udp/514", wireguard: "udp/51820",
};

/** The choices below each heading. */
export const SERVICES = {
    "Ports": [["tcp", "TCP"], ["udp", "UDP"], ["tcp+udp", "TCP and UDP"]],
    "Services": Object.entries(NAMED_SERVICES).map(([name, ports]) => [name, `${name} (${ports})`]),
    "Protocols": [["ping", "Ping"], ["icmp", "ICMP"], ["gre", "GRE"], ["esp", "ESP"], ["ospf", "OSPF"], ["vrrp", "VRRP"], ["sctp", "SCTP"],
        ["ip", "By its number"], ["any", "Everything"]],
};

/** @param {{name: string}[]} items */
const names = (items) => items.map(({ name }) => name);

/** @param {string} project */
const vmsOf = (project) => (vmList().data?.vms ?? []).filter((vm) => !project || vm.project === project);

/** @type {Record<string, (project: string) => string[]>} */
export const NAMES = {
    vm: (project) => names(vmsOf(project)),
    tag: (project) => [...new Set(vmsOf(project).flatMap(({ tags }) => tags))].sort(compareNames),
    project: (project) => (project ? [project] : names(projects())),
    group: (project) => names((groupList().data?.groups ?? []).filter((group) => !group.project || group.project === project)),
    network(project) {
        const { networks, own_networks: own } = projectNamed(project);
        return project ? [...networks, ...own] : names(networkList().data?.networks ?? []);
    },
};
