/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trash.h - shared by the commands of the trash. Failures are reported before they return. */
#ifndef HV_CLI_TRASH_TRASH_H
#define HV_CLI_TRASH_TRASH_H

#include "cli/query.h"
#include "proto/trash_kind.h"

#include <jansson.h>

/* The entries that the hosts see, each once. Begins as {0}. */
struct trash_view {
	const char *node;    /* the only host that is asked; NULL: all */
	Hv__TrashList *list; /* an entry's `node` is a host that sees it best */
	struct host_replies replies;
	bool in_passing;	       /* a failure is not reported, and slow hosts are left out */
	bool is_quiet;		       /* only the former */
	const Hv__TrashPlaces *places; /* are read in place of the storages; may be NULL */
};
void trash_view_done(struct trash_view *view);
#define _cleanup_trash_view_ _cleanup_(trash_view_done)

enum hv_rc trash_view_read(struct cli *cli, struct trash_view *ret);
/* By its ID, or by the name or UUID of its VM. */
bool trash_entry_matches(const Hv__TrashEntry *entry, const char *word);
/* Refuses a name that the entries of several VMs have (cli/vm/namesakes.h). */
enum hv_rc trash_need_one_vm(struct cli *cli, const struct trash_view *view, const char *word);
enum hv_rc trash_fail_missing(struct cli *cli, const struct trash_view *view, const char *word);
/* "disk vdb", "VM with 2 snapshots". Malloc'ed. */
char *trash_entry_words(const Hv__TrashEntry *entry);
/* In a dry run, adds its deletion to the effects. */
void trash_foresee_deletion(Hv__TrashEntry *entry, bool is_asked);
/* Asks the entry's host, with --as and --force. */
enum hv_rc trash_entry_ask(struct cli *cli, enum query_number kind, Hv__TrashEntry *entry,
			   struct host_replies *ret);
/* The setting. 0: the trash is off; -1: clusterd has not told. */
int trash_days(struct cli *cli);
/* For a question: what becomes of the data that this command discards. It follows "is" or "are". */
const char *trash_fate(struct cli *cli);
/* These only warn, and are silent if the hosts do not answer at once. */
void trash_warn_of_migration(struct cli *cli, const char *vm);
void trash_warn_of_host_drain(struct cli *cli, const char *host);
/* Of the VM's reverted states with this disk, or with NULL of all. `when` ends the sentence: "when its disk moves". */
void trash_warn_of_base(struct cli *cli, const char *vm, const char *disk, const char *when);
/* Of the removed thin clones of a template that becomes a VM again, or is deleted for good. */
void trash_warn_of_clones(struct cli *cli, const char *template);
/* Likewise, of one that is removed without its disks. Any other VM passes. */
void trash_warn_of_former_template(struct cli *cli, const char *vm);
void trash_warn_of_drain(struct cli *cli, const char *storage);
/* Tells how to turn on a trash that is off. */
void trash_offer(struct cli *cli);

#endif
