/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Storages in the state, and hosts that show them: BEFORE / EVENT / AFTER. */
#include "resource/placement/storage.h"

#include "clusterd/mirrors/rbd_hosts.h"
#include "proto/message.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define VMS "/srv/vms"

struct seen {
	uint64_t marker;
	bool remote, empty;
};
static const struct seen nas = {42, true, false}, failure = {0},
			 by_itself = {STORAGE_NO_MARKER, true, false};

static struct seen bare(hv_node_id id)
{
	return (struct seen){100 + id, false, true};
}

static struct seen own_files(hv_node_id id)
{
	return (struct seen){100 + id, false, false};
}

/* Without a place: the first word of a boot. */
static void show_from(struct world *w, hv_node_id id, const char *place, struct seen seen,
		      const char *address)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__StorageShown body = HV__STORAGE_SHOWN__INIT;
	Hv__StorageSight sight = HV__STORAGE_SIGHT__INIT, *list[] = {&sight};
	_cleanup_free_ char *boot = hv_xstrdup(node(w, id)->boot_id);

	sight.place = (char *)place;
	sight.source = *address ? "hv@mon1" : "";
	sight.address = (char *)address;
	sight.marker = seen.marker;
	sight.remote = seen.remote;
	sight.empty = seen.empty;
	body.boot_id = boot;
	body.sights = list;
	body.n_sights = place ? 1 : 0;
	ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
	ev.storage_shown = &body;
	step(w, &ev, id);
}

static void show(struct world *w, hv_node_id id, const char *place, struct seen seen)
{
	show_from(w, id, place, seen, "");
}

static void all_show(struct world *w, const char *place, struct seen seen)
{
	for (hv_node_id id = 1; id <= 3; id++)
		show(w, id, place, seen);
}

static struct world *three_hosts(void)
{
	struct world *w = world_new(3);

	all_show(w, NULL, failure);
	return w;
}

static void add_with(struct world *w, const char *name, const char *place, uint32_t media_places)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmAdd m = HV__VM_ADD__INIT;
	char *list[] = {(char *)place};

	m.name = (char *)name;
	m.uuid = (char *)uuid_of(name);
	m.xml = (char *)"<domain/>";
	m.mem_mib = 256;
	m.vcpus = 1;
	m.storage = list;
	m.n_storage = 1;
	m.media_places = media_places;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &m;
	command(w, &cmd);
}

static void add(struct world *w, const char *name, const char *place)
{
	add_with(w, name, place, MEDIA_PLACES_KNOWN);
}

static enum hv_rc storage_add(struct world *w, const char *name, const char *place,
			      const char *source, const char *host)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__StorageAdd m = HV__STORAGE_ADD__INIT;
	char *hosts[] = {(char *)host};

	m.name = (char *)name;
	m.kind = source ? "nfs" : "folder";
	m.place = (char *)place;
	m.source = (char *)(source ? source : "");
	m.hosts = hosts;
	m.n_hosts = host ? 1 : 0;
	cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd.storage_add = &m;
	command(w, &cmd);
	return w->rc;
}

static enum hv_rc storage_remove(struct world *w, const char *name, bool force)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__StorageRemove m = HV__STORAGE_REMOVE__INIT;

	m.name = (char *)name;
	m.force = force;
	cmd.body_case = HV__COMMAND__BODY_STORAGE_REMOVE;
	cmd.storage_remove = &m;
	command(w, &cmd);
	return w->rc;
}

static void expect(const struct world *w, const char *place, const char *wanted)
{
	const struct storage *s = cluster_storage_of(w->c, place);
	char words[64];

	cr_assert_not_null(s, "%s", place);
	snprintf(words, sizeof(words), "%s %s %s",
		 storage_standing_word(storage_standing(s, node(w, 1))),
		 storage_standing_word(storage_standing(s, node(w, 2))),
		 storage_standing_word(storage_standing(s, node(w, 3))));
	cr_assert_str_eq(words, wanted);
}

static struct world *web1_on_host1(void)
{
	struct world *w = three_hosts();

	add(w, "web1", VMS);
	all_show(w, VMS, nas);
	vm_start(w, "web1", "host1");
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 1);
	return w;
}

static void lose_host1(struct world *w)
{
	view(w, "23", "", false);
	fence_result(w, 1, HV_OK);
}

/* ---- showing */

