/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/network/guest_ports.h"

#include "base/text.h"
#include "hypervisor/network/network_judge.h"
#include "hypervisor/running/permit.h"
#include "hypervisor/xml/live_xml.h"
#include "proto/message.h"

#include <errno.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

static bool is_loose(const struct host_link *link)
{
	return link && link->ethernet && strcmp(link->kind, "tun") == 0 && !*link->master;
}

bool guest_ports_any_amiss(const struct host_links *links)
{
	for (size_t i = 0; i < links->count; i++) {
		const struct host_link *l = &links->at[i];
		_cleanup_free_ char *fault =
		    strcmp(l->kind, "tun") == 0 ? bridge_guest_fault(links, l->master) : NULL;

		if (fault || is_loose(l))
			return true;
	}
	return false;
}

char *guest_port_link_fault(const struct host_links *links, xmlNodePtr nic)
{
	return tree_is(nic, "link", "state", "down")
		   ? NULL
		   : bridge_guest_fault(links, tree_get(nic, "source", "bridge"));
}

bool guest_port_is_lost(const struct host_links *links, xmlNodePtr nic, struct guest_port *ret)
{
	const char *name = tree_get(nic, "source", "bridge");
	const struct host_link *tap = host_link_named(links, tree_get(nic, "target", "dev"));
	const struct host_link *bridge = host_link_named(links, name);
	const char *obstacle = NULL;

	if (!*name || !is_loose(tap))
		return false;
	*ret = (struct guest_port){
	    .tap = tap, .bridge = bridge, .isolated = tree_is(nic, "port", "isolated", "yes")};
	if (!bridge)
		obstacle = "does not exist";
	/* A plain port would be in the wrong VLAN. */
	else if (strcmp(bridge->kind, "bridge") != 0 || tree_child(nic, "vlan") ||
		 tree_child(nic, "virtualport"))
		obstacle = "has lost the VM's port, which a migration makes again";
	/* A bridge takes the lowest MTU of its ports. */
	else if (tap->mtu < bridge->mtu && !tree_child(nic, "mtu"))
		ret->mtu = bridge->mtu;
	if (obstacle)
		snprintf(ret->obstacle, sizeof(ret->obstacle), "bridge %.15s %s", name, obstacle);
	return true;
}

/* Unlike `ip link set master`, this never takes a tap out of a bridge that libvirt has just chosen. */
static int bridge_port_call(unsigned long call, const struct guest_port *port)
{
	struct ifreq request = {.ifr_ifindex = (int)port->tap->index};
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0), err;

	if (fd < 0)
		return errno;
	snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", port->bridge->name);
	err = ioctl(fd, call, &request) == 0 ? 0 : errno;
	close(fd);
	return err;
}

/* Only the main loop logs. */
static void on_put_back(void *text)
{
	qb_log(LOG_NOTICE, "%s", (char *)text);
	free(text);
}

/* NULL, or the cause of the failure. */
static char *put_back(const struct guest_keeper *k, const struct guest_port *port, const char *vm)
{
	_cleanup_free_ char *mtu = hv_xasprintf("%u", port->mtu);
	const char *tap = port->tap->name;
	char *failure = NULL;
	int err;

	if (port->mtu)
		free(IP_LINK("set", "dev", tap, "mtu", mtu));
	err = bridge_port_call(SIOCBRADDIF, port);
	if (err == EBUSY || (err && if_nametoindex(tap) != port->tap->index))
		return NULL; /* it has got a bridge meanwhile, or the guest has ended */
	if (err)
		return hv_xasprintf("bridge %s does not take %s: %s", port->bridge->name, tap,
				    strerror(err));
	if (port->isolated)
		failure = IP_LINK("set", "dev", tap, "type", "bridge_slave", "isolated", "on");
	if (failure)
		bridge_port_call(SIOCBRDELIF, port);
	else
		mailbox_post(k->mailbox, on_put_back,
			     hv_xasprintf("VM %s: %s was put back into bridge %s", vm, tap,
					  port->bridge->name));
	return failure;
}

/* NULL, or why an interface of the guest stays cut off. */
static char *reconnect_guest(const struct guest_keeper *k, const struct host_links *links,
			     virDomainPtr d, const char *uuid)
{
	_cleanup_free_ char *xml = live_xml(d, 0);
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	bool managed = permit_is_managed(k->state_dir, uuid) == PERMIT_YES;
	char *first = NULL;

	if (!doc)
		return NULL;
	TREE_NAMED (nic, tree_section(doc, "devices"), "interface") {
		_cleanup_free_ char *failure = NULL;
		struct guest_port port;

		if (!first && managed)
			first = guest_port_link_fault(links, nic);
		if (!guest_port_is_lost(links, nic, &port))
			continue;
		if (!(port.bridge && port.bridge->own) && !managed)
			continue;
		failure = !port.bridge || *port.obstacle ? hv_xstrdup(port.obstacle)
							 : put_back(k, &port, virDomainGetName(d));
		if (!first)
			first = steal_ptr(failure);
	}
	return first;
}

static void add_cut_off(Hv__HvCutOff *all, const char *uuid, const char *fault)
{
	Hv__VmUplink *item = MESSAGE_NEW(vm_uplink);
	size_t at = all->n_vms;

	message_set(&item->uuid, uuid);
	message_set(&item->fault, fault);
	MESSAGE_APPEND(all, vms, item);
	for (; at && strcmp(all->vms[at - 1]->uuid, uuid) > 0; at--)
		all->vms[at] = all->vms[at - 1];
	all->vms[at] = item;
}

Hv__HvCutOff *guest_ports_reconnect(const struct guest_keeper *k, char **ret_sentence)
{
	_cleanup_links_ struct host_links links = {0};
	_cleanup_lease_ struct conn_lease lease = {0};
	_cleanup_free_ char *unread = host_links_read(&links), *vm = NULL, *cause = NULL;
	virDomainPtr *all = NULL;
	Hv__HvCutOff *cut_off;
	int count = -1;

	if (!unread)
		conn_lease(k->conn, &lease);
	if (lease.v)
		count = virConnectListAllDomains(lease.v, &all, VIR_CONNECT_LIST_DOMAINS_ACTIVE);
	if (count < 0)
		return NULL;
	cut_off = MESSAGE_NEW(hv_cut_off);
	for (int i = 0; i < count; i++) {
		_cleanup_domain_ virDomainPtr d = all[i];
		char uuid[VIR_UUID_STRING_BUFLEN];
		_cleanup_free_ char *failure = virDomainGetUUIDString(d, uuid) == 0
						   ? reconnect_guest(k, &links, d, uuid)
						   : NULL;

		if (!failure)
			continue;
		add_cut_off(cut_off, uuid, failure);
		/* By name, because libvirt's order changes, and each new sentence goes into the log. */
		if (!vm || strcmp(virDomainGetName(d), vm) < 0) {
			text_set(&vm, virDomainGetName(d));
			text_set(&cause, failure);
		}
	}
	free(all);
	if (cut_off->n_vms > 1)
		*ret_sentence =
		    hv_xasprintf("VM %s (%s) and %zu more are cut off from their networks", vm,
				 cause, cut_off->n_vms - 1);
	else if (vm)
		*ret_sentence = hv_xasprintf("VM %s is cut off from its network: %s", vm, cause);
	return cut_off;
}
