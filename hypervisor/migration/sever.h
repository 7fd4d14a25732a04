/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sever.h - ends the connections of this host's libvirtd or QEMU with a host that does not answer.
 *
 * libvirtd's keepalive gives up after 30 s (its default), a connection attempt after two minutes,
 * and an aborted migration does not end before that. A connection that is shut down fails at once,
 * as if the other libvirtd had gone away.
 */
#ifndef HV_HYPERVISOR_MIGRATION_SEVER_H
#define HV_HYPERVISOR_MIGRATION_SEVER_H

#include "base/base.h"

#include <sys/types.h>

/* A connection as /proc/net/tcp and tcp6 show it. */
struct tcp_row {
	unsigned family; /* of `to`, in network order */
	uint8_t to[16];
	unsigned port, state;
	unsigned long inode;
};
/* False: the line is no connection (the heading). Pure. */
bool tcp_row_parse(const char *line, struct tcp_row *ret);

/*
 * Shuts down the TCP connections of processes named `program` to `host`, where they are established
 * with `port`, or still being made with any: that to a QEMU may go to another address. How many.
 */
unsigned sever(const char *program, const char *host, const char *port);

/* The connections that carry a migration's memory and disks. */
struct data_links {
	pid_t qemu;
	bool
	    attempts; /* those still being made, also libvirtd's for any VM; else established ones */
	char *addresses[2]; /* of the target; if one is a name, any address counts */
	unsigned first_port, last_port;
};
/* QEMU closes them when it has sent all. */
bool data_links_exist(const struct data_links *l);
/*
 * Is an acknowledgement from the other host overdue on any of them?
 * Turns keepalive on, because a QEMU that waits for a disk's reply sends nothing.
 */
bool data_links_are_overdue(const struct data_links *l);
/*
 * QEMU counts as sent what waits in its sockets, up to 4 MiB in each, and the paused guest waits for all of that. This
 * limits each queue to what its socket sends in a few milliseconds.
 */
void data_links_shorten_queues(const struct data_links *l);
unsigned data_links_sever(const struct data_links *l);

#endif