Test(storages, a_first_start_waits_for_the_hosts_and_avoids_bare_mount_points)
{
	struct world *w = three_hosts();

	add(w, "web1", VMS);
	vm_start(w, "web1", "");
	show(w, 1, VMS, bare(1));
	show(w, 2, VMS, bare(2));
	assert_vm(w, "web1", VM_PENDING, 0);
	show(w, 3, VMS, nas);
	assert_vm(w, "web1", VM_STARTING, 3);
	expect(w, VMS, "differs differs shown");
	cr_assert(journal_has(w, "node host1", "storage good", "storage bad"));
	all_succeed(w);
	vm_migrate(w, "web1", "host1");
	cr_assert(w->rc != HV_OK && strstr(w->text, "marker"), "%s", w->text);
	show(w, 1, VMS, nas);
	cr_assert(journal_has(w, "node host1", "storage bad", "storage good"));
	world_free(w);
}

Test(storages, a_host_that_does_not_look_holds_nobody_up_for_long)
{
	struct world *w = three_hosts();

	add(w, "web1", VMS);
	vm_start(w, "web1", "");
	show(w, 2, VMS, nas);
	cr_assert_leq(brain_next_deadline_us(w->c), w->now_us + STORAGE_LOOK_US);
	tick(w, STORAGE_LOOK_US / HV_US_PER_MS);
	assert_vm(w, "web1", VM_STARTING, 2);
	expect(w, VMS, "waiting shown waiting");
	world_free(w);
}

Test(storages, a_failover_needs_no_new_look_and_goes_where_the_storage_is)
{
	struct world *w = web1_on_host1();

	show(w, 2, VMS, bare(2));
	lose_host1(w);
	assert_vm(w, "web1", VM_STARTING, 3);
	world_free(w);
}

Test(storages, a_running_vm_stays_on_a_host_that_shows_another_folder)
{
	struct world *w = web1_on_host1();

	set(w, "storage_loss", "fence");
	show(w, 1, VMS, bare(1));
	tick(w, 120000);
	assert_vm(w, "web1", VM_RUNNING, 1);
	cr_assert_eq(running_count(w, OP_FENCE), 0);
	world_free(w);
}

Test(storages, a_host_that_has_booted_shows_again)
{
	struct world *w = web1_on_host1();

	set(w, "fence_lost", "always");
	fenced_and_back(w, 2, "13", "123");
	expect(w, VMS, "shown waiting shown");
	show(w, 2, VMS, failure);
	expect(w, VMS, "shown fails shown");
	show(w, 2, VMS, nas);
	expect(w, VMS, "shown shown shown");
	world_free(w);
}

Test(storages, bare_mount_points_on_all_hosts_are_not_the_storage)
{
	struct world *w = web1_on_host1();

	for (hv_node_id id = 1; id <= 3; id++)
		show(w, id, VMS, bare(id));
	expect(w, VMS, "differs differs differs");
	cr_assert_eq(storage_add(w, "vms", VMS, NULL, NULL), HV_OK);
	expect(w, VMS, "local local local");
	world_free(w);
}

Test(storages, a_deleted_marker_stops_no_failover)
{
	const struct seen again = {43, true, false};
	struct world *w = web1_on_host1();

	show(w, 2, VMS, again);
	show(w, 3, VMS, again);
	expect(w, VMS, "shown differs differs");
	lose_host1(w);
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING);
	cr_assert(journal_has(w, "storage srv-vms", "marker gone", "new marker"));
	world_free(w);
}

Test(storages, another_export_does_not_become_the_storage_by_being_left_alone)
{
	struct world *w = three_hosts();

	add(w, "web1", VMS);
	show(w, 1, VMS, nas);
	show(w, 2, VMS, (struct seen){7, true, true});
	show(w, 3, VMS, (struct seen){7, true, true});
	expect(w, VMS, "shown differs differs");
	vm_start(w, "web1", "");
	all_succeed(w);
	lose_host1(w);
	assert_vm(w, "web1", VM_BLOCKED, 0);
	world_free(w);
}

Test(storages, devices_and_read_only_folders_need_no_marker_and_local_folders_stay_usable)
{
	struct world *w = three_hosts();

	add(w, "lun", "/dev/lun1");
	add(w, "iso", "/srv/iso");
	add(w, "own", "/var/own");
	all_show(w, "/dev/lun1", by_itself);
	expect(w, "/dev/lun1", "shown shown shown");
	cr_assert_eq(cluster_storage_of(w->c, "/dev/lun1")->kind, STORAGE_KIND_DEVICE);
	all_show(w, "/srv/iso", by_itself);
	show(w, 3, "/srv/iso", bare(3));
	expect(w, "/srv/iso", "shown shown differs");
	for (hv_node_id id = 1; id <= 3; id++)
		show(w, id, "/var/own", own_files(id));
	expect(w, "/var/own", "local local local");
	vm_start(w, "own", "host2");
	assert_vm(w, "own", VM_STARTING, 2);
	world_free(w);
}

