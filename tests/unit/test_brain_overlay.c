/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Overlays that a lost host did not report: BEFORE / EVENT / AFTER. */
#include "tests/unit/brain_world.h"

#include "resource/controller/vm/overlay.h"
#include "resource/state/level.h"
#include "resource/state/overlay_list.h"

#include <criterion/criterion.h>

#define DISK "/srv/web1.img"
#define SNAPSHOT "/srv/web1.snap"
#define DAY (86400 * HV_US_PER_S)

/* An overlay as after a snapshot: the guest wrote to it, and to its disk no more. */
static Hv__Overlay overlay(const char *path, const char *lies_on)
{
	Hv__Overlay o = HV__OVERLAY__INIT;

	o.path = (char *)path;
	o.lies_on = (char *)lies_on;
	o.base_written_us = 9 * DAY;
	o.created_us = 9 * DAY;
	o.written_us = 9 * DAY + HV_US_PER_S;
	o.has_data = true;
	return o;
}

/* web1 ran on host1, which is off; it is to be started elsewhere. */
static struct world *lost_at(uint32_t level)
{
	struct world *w = world_of_level(3, level);

	running_vm(w, "web1", 1);
	view(w, "23", "", false);
	fence_result(w, 1, HV_OK);
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING);
	cr_assert(vm(w, "web1")->find_overlays);
	return w;
}

static struct world *lost(void)
{
	return lost_at(HV_LEVEL);
}

/* The VM's start found these. */
static void found(struct world *w, Hv__Overlay *list, size_t n)
{
	const struct operation *o = vm_op(w, "web1");
	Hv__Overlay *items[4];
	Hv__Event ev = HV__EVENT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;

	for (size_t i = 0; i < n; i++)
		items[i] = &list[i];
	r.op = o->id;
	r.attempt = o->attempt;
	r.node = o->node;
	r.rc = HV_HELD;
	r.text = (char *)"overlays lie on its disks";
	r.observed = ABSENT;
	r.overlays = items;
	r.n_overlays = n;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, o->node);
}

static void found_one(struct world *w, Hv__Overlay o)
{
	found(w, &o, 1);
}

static void assert_starts_with(struct world *w, const char *path)
{
	const struct vm *web1 = vm(w, "web1");

	cr_assert_eq(web1->state, VM_STARTING);
	cr_assert(!web1->find_overlays);
	cr_assert_eq(web1->n_overlays, path ? 1 : 0);
	if (path)
		cr_assert_str_eq(web1->overlays[0], path);
	world_free(w);
}

static void assert_held(struct world *w, const char *why)
{
	const struct vm *web1 = vm(w, "web1");

	cr_assert(web1->state == VM_FAILED && web1->given_up);
	cr_assert_eq(web1->reason.code, REASON_OVERLAY_HELD);
	cr_assert(strstr(web1->reason.text, why), "%s", web1->reason.text);
	tick(w, 3600 * 1000);
	cr_assert_eq(vm(w, "web1")->state, VM_FAILED);
	world_free(w);
}

Test(brain_overlay, the_only_one_is_used)
{
	struct world *w = lost();

	found_one(w, overlay(SNAPSHOT, DISK));
	cr_assert(journal_has(w, "vm web1", "devices", "overlay"));
	assert_starts_with(w, SNAPSHOT);
}

Test(brain_overlay, a_forced_quorum_doubts_the_disks_of_vms_that_its_log_has_as_stopped)
{
	struct world *w = world_new(3);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__QuorumForce force = HV__QUORUM_FORCE__INIT;

	running_vm(w, "db1", 1);
	vm_add(w, "web1", 1, 0, false);
	cmd.body_case = HV__COMMAND__BODY_QUORUM_FORCE;
	cmd.quorum_force = &force;
	command(w, &cmd);
	cr_assert(!vm(w, "db1")->find_overlays);
	vm_start(w, "web1", "");
	cr_assert(vm(w, "web1")->find_overlays);
	found_one(w, overlay(SNAPSHOT, DISK));
	assert_starts_with(w, SNAPSHOT);
}

/* web1 comes from a backup, and is being started. */
static struct world *restored(uint32_t level)
{
	struct world *w = world_of_level(3, level);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	add.name = "web1";
	add.uuid = (char *)uuid_of("web1");
	add.xml = "<domain/>";
	add.mem_mib = add.vcpus = 1;
	add.restored = true;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &add;
	command(w, &cmd);
	vm_start(w, "web1", "");
	return w;
}

Test(brain_overlay, a_restored_vm_is_held_whatever_the_times_say)
{
	for (unsigned days = 0; days < 2; days++) {
		struct world *w = restored(HV_LEVEL);
		Hv__Overlay o = overlay(SNAPSHOT, DISK);

		o.base_written_us += days * DAY;
		found_one(w, o);
		assert_held(w, "the backup");
	}
}

