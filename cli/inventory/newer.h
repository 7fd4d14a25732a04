/* SPDX-License-Identifier: GPL-2.0-or-later */
/* newer.h - a way back takes what it was asked for, and first names every newer state. It never fails. */
#ifndef HV_CLI_INVENTORY_NEWER_H
#define HV_CLI_INVENTORY_NEWER_H

#include "cli/inventory/inventory.h"

struct newer_saved {
	Hv__StorageAdd *const *storages; /* are searched, too */
	size_t n_storages;
	void (*told)(void *user, const struct found_state *newer);
	void *user;
};

/* `taken` has one state for each VM. `from` may be NULL. */
void newer_tell_all(struct cli *cli, const struct found_state *taken, size_t count,
		    const struct newer_saved *from);

static inline void newer_tell(struct cli *cli, struct found_state taken)
{
	newer_tell_all(cli, &taken, 1, NULL);
}

/* Is it the trash's entry of a single disk, and had that this target? */
bool state_is_removed_disk(const struct found_state *s, const char *target);
/* Refuses a new replica on a host where a lost cluster's replica, which it would replace, has the VM's newest data. */
enum hv_rc newer_guard_replica(struct cli *cli, const char *vm, const char *host);

#endif