Test(storages, a_medium_is_preferred_and_not_waited_for)
{
	struct world *w = three_hosts();

	add_with(w, "web1", "/srv/iso", MEDIA_PLACES_KNOWN | 1);
	add_with(w, "web2", "/srv/iso", MEDIA_PLACES_KNOWN | 1);
	all_show(w, "/srv/iso", failure);
	show(w, 3, "/srv/iso", nas);
	vm_start(w, "web1", "");
	assert_vm(w, "web1", VM_STARTING, 3);
	show(w, 3, "/srv/iso", failure);
	vm_start(w, "web2", "");
	cr_assert_eq(vm(w, "web2")->state, VM_STARTING);
	world_free(w);
}

/* ---- the upgrade */

static void rise(struct world *w)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__RaiseFeature raise = HV__RAISE_FEATURE__INIT;

	raise.level = cluster_feature(w->c) + 1;
	ev.body_case = HV__EVENT__BODY_RAISE_FEATURE;
	ev.raise_feature = &raise;
	step(w, &ev, 1);
}

Test(storages, with_the_gate_closed_there_are_none_and_only_faults_count)
{
	struct world *w = world_of_level(3, 4);

	add_with(w, "web1", VMS, MEDIA_PLACES_KNOWN | 1);
	show(w, 1, VMS, bare(1));
	cr_assert(!cluster_storage_count(w->c) && !node(w, 1)->storage_boot);
	cr_assert_eq(vm(w, "web1")->media_places, 0);
	vm_start(w, "web1", "host1");
	assert_vm(w, "web1", VM_STARTING, 1);
	cr_assert_eq(storage_add(w, "vms", VMS, NULL, NULL), HV_REFUSED);
	world_free(w);
}

Test(storages, the_upgrade_keeps_no_vm_from_a_folder_with_files)
{
	struct world *w = world_of_level(3, 4);

	add(w, "web1", VMS);
	rise(w);
	all_show(w, NULL, failure);
	expect(w, VMS, "assumed assumed assumed");
	show(w, 1, VMS, nas);
	show(w, 2, VMS, own_files(2));
	show(w, 3, VMS, bare(3));
	expect(w, VMS, "shown assumed differs");
	vm_start(w, "web1", "host2");
	assert_vm(w, "web1", VM_STARTING, 2);
	show(w, 1, VMS, own_files(1));
	expect(w, VMS, "differs assumed differs");
	world_free(w);
}

Test(storages, media_of_earlier_vms_are_told_once)
{
	struct world *w = world_of_level(3, 4);
	Hv__VmMediaPlaces item = HV__VM_MEDIA_PLACES__INIT, *list[] = {&item};
	Hv__MediaPlaces body = HV__MEDIA_PLACES__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	add(w, "web1", "/srv/iso");
	rise(w);
	all_show(w, "/srv/iso", failure);
	vm_start(w, "web1", "");
	assert_vm(w, "web1", VM_BLOCKED, 0);
	item.uuid = vm(w, "web1")->uuid;
	item.media_places = MEDIA_PLACES_KNOWN | 1;
	body.vms = list;
	body.n_vms = 1;
	ev.body_case = HV__EVENT__BODY_MEDIA_PLACES;
	ev.media_places = &body;
	step(w, &ev, 1);
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING);
	item.media_places = MEDIA_PLACES_KNOWN;
	step(w, &ev, 1);
	cr_assert_eq(vm(w, "web1")->media_places, MEDIA_PLACES_KNOWN | 1);
	world_free(w);
}

/* ---- commands */

Test(storages, automatic_ones_come_and_go_with_their_vms)
{
	struct world *w = three_hosts();

	add(w, "web1", "/srv/a b");
	add(w, "web2", "/srv/a/b");
	add(w, "web3", "/srv/a/b");
	cr_assert_str_eq(cluster_storage_of(w->c, "/srv/a b")->name, "srv-a-b");
	cr_assert_str_eq(cluster_storage_of(w->c, "/srv/a/b")->name, "srv-a-b-2");
	cr_assert_eq(storage_remove(w, "srv-a-b", true), HV_REFUSED);
	vm_remove(w, "web1", false);
	vm_remove(w, "web2", false);
	cr_assert_eq(cluster_storage_count(w->c), 1);
	vm_remove(w, "web3", false);
	cr_assert_eq(cluster_storage_count(w->c), 0);
	world_free(w);
}

