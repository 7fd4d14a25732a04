/* SPDX-License-Identifier: GPL-2.0-or-later */
/* usage.h - the sizes of disks, as a host measures them (proto/usage.proto). */
#ifndef HV_CLI_USAGE_H
#define HV_CLI_USAGE_H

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

/* Adds a cell with a size, which is empty if that is not known. */
void usage_cell(struct table *t, enum colour colour, uint64_t bytes);

/* The section "Disks" of `vm show`, and its keys in the JSON. Returns `object`. */
void usage_show_vm(struct cli *cli, const char *vm);
struct json_t *usage_vm_json(struct cli *cli, const char *vm, struct json_t *object);

#endif
