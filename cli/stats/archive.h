/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * archive.h - asks the archives of all hosts (hypervisor/archive/archive.h). Each holds the whole
 * cluster's past, except for the times when its host was away, so one answer is enough.
 */
#ifndef HV_CLI_STATS_ARCHIVE_H
#define HV_CLI_STATS_ARCHIVE_H

#include "cli/query.h"

#define ARCHIVE_WAIT_MS 10000 /* a search by text reads the whole year */

/* HV_OK: at least one reply has a body. Else the failure is reported. `tell`: warn of silent hosts. */
enum hv_rc archive_ask(struct cli *cli, enum query_number kind, const ProtobufCMessage *request,
		       bool tell, struct host_replies *ret);
/* Warns of the `problem` in a host's reply, unless that is "". */
void archive_tell_problem(struct cli *cli, const char *node, const char *problem);
/* The UUID of the VM of that name, malloc'ed. NULL: there is none, or no answer; nothing is reported. */
char *archive_find_vm(struct cli *cli, const char *name);

#endif