Test(brain_overlay, an_empty_overlay_does_not_hold_a_restored_vm)
{
	struct world *w = restored(HV_LEVEL);
	Hv__Overlay o = overlay(SNAPSHOT, DISK);

	o.has_data = false;
	found_one(w, o);
	assert_starts_with(w, NULL);
}

Test(brain_overlay, level_2_knows_no_restored_vms)
{
	assert_starts_with(restored(2), NULL);
}

Test(brain_overlay, it_is_forgotten_when_the_vm_runs)
{
	struct world *w = lost();

	found_one(w, overlay(SNAPSHOT, DISK));
	result(w, "web1", HV_OK, RUNNING);
	cr_assert(vm(w, "web1")->state == VM_RUNNING && vm(w, "web1")->n_overlays == 0);
	world_free(w);
}

Test(brain_overlay, what_says_nothing_new_is_ignored)
{
	Hv__Overlay empty = overlay(SNAPSHOT, DISK), merged = empty, clone = empty;
	struct world *w = lost();

	empty.has_data = false;
	found_one(w, empty);
	assert_starts_with(w, NULL);
	w = lost();
	merged.written_us = merged.base_written_us - OVERLAY_LEFT_US - 1;
	found_one(w, merged);
	assert_starts_with(w, NULL);
	w = lost();
	clone.used_by = (char *)"db1";
	found_one(w, clone);
	assert_starts_with(w, NULL);
}

Test(brain_overlay, a_clone_with_a_snapshot_of_its_own_is_ignored)
{
	Hv__Overlay list[] = {overlay("/srv/clone", DISK),
			      overlay("/srv/clone.snap", "/srv/clone")};
	struct world *w = lost();

	list[1].used_by = (char *)"db1";
	found(w, list, 2);
	assert_starts_with(w, NULL);
}

Test(brain_overlay, in_doubt_the_vm_is_held)
{
	Hv__Overlay two[] = {overlay(SNAPSHOT, DISK), overlay("/srv/other", DISK)};
	Hv__Overlay chain[] = {overlay(SNAPSHOT, DISK), overlay("/srv/other", SNAPSHOT)};
	Hv__Overlay late = two[0], device = two[0], old = two[0];
	struct world *w = lost();

	found(w, two, 2);
	assert_held(w, "its base has other overlays");
	w = lost_at(gate_level(GATE_NEWEST_CHAIN) - 1);
	found(w, chain, 2);
	assert_held(w, "another overlay lies on it");
	w = lost();
	late.base_written_us = late.written_us + 1;
	found_one(w, late);
	assert_held(w, "its base was written after it");
	w = lost();
	device.base_is_device = true;
	found_one(w, device);
	assert_held(w, "its base is a device");
	w = lost();
	old.created_us = old.base_written_us - OVERLAY_LEFT_US - 1;
	found_one(w, old);
	assert_held(w, "long before");
}

static void decide(struct world *w, const char *file)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmOverlay body = HV__VM_OVERLAY__INIT;
	char *files[] = {(char *)file};

	body.name = (char *)"web1";
	body.files = files;
	body.n_files = file ? 1 : 0;
	cmd.body_case = HV__COMMAND__BODY_VM_OVERLAY;
	cmd.vm_overlay = &body;
	command(w, &cmd);
}

Test(brain_overlay, an_administrator_decides)
{
	for (int with = 0; with < 2; with++) {
		Hv__Overlay two[] = {overlay(SNAPSHOT, DISK), overlay("/srv/other", DISK)};
		struct world *w = lost();

		found(w, two, 2);
		decide(w, with ? SNAPSHOT : NULL);
		cr_assert_eq(w->rc, HV_OK, "%s", w->text);
		if (with)
			found(w, two, 2);
		assert_starts_with(w, with ? SNAPSHOT : NULL);
	}
}

Test(brain_overlay, a_file_that_does_not_fit_holds_it_again)
{
	Hv__Overlay two[] = {overlay(SNAPSHOT, DISK), overlay("/srv/other", DISK)};
	struct world *w = lost();

	found(w, two, 2);
	decide(w, "/srv/typo");
	found(w, NULL, 0);
	assert_held(w, "overlays lie on its disks");
}

Test(brain_overlay, nothing_is_decided_of_disks_that_are_known)
{
	struct world *w = world_with_web1(3, 1);

	decide(w, SNAPSHOT);
	cr_assert_eq(w->rc, HV_REFUSED);
	world_free(w);
}

