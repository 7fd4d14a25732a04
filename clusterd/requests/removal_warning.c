/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/removal_warning.h"

#include "base/text.h"
#include "resource/placement/local_disks.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/level.h"

#include <string.h>

#define VMS_NAMED 10

static const char *host_of_replica(const struct cluster *c, const struct vm *vm)
{
	const struct node *n = cluster_node(c, vm_copy_host(vm));

	return n ? n->name : NULL;
}

/* NULL: no VM has that host. */
static char *vms_with(const struct cluster *c, const char *host,
		      const char *(*host_of)(const struct cluster *c, const struct vm *vm))
{
	struct buffer names = {0};
	size_t count = 0;

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		const char *holder = host_of(c, vm);

		if (holder && strcmp(holder, host) == 0 && count++ < VMS_NAMED)
			buffer_join(&names, ", ", "%s", vm->name);
	}
	if (count > VMS_NAMED)
		buffer_printf(&names, " and %zu more", count - VMS_NAMED);
	return names.data;
}

static char *warning_of(const struct cluster *c, const char *host, const char *without_other_host)
{
	_cleanup_free_ char *disks = vms_with(c, host, local_host_name);
	_cleanup_free_ char *replicas = vms_with(c, host, host_of_replica);
	struct buffer text = {0};

	if (disks)
		buffer_printf(
		    &text,
		    "DO NOT WIPE %s YET: only its own drives have the current disks of %s. "
		    "Copy them from there; a replica or a backup is older",
		    host, disks);
	if (replicas)
		buffer_join(&text, ". ",
			    "%s has the replicas of %s: where no other host can keep one, %s", host,
			    replicas, without_other_host);
	return text.data;
}

char *removal_warning(const struct cluster *c, const char *host)
{
	return warning_of(c, host, "the replication ends, and needs 'hvcluster replica add' again");
}

char *replacement_warning(const struct cluster *c, const char *host)
{
	if (!gate_open(c, GATE_CONSEQUENCES) || !c->tuning.copy_replace_us)
		return removal_warning(c, host);
	return warning_of(c, host, "the new machine gets it once it has the VM's local storage");
}
