/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * addresses.h - where the other hosts reach this one for live migrations.
 *
 * Names need not lead anywhere: Debian's /etc/hosts has 127.0.1.1 for the own one, and nothing says
 * that a node's name is known to other hosts. The addresses in corosync.conf work, since the ring
 * does. A migration needs two:
 *
 *   libvirtd's   The source's libvirtd connects to it, and takes a certificate only for the name or
 *                address that it connects to. So the address is used where the certificate here
 *                has it ('hvcluster pki issue' puts it in) and libvirtd listens there; else the
 *                node's name is.
 *   QEMU's       libvirt tells the source its host's name, unless it is given an address.
 *                `migration_host` or `migration_address` in qemu.conf choose another network than
 *                the ring's, and the setting migration_network overrules them.
 *                QEMU's certificate is compared with the node's name in any case.
 */
#ifndef HV_HYPERVISOR_MIGRATION_ADDRESSES_H
#define HV_HYPERVISOR_MIGRATION_ADDRESSES_H

#include "pki/nodes.h"

#define ADDRESSES_TLS_PORT 16514
#define ADDRESSES_TCP_PORT 16509
#define ADDRESSES_OWN_NET "/proc/net"

struct addresses {
	char tls[HV_NAME_MAX + 1], tcp[HV_NAME_MAX + 1]; /* libvirtd's; "": use the name */
	char memory[HV_NAME_MAX + 1];			 /* QEMU's; "": libvirt tells it */
};

/* The TCP sockets that listen, for the two functions below; caller frees. `net`: ADDRESSES_OWN_NET, or a copy of it. */
char *addresses_listeners(const char *net);

/* `self`: NULL, not known. */
void addresses_find(const char *root, const char *listeners, const struct pki_node *self,
		    struct addresses *ret);

/* As HostSetup.addresses. */
void addresses_of_links(char ret[HV_OPTION_MAX]);

/* Does a program take connections to this address and port? "": to any address of this host. */
bool addresses_listens(const char *listeners, const char *address, unsigned port);

/*
 * Does the name lead to another address than the loopback's? May ask DNS, and wait for its answer.
 */
bool addresses_known(const char *name);

/* libvirt's UUID of this host: it refuses migrations to one that has the same. "": not known. */
void addresses_host_uuid(const char *root, char ret[HV_UUID_LEN + 1]);

#endif