Test(brain_overlay, a_host_of_the_former_release_does_not_look)
{
	struct world *w = world_of_level(3, gate_level(GATE_VM_OVERLAY) - 1);

	running_vm(w, "web1", 1);
	view(w, "23", "", false);
	fence_result(w, 1, HV_OK);
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING);
	cr_assert(!vm(w, "web1")->find_overlays);
	world_free(w);
}

/* ---- chains, and several disks */

#define DISK2 "/srv/data.img"
#define TOP "/srv/web1.top"

static Hv__Overlay later(const char *path, const Hv__Overlay *base)
{
	Hv__Overlay o = overlay(path, base->path);

	o.base_written_us = o.created_us = base->written_us;
	o.written_us = base->written_us + HV_US_PER_S;
	return o;
}

Test(brain_overlay, the_top_of_the_only_chain_is_used)
{
	Hv__Overlay first = overlay(SNAPSHOT, DISK), top = later(TOP, &first);
	Hv__Overlay list[] = {later("/srv/empty", &top), top, first};

	list[0].has_data = false;
	for (int empty = 0; empty < 2; empty++) {
		struct world *w = lost();

		list[2].has_data = !empty;
		found(w, list, 3);
		assert_starts_with(w, TOP);
	}
}

Test(brain_overlay, a_doubt_anywhere_in_the_chain_holds_it)
{
	Hv__Overlay first = overlay(SNAPSHOT, DISK);
	Hv__Overlay list[] = {first, later(TOP, &first), later("/srv/rival", &first)};
	struct world *w = lost();

	list[1].written_us++;
	found(w, list, 3);
	assert_held(w, TOP " lies on its disk " DISK ", and its base has other overlays");
	/* The first was being merged, while the guest wrote to the top. */
	w = lost();
	list[0].base_written_us = list[1].written_us = first.written_us + DAY;
	found(w, list, 2);
	assert_held(w, "its base was written after it");
}

Test(brain_overlay, a_choice_ends_with_the_host_that_was_to_start_it)
{
	Hv__Overlay first = overlay(SNAPSHOT, DISK), list[] = {first, later(TOP, &first)};
	struct world *w = lost();
	hv_node_id host;

	found(w, list, 1);
	host = vm(w, "web1")->node;
	rebooted(w, host);
	view(w, "23", "", false);
	report(w, host, "");
	cr_assert(vm(w, "web1")->find_overlays);
	found(w, list, 2);
	assert_starts_with(w, TOP);
}

Test(brain_overlay, a_list_with_a_loop_ends)
{
	Hv__Overlay list[] = {overlay(SNAPSHOT, DISK), overlay(SNAPSHOT, SNAPSHOT),
			      overlay(TOP, TOP)};
	struct world *w = lost();

	found(w, list, 3);
	assert_starts_with(w, SNAPSHOT);
}

static void found_on_two_disks(struct world *w)
{
	Hv__Overlay first = overlay(SNAPSHOT, DISK);
	Hv__Overlay list[] = {first, overlay("/srv/data.snap", DISK2), later(TOP, &first)};

	found(w, list, 3);
}

Test(brain_overlay, a_file_for_one_disk_does_not_revert_the_other)
{
	struct world *w = restored(HV_LEVEL);

	found_on_two_disks(w);
	cr_assert(strstr(vm(w, "web1")->reason.text, TOP " /srv/data.snap"));
	decide(w, TOP);
	found_on_two_disks(w);
	assert_held(w, "/srv/data.snap lies on its disk " DISK2);
}

Test(brain_overlay, latest_gives_each_disk_its_newest_chain)
{
	struct world *w = restored(HV_LEVEL);

	found_on_two_disks(w);
	decide(w, OVERLAY_LATEST);
	found_on_two_disks(w);
	cr_assert(vm(w, "web1")->state == VM_STARTING && vm(w, "web1")->n_overlays == 2);
	cr_assert_str_eq(vm(w, "web1")->overlays[0], TOP);
	cr_assert_str_eq(vm(w, "web1")->overlays[1], "/srv/data.snap");
	world_free(w);
}

Test(brain_overlay, a_disk_can_be_named_itself)
{
	struct world *w = restored(HV_LEVEL);

	found_one(w, overlay(SNAPSHOT, DISK));
	decide(w, DISK);
	found_one(w, overlay(SNAPSHOT, DISK));
	assert_starts_with(w, DISK);
}

Test(brain_overlay, a_search_that_gives_no_list_is_not_repeated)
{
	struct world *w = lost();

	found(w, NULL, 0);
	decide(w, SNAPSHOT);
	assert_starts_with(w, SNAPSHOT);
}

Test(brain_overlay, level_19_takes_the_files_without_a_search)
{
	struct world *w = restored(gate_level(GATE_NEWEST_CHAIN) - 1);

	found_on_two_disks(w);
	decide(w, SNAPSHOT);
	assert_starts_with(w, SNAPSHOT);
}
