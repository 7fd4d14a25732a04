/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/check/gather.h"

#include "base/clock.h"
#include "proto/ipc.h"
#include "proto/network_name.h"
#include "setup/check/codes.h"
#include "setup/check/parallel.h"
#include "setup/check/probe.h"
#include "setup/corosync_conf.h"

#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <string.h>

#define LIBVIRT_TLS_PORT 16514
#define LIBVIRT_TCP_PORT 16509

/* ---- plans */

static bool node_valid(const Hv__CheckNode *n)
{
	for (size_t i = 0; i < n->n_links; i++)
		if (strlen(n->links[i]) > HV_NAME_MAX)
			return false;
	return hv_name_valid(n->name) && n->n_links <= RING_LINKS &&
	       strlen(n->libvirt_address) <= HV_NAME_MAX &&
	       strlen(n->tunnel_address) <= HV_NAME_MAX &&
	       strlen(n->migration_address) <= HV_NAME_MAX && n->migration_port <= UINT16_MAX;
}

bool gather_path_valid(const char *path)
{
	return (*path == '/' || strncmp(path, HV_POOL, strlen(HV_POOL)) == 0) &&
	       strlen(path) <= HV_PATH_MAX;
}

static bool storage_valid(const Hv__CheckStorage *s)
{
	return gather_path_valid(s->path) && strlen(s->sample) <= NAME_MAX &&
	       !strchr(s->sample, '/');
}

bool gather_plan_valid(const Hv__CheckPlan *plan)
{
	bool valid = plan->n_nodes <= HV_MAX_NODES && plan->n_storage <= CHECK_STORAGE_MAX &&
		     (!plan->run || plan->self < plan->n_nodes) &&
		     plan->tunnel_mtu <= PRIVATE_MTU_MAX &&
		     (unsigned)plan->round <= HV__CHECK_ROUND__CHECK_ROUND_CLEAN;

	for (size_t i = 0; valid && i < plan->n_nodes; i++)
		valid = node_valid(plan->nodes[i]);
	for (size_t i = 0; valid && i < plan->n_storage; i++)
		valid = storage_valid(plan->storage[i]);
	return valid;
}

void gather_plan_add(Hv__CheckPlan *plan, const char *path)
{
	Hv__CheckStorage *storage;

	for (size_t i = 0; i < plan->n_storage; i++)
		if (strcmp(plan->storage[i]->path, path) == 0)
			return;
	if (plan->n_storage >= CHECK_STORAGE_MAX)
		return;
	storage = MESSAGE_NEW(check_storage);
	storage->path = hv_xstrdup(path);
	MESSAGE_APPEND(plan, storage, storage);
}

void gather_plan_add_mounts(Hv__CheckPlan *plan)
{
	static const char *const shared[] = {"nfs",   "nfs4",		"cifs",
					     "smb3",  "ceph",		"gfs2",
					     "ocfs2", "fuse.glusterfs", "fuse.ceph-fuse"};
	FILE *table = setmntent("/proc/self/mounts", "re");

	for (const struct mntent *m; table && (m = getmntent(table));)
		for (size_t i = 0; i < ARRAY_SIZE(shared); i++)
			if (strcmp(m->mnt_type, shared[i]) == 0 &&
			    strlen(m->mnt_dir) <= HV_PATH_MAX)
				gather_plan_add(plan, m->mnt_dir);
	if (table)
		endmntent(table);
}

/* ---- facts */

static void start_storage(struct parallel *p, const Hv__CheckPlan *plan, Hv__HostFacts *f)
{
	for (size_t i = 0; i < plan->n_storage; i++) {
		Hv__StorageFacts *storage = MESSAGE_NEW(storage_facts);

		storage->path = hv_xstrdup(plan->storage[i]->path);
		storage->sample = hv_xstrdup(plan->storage[i]->sample);
		storage->hangs = true;
		MESSAGE_APPEND(f, storage, storage);
	}
	for (size_t i = 0; i < f->n_storage; i++)
		parallel_start(p, &f->storage[i], probe_storage, plan);
}

