/* SPDX-License-Identifier: GPL-2.0-or-later */
/* replica_world.h - two paired clusters, `east` and `west`. Commands go to the one that AT() names. */
#ifndef HV_TESTS_REPLICA_WORLD_H
#define HV_TESTS_REPLICA_WORLD_H

#include "resource/controller/replica/query.h"
#include "resource/state/level.h"
#include "tests/unit/backup_world.h"

#define HOW(name) HV__REPLICA_SWITCH__HOW__##name
#define AT(site) (w = (site))
#define GIB (UINT64_C(1) << 30)
#define assert_ok() cr_assert_eq(w->rc, HV_OK, "%s", w->text)
#define assert_refused(code, words)                                                                \
	cr_assert(w->rc == (code) && strstr(w->text, words), "%s: %s", hv_rc_name(w->rc), w->text)
#define assert_role(site, name, expected)                                                          \
	cr_assert_str_eq(replica_role_name(replica(site, name)->role),                             \
			 replica_role_name(ROLE(expected)))

static struct world *east, *west;
static uint32_t sites_level = HV_LEVEL; /* of both */

static inline void free_sites(void)
{
	world_free(east);
	world_free(west);
}

static inline struct world *other(const struct world *site)
{
	return site == east ? west : east;
}

static inline char *name_of(const struct world *site)
{
	return site == east ? "east" : "west";
}

static inline ProtobufCBinaryData ca_of(const struct world *site)
{
	static uint8_t cas[2][32] = {{0xea}, {0x0e}};

	return (ProtobufCBinaryData){32, cas[site == west]};
}

static inline const struct vm_replica *replica(const struct world *site, const char *name)
{
	cr_assert(vm_replica(vm(site, name)), "%s has no replica of %s", name_of(site), name);
	return vm(site, name)->replica;
}

static inline Hv__SiteGrant grant_of(uint64_t quota_bytes)
{
	static char *storages[] = {"vms"};
	Hv__SiteGrant grant = HV__SITE_GRANT__INIT;

	grant.n_storages = 1;
	grant.storages = storages;
	grant.quota_bytes = quota_bytes;
	return grant;
}

static inline Hv__SiteAdd site_to_add(const struct world *site)
{
	static Hv__SiteHost host = HV__SITE_HOST__INIT, *hosts = &host;
	Hv__SiteAdd add = HV__SITE_ADD__INIT;

	host.name = "host1";
	add.name = name_of(site);
	add.ca = ca_of(site);
	add.n_hosts = 1;
	add.hosts = &hosts;
	return add;
}

static inline struct world *site_with_storage(void)
{
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;

	AT(world_of_level(3, sites_level));
	add.name = "vms";
	add.kind = (char *)storage_kind_name(STORAGE_KIND_FOLDER);
	add.place = "/srv/vms";
	SEND(STORAGE_ADD, storage_add, add);
	assert_ok();
	return w;
}

static inline void propose_news(struct world *site, Hv__SiteHeard *news)
{
	Hv__Event ev = HV__EVENT__INIT;
	const char *why = "";

	ev.proposer = 1;
	ev.body_case = HV__EVENT__BODY_SITE_HEARD;
	ev.site_heard = news;
	if (!news)
		return;
	cr_assert(event_valid(&ev, &why), "%s", why);
	cr_assert_lt(hv__event__get_packed_size(&ev), HV_EVENT_MAX);
	step(site, &ev, 1);
	message_freep(&news);
}

static inline Hv__VmAdd definition_of(const Hv__ReplicaWord *word)
{
	Hv__VmAdd add = HV__VM_ADD__INIT;

	add.name = word->name;
	add.uuid = word->uuid;
	add.xml = "<domain/>";
	add.mem_mib = 512;
	add.vcpus = 1;
	return add;
}

