/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One seed on a shared LUN: the cluster, its administrator, the faults, and the end. */
#include "tests/sim/lun.h"

#include "proto/message.h"
#include "resource/state/lun.h"

#include <stdarg.h>
#include <stdio.h>

#define TICK_US (HV_US_PER_S / 2)
#define FAULTS_US (900 * HV_US_PER_S)
#define HEALING_US (2400 * HV_US_PER_S)
#define EVIDENCE_US (30 * HV_US_PER_S) /* a fault that has ended may still lead to a fence */
#define EPOCH_MS 1700000000000ULL
#define COMMAND(w, BODY, member, message)                                                          \
	SAN_EVENT(w, NULL, COMMAND, command,                                                       \
		  (&(Hv__Command){.base.descriptor = &hv__command__descriptor,                     \
				  .actor = (char *)"root",                                         \
				  .grantee = (char *)"",                                           \
				  .body_case = HV__COMMAND__BODY_##BODY,                           \
				  .member = (message)}))

static char host_names[SAN_HOSTS][8] = {"host1", "host2", "host3"};
static uint64_t present_seed;

void san_fail(struct san *w, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (!w->failure)
		w->failure = hv_xvasprintf(fmt, ap);
	va_end(ap);
}

void san_trace(const struct san *w, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	if (!w->trace)
		return;
	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	printf("%8llu %s\n", (unsigned long long)(w->now_us / HV_US_PER_MS), text);
}

/* ---- the brain */

void san_step(struct san *w, struct san_host *h, Hv__Event ev)
{
	struct action_list out;
	const char *bad;

	for (int i = 0; !h && i < SAN_HOSTS; i++)
		if (san_is_member(w, &w->hosts[i]))
			h = &w->hosts[i];
	if (!h)
		return;
	ev.proposer = h->id;
	ev.at_us = w->now_us;
	ev.wall_ms = EPOCH_MS + w->now_us / HV_US_PER_MS;
	ev.incarnation = h->boot;
	ev.seq = ev.body_case == HV__EVENT__BODY_VIEW ? 0 : ++h->seq;
	action_list_init(&out);
	brain_step(w->c, cluster_index(w->c) + 1, &ev, &out);
	for (size_t i = 0; i < out.count; i++) {
		const struct action *a = &out.items[i];
		const struct journal_line *l =
		    a->kind == ACTION_JOURNAL ? cluster_journal(w->c, a->op) : NULL;

		if (a->kind == ACTION_REPLY)
			w->reply = (struct action){.rc = a->rc, .lun_result = a->lun_result};
		if (l)
			san_trace(w, "%s: %s -> %s: %s", l->object, l->from, l->to, l->cause);
		if (l && strcmp(l->to, "skipped") == 0)
			san_fail(w, "an event is malformed: %s", l->cause);
	}
	action_list_done(&out);
	bad = prng_chance(&w->prng, 20) ? brain_check(w->c) : luns_check(w->c);
	if (bad)
		san_fail(w, "entry %llu: %s", (unsigned long long)cluster_index(w->c), bad);
}

static void reload_brain(struct san *w)
{
	struct image *image = brain_encode(w->c);
	const char *why = "";
	struct cluster *c = brain_decode(image, &why);

	image_unref(image);
	if (!c) {
		san_fail(w, "I4: %s", why);
		return;
	}
	cluster_free(w->c);
	w->c = c;
}

/* ---- the administrator and the faults */

static unsigned draw(struct san *w, unsigned least, unsigned most)
{
	return (unsigned)prng_range(&w->prng, least, most);
}

static uint64_t in_seconds(struct san *w, unsigned least, unsigned most)
{
	return w->now_us + draw(w, least, most) * HV_US_PER_S;
}

static void not_before(uint64_t *until_us, uint64_t at_us)
{
	if (*until_us < at_us)
		*until_us = at_us;
}