static void start_own(struct parallel *p, const Hv__CheckPlan *plan, Hv__HostFacts *f)
{
	f->system = MESSAGE_NEW(system_facts);
	f->system->error = hv_xstrdup(PARALLEL_NO_ANSWER);
	parallel_start(p, &f->system, probe_system, NULL);
	if (!plan->run) /* a host that has not joined learns nothing about the key */
		return;
	f->corosync = MESSAGE_NEW(corosync_facts);
	f->corosync->error = hv_xstrdup(PARALLEL_NO_ANSWER);
	parallel_start(p, &f->corosync, probe_corosync, plan);
}

static void start_tunnel(struct parallel *p, const Hv__CheckPlan *plan, Hv__HostFacts *f)
{
	if (!plan->run || !plan->tunnel_mtu || !*plan->nodes[plan->self]->tunnel_address ||
	    plan->round == HV__CHECK_ROUND__CHECK_ROUND_CLEAN)
		return;
	f->tunnel = MESSAGE_NEW(tunnel_facts);
	f->tunnel->error = hv_xstrdup(PARALLEL_NO_ANSWER);
	parallel_start(p, &f->tunnel, probe_tunnel, plan);
}

static void start_port(struct parallel *p, Hv__PortFacts **slot, const char *address, uint32_t port,
		       void (*probe)(void *, const void *))
{
	if (!*address || !port)
		return;
	*slot = MESSAGE_NEW(port_facts);
	(*slot)->address = hv_xstrdup(address);
	(*slot)->port = port;
	(*slot)->error = hv_xstrdup(PARALLEL_NO_ANSWER);
	parallel_start(p, slot, probe, NULL);
}

static void add_ping(Hv__PeerFacts *f, const char *address)
{
	Hv__PingFacts *ping;

	if (!*address)
		return;
	for (size_t i = 0; i < f->n_pings; i++)
		if (strcmp(f->pings[i]->address, address) == 0)
			return;
	ping = MESSAGE_NEW(ping_facts);
	ping->address = hv_xstrdup(address);
	MESSAGE_APPEND(f, pings, ping);
}

static Hv__PeerFacts *start_peer(struct parallel *p, const Hv__CheckPlan *plan, uint32_t index)
{
	const Hv__CheckNode *n = plan->nodes[index];
	Hv__PeerFacts *f = MESSAGE_NEW(peer_facts);

	f->node = index;
	f->name = MESSAGE_NEW(name_facts);
	parallel_start(p, &f->name, probe_name, n->name);
	for (size_t i = 0; i < n->n_links; i++)
		add_ping(f, n->links[i]);
	start_port(p, &f->join, f->n_pings ? f->pings[0]->address : "", JOIN_PORT, probe_port);
	add_ping(f, n->migration_address);
	for (size_t i = 0; i < f->n_pings; i++)
		parallel_start(p, &f->pings[i], probe_ping, NULL);
	start_port(p, &f->libvirt, n->libvirt_address,
		   plan->tls ? LIBVIRT_TLS_PORT : LIBVIRT_TCP_PORT,
		   plan->tls ? probe_libvirt_tls : probe_port);
	if (n->own_network && plan->self < plan->n_nodes && plan->nodes[plan->self]->own_network)
		start_port(p, &f->own_network, n->migration_address, JOIN_PORT, probe_port);
	/* libvirt takes the lowest free port, so a connection to the last one disturbs no migration. */
	start_port(p, &f->migration, n->migration_address, n->migration_port, probe_idle_port);
	return f;
}

Hv__HostFacts *gather_facts(const Hv__CheckPlan *plan)
{
	Hv__HostFacts *f = MESSAGE_NEW(host_facts);
	struct parallel p = {0};

	f->began_wall_ms = wall_ms();
	start_storage(&p, plan, f);
	start_tunnel(&p, plan, f);
	if (plan->round == HV__CHECK_ROUND__CHECK_ROUND_OWN)
		start_own(&p, plan, f);
	if (plan->round == HV__CHECK_ROUND__CHECK_ROUND_PEERS)
		for (uint32_t i = 0; i < plan->n_nodes; i++)
			if (i != plan->self && plan->nodes[i]->up)
				MESSAGE_APPEND(f, peers, start_peer(&p, plan, i));
	parallel_wait(&p, GATHER_MS);
	f->ended_wall_ms = wall_ms();
	return f;
}
