/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dhcp_files.h - the files of one network's dnsmasq. No I/O. Each value is parsed or checked, so none becomes syntax. */
#ifndef HV_HYPERVISOR_NETWORK_DHCP_FILES_H
#define HV_HYPERVISOR_NETWORK_DHCP_FILES_H

#include "base/base.h"
#include "proto/network.pb-c.h"

#define DHCP_FOLDERS "/run/hvcluster-dhcp" /* has one for each server, called like its port */
#define DHCP_CONFIG "dnsmasq.conf"
#define DHCP_LEASES "leases"
#define DHCP_NAMES "names"
#define DHCP_PID "pid"
#define DHCP_FAILURE "failure" /* why dhcp-server has not come to dnsmasq */
#define DHCP_RELAY_PORT 5353   /* on the namespace's own 127.0.0.1 */

struct dhcp_files {
	char *config, *leases, *names;
};
struct dhcp_files dhcp_files_of(const Hv__DhcpNetwork *net, const char *folder);
void dhcp_files_done(struct dhcp_files *f);
/* Has `after` all lines of `before`, in their order? */
bool dhcp_only_adds(const char *before, const char *after);

/* Both follow from the bridge's name, and so are the same on all hosts. The caller frees. */
char *dhcp_port_of(const char *bridge);
char *dhcp_mac_of(const char *bridge);

#endif
