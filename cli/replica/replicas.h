/* SPDX-License-Identifier: GPL-2.0-or-later */
/* replicas.h - finds the replicated VMs and sites that a command names. Failures are reported. */
#ifndef HV_CLI_REPLICA_REPLICAS_H
#define HV_CLI_REPLICA_REPLICAS_H

#include "cli/cli.h"
#include "cli/output/format.h"

#include <string.h>

/* With `vm` the answer has exactly that VM; NULL: all. */
enum hv_rc replicas_ask(struct cli *cli, const char *vm, Hv__ControlResponse **ret);
enum hv_rc replicas_ask_sites(struct cli *cli, Hv__ControlResponse **ret);
/* NULL: the list has none of that name. */
const Hv__ReplicaInfo *replica_named(const Hv__ReplicaListResponse *list, const char *name);
const Hv__SiteInfo *replica_site_named(const Hv__SiteListResponse *list, const char *name);
/* Reports that the VM is not replicated. */
enum hv_rc replica_fail_missing(struct cli *cli, const char *vm);
/* Rounded up to seconds, because an age must never seem too small. */
const char *replica_age(char buf[FORMAT_LEN], uint64_t ms);

/* Is or was the copy on a host of this cluster? */
static inline bool replica_is_on_host(const Hv__ReplicaInfo *r)
{
	return !*r->site;
}

static inline bool replica_has_role(const Hv__ReplicaInfo *r, const char *role)
{
	return strcmp(r->role, role) == 0;
}

static inline bool replica_has_state(const Hv__ReplicaInfo *r, const char *state)
{
	return strcmp(r->state, state) == 0;
}

/* "vdb, vdc", or "". The caller frees. */
char *replica_lacking_disks(const Hv__ReplicaInfo *r);

#endif
