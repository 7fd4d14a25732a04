/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/nfs_client.h"

#include "base/text.h"
#include "fence/bmc_agent.h"
#include "fence/fence_plan.h"
#include "resource/controller/fence/fence_trust.h"
#include "resource/state/level.h"

#define SHORTEN "shorten the lease on the server"

static const struct nfs_obstacle
    switched_off = {"the setting nfs_lock_release is off",
		    "hvcluster settings set nfs_lock_release on"},
    too_old = {"the host mounts it with NFS 4.0",
	       "drain the host, and mount it with vers=4.1 or vers=4.2"},
    refuses = {"the server refuses calls in the host's name, as it does with Kerberos", SHORTEN},
    silent = {"the server does not answer whether it knows the host",
	      "let the hosts open further TCP connections to the server, or " SHORTEN},
    unknown = {"the server does not know the host by its name",
	       "reboot the host if it was renamed, or " SHORTEN},
    uncertain = {"the server may know the host by a former name", "drain and reboot the host"},
    shared_name = {"another host may have the same name as a client of NFS",
		   "give each host a name of its own, and reboot those that were renamed"},
    no_power = {"the host is fenced neither by a switch of its power nor by its watchdog",
		"give it a BMC, a PDU or a watchdog as its first level, or " SHORTEN},
    no_caller = {"no other host can call the server at the same address and version of NFS",
		 "mount it alike on all hosts, or " SHORTEN};

/* ---- what hosts report */

static enum nfs_state state_of(const Hv__StorageSight *seen)
{
	return seen->nfs_state <= NFS_UNCERTAIN && seen->nfs_lease_s <= NFS_LONGEST_LEASE_S &&
		       nfs_word_valid(seen->nfs_server) && nfs_word_valid(seen->nfs_client)
		   ? (enum nfs_state)seen->nfs_state
		   : NFS_NONE;
}

static void forget_mount(struct storage_sight *sight)
{
	sight->nfs_state = NFS_NONE;
	sight->nfs_lease_s = 0;
	free(steal_ptr(sight->nfs_server));
}

void nfs_client_seen(struct cluster *c, struct node *n, struct storage_sight *sight,
		     const Hv__StorageSight *seen)
{
	forget_mount(sight);
	if (!gate_open(c, GATE_NFS_RELEASE) || state_of(seen) == NFS_NONE)
		return;
	sight->nfs_state = state_of(seen);
	sight->nfs_lease_s = seen->nfs_lease_s;
	text_set(&sight->nfs_server, seen->nfs_server);
	if (!n->nfs_client)
		text_set(&n->nfs_client, seen->nfs_client);
	/* The kernel keeps the name of its first mount, and does not show it. */
	n->nfs_uncertain |=
	    sight->nfs_state == NFS_UNCERTAIN || strcmp(n->nfs_client, seen->nfs_client) != 0;
	node_touch(c, n);
}

bool nfs_client_is_news(const struct cluster *c, const struct node *n,
			const struct storage_sight *sight, const Hv__StorageSight *seen)
{
	if (!gate_open(c, GATE_NFS_RELEASE))
		return false;
	if (sight->nfs_state != state_of(seen))
		return true;
	return sight->nfs_server && (sight->nfs_lease_s != seen->nfs_lease_s ||
				     strcmp(sight->nfs_server, seen->nfs_server) != 0 ||
				     !nfs_may_be_called(n, seen->nfs_client));
}

void nfs_client_booted(struct cluster *c, struct node *n)
{
	for (size_t i = 0; n->nfs_client && i < c->storages.count; i++) {
		struct storage *s = c->storages.items[i];

		if (!nfs_mount_of(s, n->id))
			continue;
		forget_mount(storage_sight_make(s, n->id));
		storage_changed(c, s);
	}
	free(steal_ptr(n->nfs_client));
	n->nfs_uncertain = false;
	node_touch(c, n);
}

/* ---- questions */

const struct storage *nfs_disk_storage(const struct cluster *c, const struct vm *vm, size_t k)
{
	return vm->media_places & 1U << k ? NULL : cluster_storage_of(c, vm->storage[k]);
}

const struct storage_sight *nfs_mount_of(const struct storage *s, hv_node_id node)
{
	const struct storage_sight *sight = s ? storage_sight(s, node) : NULL;

	return sight && sight->nfs_server ? sight : NULL;
}

bool nfs_mounts_from(const struct storage *s, hv_node_id node, const char *server)
{
	const struct storage_sight *mount = nfs_mount_of(s, node);

	return mount && strcmp(mount->nfs_server, server) == 0;
}

uint32_t nfs_lease_s(const struct storage_sight *mount)
{
	return mount->nfs_lease_s ? mount->nfs_lease_s : NFS_USUAL_LEASE_S;
}

bool nfs_may_be_called(const struct node *n, const char *client)
{
	return n->nfs_uncertain || (n->nfs_client && strcmp(n->nfs_client, client) == 0);
}

hv_node_id nfs_caller(const struct cluster *c, const struct node *victim, const struct storage *s)
{
	const struct storage_sight *lost = nfs_mount_of(s, victim->id);

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];
		const struct storage_sight *own = nfs_mount_of(s, n->id);

		/* The marker shows that the address leads both hosts to the same server. */
		if (n != victim && n->state == NODE_ONLINE && n->leaving == NODE_STAYS &&
		    !n->in_transit && !n->said_goodbye && own && own->works &&
		    own->nfs_state == NFS_READY && own->marker == lost->marker &&
		    strcmp(own->nfs_server, lost->nfs_server) == 0)
			return n->id;
	}
	return 0;
}

static uint32_t first_level(const struct node *n)
{
	for (size_t i = 0; i < n->n_devices; i++)
		if (fence_trusts_level(n, n->devices[i]->level))
			return n->devices[i]->level;
	return n->watch.watchdog_ms && !n->both_go_on ? FENCE_PLAN_WATCHDOG_LEVEL : 0;
}

static bool ends_the_boot(const struct node *n, uint32_t level)
{
	bool any = level == FENCE_PLAN_WATCHDOG_LEVEL;

	for (size_t i = 0; i < n->n_devices; i++) {
		const struct fence_device *d = n->devices[i];

		if (d->level != level)
			continue;
		if (d->waited || d->unfence || !fence_agent_switches_power(d->agent))
			return false;
		any = true;
	}
	return any;
}

static bool shares_name(const struct cluster *c, const struct node *n, const struct storage *s)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct storage_sight *mount = nfs_mount_of(s, c->nodes[i]->id);

		if (c->nodes[i] != n && (nfs_may_be_called(c->nodes[i], n->nfs_client) ||
					 (mount && mount->nfs_state == NFS_UNKNOWN)))
			return true;
	}
	return false;
}

const struct nfs_obstacle *nfs_obstacle(const struct cluster *c, const struct node *n,
					const struct storage *s, uint32_t level)
{
	enum nfs_state state = nfs_mount_of(s, n->id)->nfs_state;

	if (!c->tuning.nfs_lock_release)
		return &switched_off;
	if (state == NFS_OLD)
		return &too_old;
	if (state == NFS_REFUSES)
		return &refuses;
	if (state == NFS_SILENT)
		return &silent;
	if (state == NFS_UNKNOWN)
		return &unknown;
	if (state != NFS_READY || n->nfs_uncertain || !n->nfs_client)
		return &uncertain;
	if (shares_name(c, n, s))
		return &shared_name;
	if (!ends_the_boot(n, level ? level : first_level(n)))
		return &no_power;
	return nfs_caller(c, n, s) ? NULL : &no_caller;
}