/* Once the faults have ended, volumes are only removed. */
static void use_volumes(struct san *w, struct san_host *h, int vm)
{
	unsigned volume = draw(w, 1, w->group.last_volume);
	bool spare = w->group.catalog[volume].state != ENTRY_NONE && !san_is_disk(w, volume);

	if (w->faults && spare && w->group.catalog[volume].raw && !h->m.file &&
	    prng_chance(&w->prng, 700)) {
		h->m.file = volume;
		h->m.devices[volume].stage = DEVICE_STALE;
	} else if (!h->m.change.kind && spare && (!w->faults || prng_chance(&w->prng, 400))) {
		h->m.change = (struct san_change){
		    w->faults && prng_chance(&w->prng, 500) ? CHANGE_UNMAP : CHANGE_REMOVE,
		    .volume = volume};
	} else if (!h->m.change.kind && w->faults && prng_chance(&w->prng, 300)) {
		san_shrink_begin(w, h, prng_chance(&w->prng, 600) ? w->vms[vm].base : volume);
	} else if (!h->m.change.kind && w->faults && prng_chance(&w->prng, 35)) {
		h->m.change = (struct san_change){CHANGE_CREATE, .size = 2 * SAN_AHEAD,
						  .vm = w->vms[vm].top ? -1 : vm};
	}
}

static void use_vm(struct san *w, struct san_host *h, int vm)
{
	Hv__VmMigrate migrate = HV__VM_MIGRATE__INIT;
	Hv__VmRestart restart = HV__VM_RESTART__INIT;
	Hv__VmStart start = HV__VM_START__INIT;
	Hv__VmStop stop = HV__VM_STOP__INIT;

	stop.name = start.name = migrate.name = restart.name = w->vms[vm].name;
	migrate.node = host_names[h->id - 1];
	if (cluster_vm(w->c, w->vms[vm].uuid)->intent == INTENT_STOPPED) {
		if (prng_chance(&w->prng, 100))
			COMMAND(w, VM_START, vm_start, &start);
	} else if (!w->faults)
		return;
	else if (prng_chance(&w->prng, 6))
		COMMAND(w, VM_STOP, vm_stop, &stop);
	else if (prng_chance(&w->prng, 40))
		COMMAND(w, VM_MIGRATE, vm_migrate, &migrate);
	else if (prng_chance(&w->prng, 3))
		COMMAND(w, VM_RESTART, vm_restart, &restart);
	else if (w->vms[vm].top && h->m.qemus[vm].state == QEMU_RUNS && prng_chance(&w->prng, 40))
		h->m.qemus[vm].merges = true;
}

static void array_fails(struct san *w)
{
	uint64_t end_us = in_seconds(w, 20, 240);

	san_trace(w, "# the array fails");
	w->counts->outages++;
	for (int i = 0; i < SAN_HOSTS; i++)
		not_before(&w->hosts[i].paths_back_us, end_us + draw(w, 0, 45) * HV_US_PER_S);
}

static bool all_are_online(const struct san *w)
{
	for (const struct san_host *h = w->hosts; h < w->hosts + SAN_HOSTS; h++)
		if (!san_is_member(w, h) || cluster_node(w->c, h->id)->state != NODE_ONLINE)
			return false;
	return true;
}

static void inject(struct san *w, struct san_host *h)
{
	unsigned kind = draw(w, 0, 13);
	uint64_t until_us = in_seconds(w, 2, prng_chance(&w->prng, 400) ? 240 : 30);

	if (kind == 0) {
		array_fails(w);
	} else if (kind <= 2) {
		san_trace(w, "# host%u loses its paths", h->id);
		not_before(&h->paths_back_us, until_us);
		not_before(&h->faulty_us, until_us + EVIDENCE_US);
	} else if (kind <= 4 && h->m.writes) {
		san_trace(w, "# lvm hangs on host%u", h->id);
		not_before(&h->m.hangs_us, until_us);
		not_before(&h->faulty_us, until_us + EVIDENCE_US);
	} else if (kind == 5 && all_are_online(w)) {
		san_trace(w, "# host%u loses its power", h->id);
		san_power_off(w, h, draw(w, 1, 30));
	} else if (kind == 6 && all_are_online(w)) {
		san_trace(w, "# host%u is cut off", h->id);
		h->back_us = until_us;
	} else if (kind <= 10) {
		san_trace(w, "# lun-server crashes on host%u", h->id);
		san_server_crash(w, h);
	} else {
		san_trace(w, "# unused devices stay busy on host%u", h->id);
		h->m.lingers_us = until_us;
	}
}