static inline void answers_offers(struct world *site, const Hv__SiteWord *word)
{
	for (size_t i = 0; word && i < word->n_vms; i++) {
		_cleanup_message_ Hv__KeepDuty *grant =
		    replica_wanted(site->c, name_of(other(site)), word->vms[i]);
		Hv__ReplicaAccept accept = HV__REPLICA_ACCEPT__INIT;
		Hv__VmAdd copy = definition_of(word->vms[i]);

		accept.site = name_of(other(site));
		accept.word = word->vms[i];
		accept.vm = &copy;
		AT(site);
		if (grant)
			SEND(REPLICA_ACCEPT, replica_accept, accept);
	}
}

/* The site asks the other one, and answers its offers. Returns whether anything was new. */
static inline bool asks(struct world *site)
{
	_cleanup_message_ Hv__SiteWord *word = site_word(other(site)->c, name_of(site), "");
	Hv__SiteHeard *news = site_news(site->c, name_of(other(site)), site->index, word, "gone");
	uint64_t before = site->index;

	propose_news(site, news);
	answers_offers(site, word);
	return site->index != before;
}

static inline void sites_talk(void)
{
	struct world *present = w;

	for (int round = 0; asks(west) + asks(east); round++)
		cr_assert_lt(round, 10, "there is always news");
	AT(present);
}

static inline void hears_nothing(struct world *site)
{
	propose_news(site, site_news(site->c, name_of(other(site)), site->index, NULL, "no route"));
}

static inline void with_sites(void)
{
	Hv__SiteGrant grant = grant_of(0);

	east = site_with_storage();
	west = site_with_storage();
	for (int i = 0; i < 2; i++) {
		Hv__SiteAdd add = site_to_add(other(AT(i ? east : west)));

		add.grant = &grant;
		SEND(SITE_ADD, site_add, add);
		assert_ok();
	}
	sites_talk();
}

/* On the heap; NULL: no host has one. */
static inline Hv__ReplicaDuty *duty_of(const struct world *site, const char *name)
{
	const struct vm_replica *r = vm(site, name)->replica;

	return r ? replica_duty(site->c, vm(site, name), r->keeper ? r->keeper : r->sender) : NULL;
}

static inline void report_with(struct world *site, const char *name, Hv__ReplicaSeen seen,
			       Hv__VmAdd *definition)
{
	const struct vm_replica *r = vm(site, name)->replica;
	Hv__ReplicaReport report = HV__REPLICA_REPORT__INIT;
	Hv__ReplicaSeen *list = &seen;
	Hv__Event ev = HV__EVENT__INIT;

	cr_assert(r->keeper || r->sender, "no host has a duty for %s", name);
	seen.uuid = vm(site, name)->uuid;
	seen.serial = seen.serial ? seen.serial : r->serial;
	seen.problem = seen.problem ? seen.problem : "";
	seen.xml = "";
	seen.damage = seen.damage ? seen.damage : "";
	seen.copied_disks = seen.copied_disks ? seen.copied_disks : "";
	seen.lacking_disks = seen.lacking_disks ? seen.lacking_disks : "";
	report.n_vms = 1;
	report.vms = &list;
	report.definition = definition;
	ev.body_case = HV__EVENT__BODY_REPLICA_REPORT;
	ev.replica_report = &report;
	step(site, &ev, r->keeper ? r->keeper : r->sender);
}

/* The VM's sender or keeper reports. */
#define SAYS(site, name, ...) report_with(site, name, (Hv__ReplicaSeen){__VA_ARGS__}, NULL)

static inline hv_op_id replica_add(char *name, Hv__ReplicaSettings *settings)
{
	Hv__ReplicaAdd add = HV__REPLICA_ADD__INIT;
	_cleanup_free_ char *link = hv_xasprintf("%llx", (unsigned long long)w->index);

	add.vm = name;
	add.site = name_of(other(w));
	add.link = link;
	add.settings = settings;
	SEND(REPLICA_ADD, replica_add, add);
	return w->op;
}

