/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore_sites.h - asks the paired sites whether they run a VM that a restore brings back. */
#ifndef HV_CLI_BACKUPS_RESTORE_SITES_H
#define HV_CLI_BACKUPS_RESTORE_SITES_H

#include "cli/cli.h"
#include "resource/state/name_list.h"

/* Begins zeroed. A site that has failed once is not asked again for a while. */
struct restore_sites {
	Hv__ControlResponse *list;
	struct asked_site *asked; /* for each of the list */
	uint64_t retry_ms;	  /* of mono_ms(): then the failures are forgotten */
};
void restore_sites_done(struct restore_sites *s);

struct site_doubt {
	const char *name, *uuid;
	bool
	    runs_here; /* then a restore starts no second instance, and a silent site holds nothing up */
	bool held; /* the VM must not be started */
	char **warnings;
	size_t n_warnings;
};
/* Sets `held`, and appends to `warnings`, which the caller frees. */
enum hv_rc restore_sites_ask(struct cli *cli, struct restore_sites *s, struct site_doubt *vm);
/* The connected sites that have the VM at most as a replica, which a new replication may go on with. */
void restore_sites_list_free(struct cli *cli, const char *uuid, struct name_list *ret);
/* Refuses, or with --force warns, if another site runs a VM that is about to start. */
enum hv_rc restore_sites_check_start(struct cli *cli, const char *name);

/* Is this cluster or site among the names of --off? */
bool restore_is_said_off(const struct cli *cli, const char *name);

#endif
