/* SPDX-License-Identifier: GPL-2.0-or-later */
/* usage.h - the sizes of disks, as a host measures them (proto/usage.proto). */
#ifndef HV_CLI_STORAGE_USAGE_H
#define HV_CLI_STORAGE_USAGE_H

#include "cli/query.h"

struct usage {
	const Hv__Usage *figures; /* NULL: `error` says why */
	const char *error;
	struct host_replies replies;
};
void usage_done(struct usage *u);
#define _cleanup_usage_ _cleanup_(usage_done)

/*
 * Asks about a VM, a storage, or with neither about all. Returns in bounded time and reports
 * nothing: a view is shown without these figures rather than not at all.
 */
void usage_ask(struct cli *cli, const char *vm, const char *storage, struct usage *ret);
/* Asks about a VM, and waits longer: for a command whose result is incomplete without the sizes. */
void usage_ask_patiently(struct cli *cli, const char *vm, struct usage *ret);

/* Adds a cell with a size, which is empty if that is not known. */
void usage_cell(struct table *t, enum colour colour, uint64_t bytes);

/* Does a disk have room that is allocated and not written? The lists then show both. `figures` may be NULL. */
bool usage_has_spare(const Hv__Usage *figures);
uint64_t usage_written(const Hv__DiskUsage *d);

/* "disk", "cdrom" and so on, or "cloud-init". */
const char *disk_kind_shown(const Hv__DiskInfo *disk);

/* The section "Disks" of `vm show`, and its keys in the JSON. Returns `object`. */
void usage_show_vm(struct cli *cli, const Hv__VmShowResponse *r);
struct json_t *usage_vm_json(struct cli *cli, const char *vm, struct json_t *object);
/* Adds `usage_error` and perhaps `disks`. Returns `object`. */
struct json_t *usage_add_json(const struct usage *u, bool disks, struct json_t *object);
/* Says why figures are missing, if they are. */
void usage_show_error(const struct out *o, unsigned indent, const struct usage *u);

/* ---- storage_usage.c */
/* NULL: not known. `figures` may be NULL. */
const Hv__StorageUsage *usage_of_storage(const Hv__Usage *figures, const char *name);
struct json_t *usage_storages_json(const Hv__StorageListResponse *list, const struct usage *u,
				   bool disks);
/* The sums, the largest disks, and the files that no VM needs. */
void usage_show_storage(const struct out *o, const struct usage *u, const char *name);

#endif