static void tick(struct san *w)
{
	struct san_host *h = &w->hosts[draw(w, 0, SAN_HOSTS - 1)];
	uint64_t due_us = brain_next_deadline_us(w->c);
	int vm = (int)draw(w, 0, SAN_VMS - 1);

	w->now_us += TICK_US;
	if (due_us && due_us <= w->now_us)
		SAN_EVENT(w, NULL, TICK, tick, &(Hv__Tick)HV__TICK__INIT);
	for (int i = 0; i < SAN_HOSTS; i++)
		san_host_work(w, &w->hosts[i]);
	if (h->off || !w->vms[vm].base)
		return;
	use_volumes(w, h, vm);
	use_vm(w, h, vm);
	if (!w->faults)
		return;
	if (prng_chance(&w->prng, h->m.writes && !h->m.hangs_us && san_has_paths(w, h) ? 80 : 6))
		inject(w, h);
	if (prng_chance(&w->prng, 1))
		reload_brain(w);
}

/* ---- the beginning */

static void set(struct san *w, const char *key, const char *value)
{
	Hv__SettingSet m = HV__SETTING_SET__INIT;

	m.key = (char *)key;
	m.value = (char *)value;
	COMMAND(w, SETTING_SET, setting_set, &m);
	hv_assert(w->reply.rc == HV_OK);
}

static unsigned first_volume(struct san_group *g)
{
	unsigned volume = ++g->last_volume;

	g->catalog[volume].state = ENTRY_NAMED;
	g->catalog[volume].size = 2 * SAN_AHEAD;
	san_extend(g, volume, 2 * SAN_AHEAD);
	return volume;
}

static void add_vm(struct san *w, int index)
{
	struct san_vm *vm = &w->vms[index];
	char *place = (char *)LUN_PLACES SAN_NAME;
	Hv__VmStart start = HV__VM_START__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	snprintf(vm->name, sizeof(vm->name), "vm%c", '1' + index);
	snprintf(vm->uuid, sizeof(vm->uuid), "00000000-0000-4000-8000-00000000000%c", '1' + index);
	vm->base = first_volume(&w->group);
	add.name = start.name = vm->name;
	add.uuid = vm->uuid;
	add.xml = (char *)"<domain/>";
	add.mem_mib = 1024;
	add.vcpus = 1;
	add.storage = &place;
	add.n_storage = 1;
	COMMAND(w, VM_ADD, vm_add, &add);
	for (struct san_host *h = w->hosts; h < w->hosts + SAN_HOSTS; h++)
		SAN_EVENT(w, h, VMS_ABSENT, vms_absent,
			  (&(Hv__VmsAbsent){.node = h->id,
					    .looked = cluster_index(w->c),
					    .n_uuids = 1,
					    .uuids = &add.uuid}));
	COMMAND(w, VM_START, vm_start, &start);
}