Test(storages, an_added_one_takes_in_the_folders_below_it)
{
	struct world *w = three_hosts();

	add(w, "web1", "/srv/nas/a");
	add(w, "web2", "/srv/nas/b/c");
	add(w, "web3", "/srv/nas2");
	cr_assert_eq(storage_add(w, "nas", "/srv/nas", NULL, NULL), HV_OK);
	cr_assert_eq(storage_add(w, "inner", "/srv/nas/b", NULL, NULL), HV_OK);
	cr_assert_eq(cluster_storage_count(w->c), 3);
	cr_assert_str_eq(cluster_storage_of(w->c, "/srv/nas/a")->name, "nas");
	cr_assert_str_eq(cluster_storage_of(w->c, "/srv/nas/b/c")->name, "inner");
	cr_assert_eq(storage_remove(w, "nas", false), HV_REFUSED);
	cr_assert_eq(storage_remove(w, "nas", true), HV_OK);
	cr_assert_str_eq(cluster_storage_of(w->c, "/srv/nas/a")->name, "srv-nas-a");
	vm_remove(w, "web2", false);
	cr_assert_eq(storage_remove(w, "inner", false), HV_OK);
	cr_assert_eq(storage_remove(w, "inner", false), HV_NOT_FOUND);
	world_free(w);
}

Test(storages, only_the_named_hosts_get_its_vms)
{
	struct world *w = web1_on_host1();

	cr_assert_eq(storage_add(w, "vms", VMS, NULL, "host2"), HV_REFUSED, "web1 is on host1");
	cr_assert_eq(storage_add(w, "vms", VMS, NULL, "host9"), HV_NOT_FOUND);
	cr_assert_eq(storage_add(w, "vms", VMS, NULL, "host1"), HV_OK);
	show(w, 2, VMS, nas);
	expect(w, VMS, "shown excluded excluded");
	lose_host1(w);
	assert_vm(w, "web1", VM_BLOCKED, 0);
	world_free(w);
}

Test(storages, bad_requests_change_nothing)
{
	static const char *const places[] = {"",	"/",	 "srv",	 "/srv/",    "/srv//a",
					     "/a/../b", "/a/..", "/a\n", "/dev/sda", "pool:a"};
	static const char *const sources[] = {"",      "nas",	 "nas:",     ":/x",
					      "-o:/x", "a b:/x", "nas:/x\n", "::1:/x"};
	struct world *w = web1_on_host1();

	for (size_t i = 0; i < ARRAY_SIZE(places); i++)
		cr_assert_eq(storage_add(w, "s", places[i], "nas:/x", NULL), HV_BAD_INPUT, "%s",
			     places[i]);
	for (size_t i = 0; i < ARRAY_SIZE(sources); i++)
		cr_assert_eq(storage_add(w, "s", "/a", sources[i], NULL), HV_BAD_INPUT, "%s",
			     sources[i]);
	cr_assert_eq(storage_add(w, "s", "/srv", "nas:/x", NULL), HV_REFUSED,
		     "it would hide web1's disk");
	cr_assert_eq(storage_add(w, "srv-vms", "/a", NULL, NULL), HV_EXISTS);
	cr_assert_eq(cluster_storage_count(w->c), 1);
	cr_assert_eq(storage_add(w, "s", "/a", "[2001:db8::1]:/x", NULL), HV_OK);
	cr_assert_eq(storage_add(w, "t", "/a", NULL, NULL), HV_EXISTS);
	all_show(w, "/a", nas);
	expect(w, "/a", "waiting waiting waiting"); /* they have looked at a plain folder */
	world_free(w);
}

/* ---- Ceph */

#define POOL "rbd:vms"

static enum hv_rc pool_add(struct world *w, const char *place, const char *source)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__StorageAdd m = HV__STORAGE_ADD__INIT;

	m.name = "ceph";
	m.kind = "rbd";
	m.place = (char *)place;
	m.source = (char *)source;
	m.key = "secret";
	m.blocklist = true;
	cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd.storage_add = &m;
	command(w, &cmd);
	return w->rc;
}

