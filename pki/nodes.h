/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nodes.h - what corosync.conf says of the cluster's hosts: names and addresses.
 *
 * A node's name need not be the host's: "host2.example.org" is the node of host2. Certificates are
 * for the node's name, since by that the other hosts know it.
 */
#ifndef HV_PKI_NODES_H
#define HV_PKI_NODES_H

#include "pki/pki.h"
#include "proto/ids.h"
#include "proto/ipc.h"

#define PKI_LINKS 8 /* of corosync's knet */

struct pki_node {
	char name[HV_NAME_MAX + 1];		    /* "": none is given */
	char addresses[PKI_LINKS][HV_NAME_MAX + 1]; /* by link, or names for them; "": none */
};
struct pki_nodes {
	struct pki_node at[HV_MAX_NODES];
	size_t count; /* 0: the file cannot be read, or lists none */
};
void pki_nodes_read(const char *root, struct pki_nodes *ret);

/* The node of a host of that name: exactly, or the same up to the first dot. NULL: none. */
const struct pki_node *pki_node_of(const struct pki_nodes *nodes, const char *host);
/* This host's node, by its name, else by its addresses. NULL: none. */
const struct pki_node *pki_node_self(const struct pki_nodes *nodes);
/* Adds what the other hosts may know `host` by, its node's name and addresses, to `names`, which
 * borrows them from `nodes`. */
void pki_node_names(const struct pki_nodes *nodes, const char *host,
		    const char *names[PKI_NAMES_MAX], size_t *n);
/* The name for which certificates of this host are made: its node's, else the host's own. */
void pki_self_name(const char *root, char ret[HV_NAME_MAX + 1]);

/* A symbolic link to the cluster's address, for as long as this host may have it. */
#define PKI_SHARED_ADDRESS_FILE HV_RUN_DIR "/cluster-address"
/* Is it the cluster's address, which this host only has for a while? */
bool pki_address_is_shared(const char *address);
/* Is it an address of this host that others can use (no loopback, and not the cluster's)? */
bool pki_address_is_own(const char *address);

#endif
