/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The clusters of the law, with two guests a host and the default settings, and the truth about them. */
#include "tests/sim/law_priv.h"
#include "tests/sim/vms_admin.h"

#include <string.h>

#define GUEST_MIB 256
#define WITNESS_MS 4300 /* after `quorum device add` */
#define STORAGE_LASTS_US (60 * SEC)

const struct law_cluster law_clusters[] = {
    {"bmc", 2, .bmcs = true},	 {"witness", 2, .witness = true}, {"disk", 2, .disk_witness = true},
    {"three", 3, .bmcs = false}, {"four", 4, .bmcs = true},
};

/* ---- the truth */

struct host *law_host_named(struct law *l, const char *name)
{
	LAW_EACH_HOST (l, h)
		if (strcmp(h->name, name) == 0)
			return h;
	return NULL;
}

bool law_linked(struct law *l, const struct host *a, const struct host *b)
{
	return a == b || (!law_host(l, a)->cut && !law_host(l, b)->cut);
}

bool law_daemons_run(const struct host *h)
{
	return process_runs(h) && net_alive(h);
}

bool law_keeper_runs(struct law *l, const struct host *h)
{
	return h->power && law_keeper(l, h)->hangs_until_us <= l->s.now_us;
}

bool law_is_well(struct law *l, const struct host *h)
{
	return law_daemons_run(h) && vms_layer_well(&l->s, h->id) && !law_host(l, h)->cut &&
	       !law_host(l, h)->storage_bad_us;
}

struct host *law_runs_on(struct law *l, int vm)
{
	LAW_EACH_HOST (l, h)
		if (vms_dom(&l->s, h->id, vm)->state == DOM_RUNNING)
			return h;
	return NULL;
}

struct host *law_works_on(struct law *l, int vm)
{
	struct host *h = law_runs_on(l, vm);

	return h && vms_storage_works(&l->s, h->id, vm) ? h : NULL;
}

/* ---- time */

/* From when it decides alone, with all guests, until it boots or its peer does. */
static bool is_last(struct law *l, const struct host *h)
{
	bool has_all = true;

	if (l->s.n != 2 || sim_host(&l->s, 3 - h->id)->power ||
	    law_host(l, h)->powers != h->powers || h->stays_former)
		return false;
	for (int vm = 0; vm < l->n_vms; vm++)
		has_all &= law_runs_on(l, vm) == h;
	return law_host(l, h)->is_last ||
	       (has_all && vms_host_works(h) && !rl_status(h->proc.log)->barrier);
}

/* A boot ends the faults of daemons and of mounts. A cut cable outlasts it. */
static void look_at_host(struct law *l, struct host *h)
{
	struct law_host *own = law_host(l, h);
	struct hyper *y = &vms_of(&l->s)->hyper[h->id - 1];

	if (own->powers != h->powers || !h->power)
		own->storage_bad_us = law_keeper(l, h)->hangs_until_us = 0;
	own->is_last = is_last(l, h);
	own->was_reset |= own->powers != h->powers || !h->power;
	own->has_joined = vms_host_works(h) || (own->has_joined && own->powers == h->powers);
	own->powers = h->powers;
	law_note_lacks(l, h);
	y->fence_cut = law_keeper(l, h)->orders.uplink_lost = own->cut;
	if (own->storage_bad_us && l->s.now_us >= own->storage_bad_us + STORAGE_LASTS_US &&
	    !y->storage_lasts[0] && process_runs(h) && vms_layer_well(&l->s, h->id)) {
		y->storage_lasts[0] = y->storage_lasts[1] = true;
		vms_storage_tell(h->proc.mind);
		mind_wake(h->proc.mind);
	}
	if (process_runs(h) && !vms_layer_well(&l->s, h->id) &&
	    own->daemon.incarnation != h->proc.incarnation)
		vms_tell_health(h->proc.mind);
	for (int vm = 0; vm < l->n_vms; vm++)
		vms_devices_tell(&l->s, h, vm);
	if (process_runs(h))
		law_daemon_look(l, h);
}

