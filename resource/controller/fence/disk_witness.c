/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/disk_witness.h"

#include "fence/fence_plan.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/maintenance/drill.h"
#include "resource/controller/members/list_change.h"
#include "resource/state/zone.h"

const struct storage *disk_witness_storage(const struct cluster *c)
{
	return cluster_storage_by_name(c, cluster_setting(c, DISK_WITNESS));
}

static size_t voters(const struct cluster *c)
{
	size_t count = 0;

	for (size_t i = 0; i < c->n_nodes; i++)
		count += c->nodes[i]->votes > 0;
	return count;
}

const struct node *disk_witness_peer(const struct cluster *c, hv_node_id self)
{
	const struct node *own = cluster_node(c, self);

	if (!own || !own->votes || voters(c) != 2)
		return NULL;
	for (size_t i = 0; i < c->n_nodes; i++)
		if (c->nodes[i] != own && c->nodes[i]->votes)
			return c->nodes[i];
	return NULL;
}

static const char *host_obstacle(const struct cluster *c, const struct node *n,
				 const struct storage *s)
{
	if (!storage_is_for(s, n->name))
		return "only one of the hosts uses that storage";
	if (cluster_must_see(c, n, FENCE_PLAN_WATCHDOG_LEVEL))
		return "fence_proof or 'fence level' accepts no watchdog as a proof";
	/* A host that such a device has fenced runs on, and could still win on the witness. */
	for (size_t i = 0; i < n->n_devices; i++)
		if (fence_device_leaves_running(n->devices[i]))
			return "a fence device that leaves its host running, such as fence_scsi, "
			       "could choose the other host";
	return NULL;
}

const char *disk_witness_obstacle(const struct cluster *c, const char *name)
{
	const struct storage *s = cluster_storage_by_name(c, name);
	const char *why = NULL;

	if (!s)
		return "there is no such storage";
	if (!storage_kind_has(s->kind, CAN_SHARE | CAN_MAKE))
		return "the storage is no shared folder, NFS share, Ceph pool or shared LUN";
	if (s->automatic)
		return "the storage would go with its last VM: make it last with 'hvcluster "
		       "storage add'";
	if (voters(c) != 2)
		return "it decides only between exactly two hosts";
	if (c->list.device)
		return "the quorum device decides between the hosts";
	for (size_t i = 0; i < c->n_nodes && !why; i++)
		if (c->nodes[i]->votes)
			why = host_obstacle(c, c->nodes[i], s);
	return why;
}

bool disk_witness_is_in(const struct cluster *c, const char *zone)
{
	const struct storage *s = disk_witness_storage(c);

	return s && zone_same(s->zone, zone) && !disk_witness_obstacle(c, s->name);
}

/* A mark resets the host, which is of no use where time then proves nothing. */
bool disk_witness_is_to_decide(const struct cluster *c, const struct node *n)
{
	return (n->state == NODE_LOST || n->state == NODE_FENCING) && n->barrier &&
	       !n->apart.leased && !n->frozen && is_armed(c) && cluster_watchdog_proves(c, n) &&
	       !drill_distrusts(c, n, WAY_WATCHDOG) && !list_distrusts_time(c);
}
