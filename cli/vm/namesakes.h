/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * namesakes.h - which VM a name means, where the data of former VMs lies: on targets, and in the trash.
 *
 * Data belongs to a UUID, and a name passes from VM to VM by renames and removals. A name that several VMs
 * have had is ambiguous, and the answer lists them. The one exception is the cluster's VM of that name:
 * a command for backups means that VM, as long as it has any.
 */
#ifndef HV_CLI_VM_NAMESAKES_H
#define HV_CLI_VM_NAMESAKES_H

#include "cli/cli.h"

/* Begins zeroed, but for `name` and `noun`. Texts are borrowed. */
struct namesakes {
	const char *name;
	const char *noun; /* of what was found: "restore point" */
	struct namesake {
		const char *uuid;
		const char
		    *present; /* its name in the cluster; NULL: it is gone, or that is not known */
		size_t count;
		uint64_t first_ms, last_ms;
		uint64_t removed_ms; /* 0: not known */
	} *at;
	size_t count;
};
void namesakes_done(struct namesakes *all);
#define _cleanup_namesakes_ _cleanup_(namesakes_done)

/* Counts one find of that date; 0: it only tells of the VM. The result lasts until the next call. */
struct namesake *namesakes_add(struct namesakes *all, const char *uuid, uint64_t wall_ms);
/*
 * Gives the VM that the name means, or NULL if none has a find. Otherwise fails with `rc` and the list.
 * Warns if the finds are of another VM than the one that had the name last.
 */
enum hv_rc namesakes_choose(struct cli *cli, const struct namesakes *all, enum hv_rc rc,
			    const char **ret_uuid);

#endif
