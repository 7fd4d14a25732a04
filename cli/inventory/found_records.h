/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * found_records.h - the VMs' records on the storages, as the hosts find them. Changes nothing.
 *
 * A record without a fault is well-formed, but whoever can write to its storage may have forged it.
 * doc/internals/records.md has the rules by which a reader chooses among those of one VM.
 */
#ifndef HV_CLI_INVENTORY_FOUND_RECORDS_H
#define HV_CLI_INVENTORY_FOUND_RECORDS_H

#include "cli/cli.h"
#include "proto/record_kind.h"

/* {0} asks for all records on the cluster's storages. All is borrowed for the call. */
struct record_search {
	/* Further storages, which need not be added yet. Their kind, place, source, key and hosts count. */
	Hv__StorageAdd *const *storages;
	size_t n_storages;
	bool only_those; /* the cluster's own are not searched */
	char *const *
	    uuids; /* none: all VMs. The others' records are not read, so their shares do not count */
	size_t n_uuids;
	/* Folders that guests can write to, beside those that the records name. */
	char *const *shares;
	size_t n_shares;
	uint32_t timeout_ms; /* for each host that is asked; 0: as long as the query may take */
};

struct found_record {
	Hv__FoundRecord *found;
	char *host; /* that has read it */
	bool local; /* other hosts have other files under that path */
};

/* A place that a host has not searched, or only in part. It may have newer records. */
struct silent_place {
	char *place, *why;
	char *host; /* of a local storage; else NULL */
};

/* Begins as {0}. */
struct found_records {
	struct found_record
	    *at; /* by UUID, file and host; each once, also if storages are nested */
	size_t count;
	struct silent_place *silent;
	size_t n_silent;
};
void found_records_done(struct found_records *all);
#define _cleanup_found_records_ _cleanup_(found_records_done)

/*
 * A local storage is searched on each host, and a shared one on one host that reaches it. Fails, without
 * a word, only if clusterd does not list the storages.
 */
enum hv_rc found_records_ask(struct cli *cli, const struct record_search *search,
			     struct found_records *ret);

#endif