Test(storages, a_ceph_pool_is_added_under_its_running_vms)
{
	struct world *w = three_hosts();

	add(w, "web1", POOL);
	all_show(w, POOL, by_itself);
	vm_start(w, "web1", "host1");
	cr_assert_eq(pool_add(w, "/srv", "hv@mon1"), HV_BAD_INPUT);
	cr_assert_eq(pool_add(w, "rbd:", "hv@mon1"), HV_BAD_INPUT);
	cr_assert_eq(pool_add(w, POOL, ""), HV_BAD_INPUT);
	cr_assert_eq(pool_add(w, POOL, "hv@mon1"), HV_OK);
	expect(w, POOL, "waiting waiting waiting");
	assert_vm(w, "web1", VM_STARTING, 1);
	cr_assert_eq(storage_remove(w, "ceph", true), HV_REFUSED);
	cr_assert_str_eq(cluster_storage_of(w->c, POOL)->key, "secret");
	brain_redact(w->c, NULL);
	cr_assert_str_empty(cluster_storage_of(w->c, POOL)->key);
	world_free(w);
}

static enum hv_rc grant_pool(struct world *w)
{
	Hv__SiteTokenAdd token = HV__SITE_TOKEN_ADD__INIT;
	Hv__SiteGrant grant = HV__SITE_GRANT__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	uint8_t hash[32] = {1};

	grant.storages = (char *[]){"ceph"};
	grant.n_storages = 1;
	token.id = "abcdef";
	token.secret_hash = (ProtobufCBinaryData){sizeof(hash), hash};
	token.valid_s = 60;
	token.grant = &grant;
	cmd.body_case = HV__COMMAND__BODY_SITE_TOKEN_ADD;
	cmd.site_token_add = &token;
	command(w, &cmd);
	return w->rc;
}

Test(storages, a_ceph_pool_takes_copies_only_after_the_upgrade)
{
	struct world *w = world_of_level(3, 15);

	cr_assert_eq(pool_add(w, POOL, "hv@mon1"), HV_OK);
	cr_assert_eq(grant_pool(w), HV_REFUSED);
	rise(w);
	cr_assert_eq(grant_pool(w), HV_OK);
	world_free(w);
}

static size_t count_blocked(const struct world *w)
{
	_cleanup_message_ Hv__RbdHostsList *list = rbd_hosts_of(w->c);

	return list->pools[0]->n_fenced;
}

Test(storages, only_a_fenced_host_with_an_address_of_its_own_is_blocked)
{
	static const struct {
		uint32_t level;
		const char *address;
		size_t blocked;
	} rows[] = {{16, "192.0.2.3", 1}, {16, "192.0.2.1", 0}, {15, "192.0.2.3", 0}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct world *w = world_of_level(3, rows[i].level);

		cr_assert_eq(pool_add(w, POOL, "hv@mon1"), HV_OK);
		for (hv_node_id id = 1; id <= 3; id++)
			show_from(w, id, POOL, nas, id == 3 ? rows[i].address : "192.0.2.1");
		add(w, "web1", POOL);
		vm_start(w, "web1", "host3");
		view(w, "12", "", false);
		cr_assert_eq(count_blocked(w), 0);
		fence_result(w, 3, HV_OK);
		cr_assert_eq(count_blocked(w), rows[i].blocked, "row %zu", i);
		view(w, "123", "", false);
		cr_assert_eq(count_blocked(w), 0);
		world_free(w);
	}
}

Test(storages, ceph_pools_of_earlier_vms_are_told_after_the_upgrade)
{
	struct world *w = world_of_level(3, 14);
	Hv__VmMediaPlaces item = HV__VM_MEDIA_PLACES__INIT, *list[] = {&item};
	Hv__MediaPlaces body = HV__MEDIA_PLACES__INIT;
	char *places[] = {VMS, hv_xstrdup(POOL)};
	Hv__Event ev = HV__EVENT__INIT;
	size_t count = 2;

	cluster_places_trim(w->c, places, &count);
	cr_assert_eq(count, 1);
	cr_assert_eq(pool_add(w, POOL, "hv@mon1"), HV_BAD_INPUT);
	add(w, "web1", VMS);
	rise(w);
	places[1] = POOL;
	item.uuid = vm(w, "web1")->uuid;
	item.storage = places;
	item.n_storage = 2;
	item.definition = vm_definition(vm(w, "web1")) + 1;
	body.vms = list;
	body.n_vms = 1;
	ev.body_case = HV__EVENT__BODY_MEDIA_PLACES;
	ev.media_places = &body;
	step(w, &ev, 1);
	cr_assert_null(cluster_storage_of(w->c, POOL), "the VM has changed meanwhile");
	item.definition--;
	step(w, &ev, 1);
	cr_assert_eq(cluster_storage_of(w->c, POOL)->users, 1);
	world_free(w);
}
