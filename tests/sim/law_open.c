/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Open faults: where the product breaks the law (law.h), and could be mended. They are no exceptions.
 * A case that meets one ends there and is counted under its name. The case in each comment fails alone.
 */
#include "tests/sim/law_priv.h"

#include <string.h>

static bool forecast_was_outdated(struct law *l)
{
	LAW_EACH_HOST (l, h)
		if (h->power && (!vms_layer_well(&l->s, h->id) || law_host(l, h)->storage_bad_us))
			return l->asked_behind_barrier;
	return false;
}

static bool heard_only_on_disk_witness(struct law *l)
{
	return l->c.cluster->disk_witness && l->s.hosts[0].power && l->s.hosts[1].power &&
	       (!law_keeper_runs(l, &l->s.hosts[0]) || !law_keeper_runs(l, &l->s.hosts[1]));
}

static const struct open_fault {
	const char *name, *check;
	bool (*holds)(struct law *l);
} open_faults[] = {
    /* Behind a barrier the state learns of no fault of libvirt or a storage, and what-if reads only the
     * state: disk/no-corosync:1/libvirtd-hang:2/fenced:1 */
    {"OPEN: what-if behind a barrier", "G4", forecast_was_outdated},
    /* A peer that is heard only on the disk witness is taken for a fault of the network:
     * disk@607/no-corosync:2/clusterd-crash:1/guest-crash:2/no-corosync:1/keeper-hang:2 */
    {"OPEN: advice without probes", "G5", heard_only_on_disk_witness},
};

const char *law_open_fault(struct law *l)
{
	for (const struct open_fault *f = open_faults; f < open_faults + ARRAY_SIZE(open_faults);
	     f++)
		if (strncmp(l->s.result->failure, f->check, strlen(f->check)) == 0 && f->holds(l))
			return f->name;
	return NULL;
}
