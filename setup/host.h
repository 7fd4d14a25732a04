/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host.h - what this host is before it is made a member of a cluster, and what speaks against that.
 *
 * Looks only. Paths are below `root` ("": this host).
 */
#ifndef HV_SETUP_HOST_H
#define HV_SETUP_HOST_H

#include "setup/corosync_conf.h"

/* The first line of a corosync.conf that `hvcluster init` has written. */
#define HOST_MARK "# Written by hvcluster"

enum host_before {
	HOST_NEW,    /* no corosync.conf, or Debian's sample: a cluster of 127.0.0.1 */
	HOST_BEGUN,  /* a cluster of this host alone, which `init` has begun to make */
	HOST_MEMBER, /* clusterd runs here, and will after a boot */
	HOST_OTHER,  /* corosync.conf has a cluster of which we know nothing */
};

struct host_found {
	enum host_before before;
	char *cluster; /* its name; NULL: none, or HOST_NEW */
	char *members; /* "host1, host2" */
	char *why;     /* HOST_OTHER: corosync.conf cannot be read */
};
void host_look(const char *root, struct host_found *ret);
void host_found_done(struct host_found *f);
enum hv_rc host_read_conf(const char *root, struct ring_conf *ret, char **ret_why);
/* A number in the running corosync's cmap, or `fallback`. */
uint32_t host_corosync_number(const char *key, uint32_t fallback);

/* This host's name up to the first dot. HV_REFUSED: no cluster can know it by that. */
enum hv_rc host_name(char ret[HV_NAME_MAX + 1], char **ret_why);

/* Another manager of VMs that runs here, or will after a boot ("Pacemaker"), with its unit. False: none. */
bool host_rival(const char **ret_name, const char **ret_unit);
/* The same on any host of corosync's ring, found by its process group. */
bool host_rival_in_ring(const char **ret_name, hv_node_id *ret_node);

/* The address of this host's BMC. False: it has none, or none that can be asked. */
bool host_bmc(const char *root, char ret[64]);

#endif