static void found(struct san *w)
{
	Hv__ConfiguredNode nodes[SAN_HOSTS], *list[SAN_HOSTS];
	Hv__NodesConfigured configured = {.n_nodes = SAN_HOSTS, .nodes = list};
	Hv__StorageAdd storage = HV__STORAGE_ADD__INIT;
	Hv__FenceAdd device = HV__FENCE_ADD__INIT;

	w->c = cluster_new();
	first_volume(&w->group);
	for (unsigned i = 0; i < SAN_HOSTS; i++) {
		w->hosts[i] = (struct san_host){.id = i + 1, .boot = 1, .boot_id = "boot-1"};
		nodes[i] = (Hv__ConfiguredNode){.id = i + 1, .name = host_names[i], .votes = 1};
		list[i] = &nodes[i];
	}
	SAN_EVENT(w, w->hosts, NODES_CONFIGURED, nodes_configured, &configured);
	san_send_view(w);
	while (!all_are_online(w))
		tick(w);
	set(w, "fence_test_interval_s", "0");
	set(w, "quarantine_fences", "0");
	if (prng_chance(&w->prng, 700))
		set(w, "fence_window_s", "0");
	if (prng_chance(&w->prng, 400))
		set(w, "storage_loss", "fence");
	device.device = (char *)"bmc";
	device.agent = (char *)"fence_sim";
	device.level = 1;
	for (int i = 0; i < SAN_HOSTS; i++) {
		device.node = host_names[i];
		COMMAND(w, FENCE_ADD, fence_add, &device);
	}
	storage.name = (char *)SAN_NAME;
	storage.kind = (char *)"lvm";
	storage.place = (char *)LUN_PLACES SAN_NAME;
	storage.source = (char *)"36001405aa";
	COMMAND(w, STORAGE_ADD, storage_add, &storage);
	for (int vm = 0; vm < SAN_VMS; vm++)
		add_vm(w, vm);
}

/* ---- the end */

static const char *unhealed(const struct san *w)
{
	const struct lun *l = cluster_lun(w->c, SAN_NAME);

	if (!all_are_online(w))
		return "a host is not online";
	for (int i = 0; i < SAN_VMS; i++) {
		const struct vm *vm = cluster_vm(w->c, w->vms[i].uuid);

		if (vm->state != VM_RUNNING || w->hosts[vm->node - 1].m.qemus[i].state != QEMU_RUNS)
			return "a VM does not run";
		if (w->used[w->vms[i].top ? w->vms[i].top : w->vms[i].base] < SAN_IMAGE)
			return "a guest stays paused for room";
	}
	for (int e = 0; e < SAN_EXTENTS; e++)
		if (w->group.owner[e] && !san_is_disk(w, w->group.owner[e]))
			return "extents cannot be freed";
	for (const struct san_host *h = w->hosts; h < w->hosts + SAN_HOSTS; h++)
		if (l->holder || h->m.change.kind ||
		    lun_count_holds(l, h->id) != (uint32_t)__builtin_popcountll(san_wanted(w, h)))
			return "a claim is left over";
	return NULL;
}

static void run_seed(struct san *w)
{
	prng_seed(&w->prng, present_seed);
	found(w);
	w->faults = true;
	while (!w->failure && w->now_us < FAULTS_US)
		tick(w);
	w->faults = false;
	while (!w->failure && w->now_us < FAULTS_US + HEALING_US && unhealed(w))
		tick(w);
	if (unhealed(w))
		san_fail(w, "L1: %s", unhealed(w));
	if (w->trace && w->failure) {
		_cleanup_free_ char *dump = brain_dump(w->c);

		fputs(dump, stdout);
	}
	for (int i = 0; i < SAN_HOSTS; i++)
		message_freep(&w->hosts[i].late);
	cluster_free(w->c);
}

static void name_seed(const char *file, int line, const char *what)
{
	printf("seed %llu: %s:%d: %s\n", (unsigned long long)present_seed, file, line, what);
	fflush(stdout);
}

int san_run(uint64_t first, uint64_t last, bool trace)
{
	struct san_counts n = {0};

	hv_on_panic = name_seed;
	for (present_seed = first; present_seed <= last; present_seed++) {
		struct san w = {.now_us = HV_US_PER_S, .trace = trace, .counts = &n};

		run_seed(&w);
		if (w.failure) {
			printf("seed %llu: %s\n", (unsigned long long)present_seed, w.failure);
			free(w.failure);
			return 1;
		}
	}
	printf("all hold: %llu creations, %llu removals, %llu growths, %llu shrinks, %llu unmaps, "
	       "%llu merges, %llu migrations, %llu fences (%llu for the lock), %llu outages, %llu "
	       "late writes, %llu "
	       "late requests, %llu stale sizes\n",
	       n.creates, n.removals, n.growths, n.shrinks, n.unmaps, n.merges, n.migrations,
	       n.fences, n.blockers, n.outages, n.late_writes, n.late_requests, n.stale_sizes);
	return 0;
}
