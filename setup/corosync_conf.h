/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * corosync_conf.h - corosync.conf(5) in two halves: what all members agree on through the
 * replicated state (version, two_node, nodes), and everything else, which is kept word for word.
 *
 * PURE: text in, text out. ring_conf_read(ring_conf_write(x)) == x.
 *
 * Files are read as people write them: tabs, CRLF, a byte-order mark, two_node as a number or a
 * word. What corosync would refuse at its next reload is an error here, before the file is anywhere.
 */
#ifndef HV_SETUP_COROSYNC_CONF_H
#define HV_SETUP_COROSYNC_CONF_H

#include "base/base.h"
#include "proto/ids.h"
#include "proto/rc.h"

#define COROSYNC_CONF "/etc/corosync/corosync.conf"
#define RING_LINKS 8		/* of corosync's knet */
#define RING_CONF_MAX (1 << 16) /* bytes of a file */
/* An empty file: corosync.conf was there before hvcluster (adoption.h). */
#define ADOPTED_MARK "/etc/hvcluster/adopted"
/* From ring-fetch, an empty file: a host with a newer list has just said that this one is not in it. */
#define REMOVED_MARK HV_RUN_DIR "/removed"
/* From clusterd for join-server: a symbolic link whose text is this host's address in the migration network. */
#define MIGRATION_ADDRESS_FILE HV_RUN_DIR "/migration-address"

struct ring_node {
	hv_node_id id;
	uint32_t votes;			 /* quorum_votes */
	const char *name;		 /* NULL: none, which clusterd refuses */
	const char *address[RING_LINKS]; /* ringN_addr; NULL: none */
};

struct ring_conf {
	uint32_t version; /* totem.config_version; 0: none */
	char *base;	  /* totem, logging, quorum, ... with their comments; ends with a newline */
	bool two_node;
	struct ring_node nodes[HV_MAX_NODES];
	size_t n_nodes; /* ascending id */
	char *strings;	/* of a file that was read: what names and addresses point into */
};

/* The file's text; the caller frees. Nothing is checked. The `interface` section of a link without
 * addresses is left out. */
char *ring_conf_write(const struct ring_conf *r);
/*
 * HV_BAD_INPUT: *ret_why (the caller frees) names the line and what to write there; *ret stays as it
 * was. ring_conf_done() frees what *ret has.
 */
enum hv_rc ring_conf_read(const char *text, struct ring_conf *ret, char **ret_why);
void ring_conf_done(struct ring_conf *r);

/* The value of a key of `base` ("totem", "cluster_name"): the last one, as corosync takes it. The
 * caller frees; NULL: not set. */
char *ring_conf_value(const struct ring_conf *r, const char *section, const char *key);

/* ---- the quorum device in `base`. The caller frees each result. */

#define WITNESS_PORT 5403
/* With corosync-qdevice's defaults (10 s, 30 s) the survivor's watchdog expires before it gets the vote. */
#define DEVICE_TIMEOUT_MS 1300
#define DEVICE_SYNC_TIMEOUT_MS 3000

bool ring_has_device(const char *base);
/* A key of the device section or of its subsection `net` ("model", "host"); NULL: not set. */
char *ring_device_value(const char *base, const char *key);
/* Is the witness the machine with this name or one of these addresses? */
bool ring_witness_is(const char *base, const char *name, char *const *addresses, size_t count);
/* Why a device with this witness cannot be added; NULL: it can. */
char *ring_device_refusal(const struct ring_conf *r, const char *witness);
/* `base` with a device for this witness in place of the one that it has; "": without a device. */
char *ring_device_set(const char *base, const char *witness);
/*
 * `r->base` with the device's votes fitted to the nodes. ffsplit has one vote for an even number of
 * node votes, else none: it would only raise the quorum. lms has one less than the nodes.
 */
char *ring_device_fit_votes(const struct ring_conf *r);

#endif