static void each_second(struct sim *s, struct host *unused, uint64_t arg)
{
	sim_at(s, SEC, each_second, NULL, 0);
	LAW_EACH_HOST (law_of(s), h)
		look_at_host(law_of(s), h);
}

void law_wait(struct law *l, uint64_t us)
{
	sim_run_until(&l->s, l->s.now_us + us);
}

/* ---- the beginning */

static void equip(struct law *l, struct host *h)
{
	const struct timing timing = {
	    .watchdog_ms = 5000, .lease_ms = 2700, .device_ms = l->s.device ? WITNESS_MS : 0};
	struct vms_world *w = vms_of(&l->s);

	w->host_mem_mib[h->id - 1] = HOST_MEM_MIB;
	w->host_cpus[h->id - 1] = HOST_CPUS;
	w->n_devices[h->id - 1] = l->c.cluster->bmcs;
	w->devices[h->id - 1][0] =
	    (struct device){.kind = DEVICE_BMC, .level = 1, .timeout_s = 20, .name = "bmc"};
	vms_watch_give(&l->s, h->id, &timing);
}

static void build(struct law *l)
{
	const struct law_cluster *c = l->c.cluster;
	struct sim *s = &l->s;
	struct vms_world *w;

	l->options.calm = l->options.probes = l->options.site = l->options.fitness = true;
	l->options.disk_witness = c->disk_witness;
	l->options.n_vms = (unsigned)(l->n_vms = 2 * (int)c->hosts);
	s->n = c->hosts;
	s->device_votes = s->device = c->witness;
	s->wait_for_all = s->two_node = s->n == 2 && !s->device;
	s->snapshot_every = 1000;
	streams_start(s);
	sim_begin(s);
	w = vms_of(s);
	w->swarm = (struct vms_swarm){0};
	w->lease_us = 0;
	w->keep_log = true;
	w->disks_change = 1; /* hosts report their guests' disks */
	w->probes->second_network = w->probes->only_rings_part = false;
	LAW_EACH_HOST (l, h)
		equip(l, h);
}

static void add_guest(struct law *l, struct host *at, int vm)
{
	struct vms_world *w = vms_of(&l->s);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	add.name = w->name[vm];
	add.uuid = w->uuid[vm];
	add.xml = "<domain/>";
	add.storage = vms_storage_of(vm, &add.n_storage);
	add.mem_mib = w->mem_mib[vm] = GUEST_MIB;
	add.vcpus = 1;
	add.started = true;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &add;
	admin_ask(&l->s, at, &cmd, 0);
}

static void configure(struct law *l, struct host *at)
{
	struct ask a;

	for (size_t i = 0; i < l->s.n; i++) {
		ask_init(&a, &l->s);
		ask_missing_device(&a);
		law_wait(l, 200 * MS);
	}
	if (l->c.cluster->disk_witness)
		disk_witness_add(&l->s, at);
	for (int vm = 0; vm < l->n_vms; vm++)
		add_guest(l, at, vm);
}

void law_rack_begin(struct law *l)
{
	const struct law_step *first = &l->c.steps[0];
	struct law_before now;

	build(l);
	if (l->c.n_steps && (first->kind->flags & STEP_AT_BOOT))
		first->kind->happen(l, sim_host(&l->s, first->host));
	LAW_EACH_HOST (l, h)
		host_power_on(&l->s, h);
	each_second(&l->s, NULL, 0);
	law_wait(l, 8 * SEC);
	if (admin_host(&l->s))
		configure(l, admin_host(&l->s));
	law_wait(l, 20 * SEC);
	LAW_EACH_HOST (l, h)
		if (!vms_host_works(h) ||
		    (h->stays_former && cluster_feature(h->proc.mind->c) != h->speaks))
			sim_fail(&l->s, "L1: %s is no member of a new cluster at its level",
				 h->name);
	law_look_before(l, &now);
	for (int vm = 0; vm < l->n_vms; vm++)
		if (!now.works_on[vm] || !now.protected[vm])
			sim_fail(&l->s, "L1: vm%d is down or unprotected in a healthy cluster", vm);
}