static inline void replica_remove(char *name)
{
	Hv__ReplicaRemove remove = HV__REPLICA_REMOVE__INIT;

	remove.vm = name;
	SEND(REPLICA_REMOVE, replica_remove, remove);
}

static inline void site_remove(bool force)
{
	Hv__SiteRemove remove = HV__SITE_REMOVE__INIT;

	remove.name = name_of(other(w));
	remove.force = force;
	SEND(SITE_REMOVE, site_remove, remove);
}

/* `name` NULL: all VMs of the other site. */
static inline hv_op_id replica_switch(struct world *site, Hv__ReplicaSwitch__How how, char *name)
{
	Hv__ReplicaSwitch request = HV__REPLICA_SWITCH__INIT;

	AT(site);
	request.how = how;
	request.vms = &name;
	request.n_vms = name != NULL;
	request.site = name ? "" : name_of(other(site));
	SEND(REPLICA_SWITCH, replica_switch, request);
	return w->op;
}

/* The VM runs on host2 of east, and west has a whole copy. */
static inline void replicated(char *name)
{
	running_vm(AT(east), name, 2);
	replica_add(name, NULL);
	assert_ok();
	sites_talk();
	SAYS(west, name, .whole = true, .disk_bytes = 10 * GIB);
	SAYS(east, name, .whole = true, .disk_bytes = 10 * GIB);
}

static inline void with_web1(void)
{
	with_sites();
	replicated("web1");
}

static inline void keeper_closes(struct world *site, const char *name, uint64_t last_round)
{
	SAYS(site, name, .whole = true, .closed = true, .last_round = last_round);
	SAYS(site, name, .released = true);
}

/* West takes the VM over and runs it. East has not heard of that. */
static inline void fails_over(char *name)
{
	replica_switch(west, HOW(UNPLANNED), name);
	assert_ok();
	keeper_closes(west, name, 0);
	all_succeed(west);
}

/* Returns the number of the last round. */
static inline uint64_t sends_last_round(struct world *site, const char *name)
{
	uint64_t round = replica(site, name)->serial;

	SAYS(site, name, .read = true);
	SAYS(site, name, .read = true, .whole = true, .last_round = round);
	return round;
}

static inline void send_task(char *kind, char *name, char *new_name, bool tests)
{
	Hv__ReplicaWord word = {.name = new_name,
				.uuid = (char *)uuid_of(new_name ? new_name : "")};
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmAdd add = definition_of(&word);

	files.start = tests;
	task.kind = kind;
	task.name = new_name ? new_name : name;
	task.other = new_name ? name : "";
	task.create = new_name ? &add : NULL;
	task.new_uuid = true;
	task.node = "host1";
	task.tests_replica = tests;
	task.data = message_pack(&files.base);
	SEND(VM_TASK, vm_task, task);
	free(task.data.data);
}

static inline void steps_succeed(void)
{
	while (running(w, OP_TASK_STEP, 0))
		result_of(w, running(w, OP_TASK_STEP, 0), HV_OK, ABSENT, "");
}

static inline void power_cut(struct world *site)
{
	for (hv_node_id id = 1; id <= 3; id++)
		rebooted(site, id);
	view(site, "123", "", false);
	for (hv_node_id id = 1; id <= 3; id++)
		report(site, id, "");
}

/* The first `hosts` hosts give this verdict. */
static inline void west_judges_web1(hv_node_id hosts, char *obstacle)
{
	Hv__VmFitness verdict = HV__VM_FITNESS__INIT, *list = &verdict;
	Hv__FitnessSeen seen = HV__FITNESS_SEEN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	verdict.uuid = vm(west, "web1")->uuid;
	verdict.definition = vm_definition(vm(west, "web1"));
	verdict.obstacle = obstacle;
	seen.n_vms = 1;
	seen.vms = &list;
	ev.body_case = HV__EVENT__BODY_FITNESS_SEEN;
	ev.fitness_seen = &seen;
	for (hv_node_id id = 1; id <= hosts; id++)
		step(west, &ev, id);
}

#endif
