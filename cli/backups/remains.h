/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remains.h - asks all hosts which files of a definition they have. Nothing is reported. */
#ifndef HV_CLI_BACKUPS_REMAINS_H
#define HV_CLI_BACKUPS_REMAINS_H

#include "cli/query.h"

#define REMNANT(state) HV__REMNANT__STATE__##state
#define REMNANT_KIND(kind) HV__REMNANT__KIND__##kind

/* Begins zeroed. */
struct remains {
	struct host_replies hosts;
	const Hv__Remnant **files; /* the best answer for each */
	size_t count;
	const Hv__Remains *answered; /* by any host; NULL: none has */
	bool huge_pages;
	const struct host_reply *silent; /* one of those that have not answered; may be NULL */
};
void remains_done(struct remains *r);
#define _cleanup_remains_ _cleanup_(remains_done)

void remains_ask(struct cli *cli, const Hv__RemainsQuery *request, struct remains *ret);
/* The same for a cluster that has its storages. */
void remains_of_xml(struct cli *cli, const Hv__StorageListResponse *storages, const char *xml,
		    struct remains *ret);
/* A host's answer about a file, or NULL if the host has not answered. */
const Hv__Remnant *remains_on(const struct remains *r, size_t host, size_t file);
size_t remains_count(const struct remains *r, Hv__Remnant__Kind kind, Hv__Remnant__State state);
size_t remains_count_kind(const struct remains *r, Hv__Remnant__Kind kind);
/* The VM's own disk with this source, or NULL. */
const Hv__Remnant *remains_disk(const struct remains *r, const char *source);
/* Is it missing where its storage is mounted, and on all hosts of a storage that is not shared? */
bool remains_is_gone(const struct remains *r, const Hv__StorageListResponse *storages, size_t file);

/* Has a host yet to look at a storage, as after its adding or a boot? */
bool remains_must_wait(const Hv__StorageListResponse *list);
/* Waits for that, for a limited time from `began_ms`; 0: from now. */
void remains_await_storages(struct cli *cli, uint64_t began_ms);

#endif
