/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The setting `survive`: which commands pass, and which protection a command takes away. */
#include "proto/change.pb-c.h"
#include "proto/message.h"
#include "resource/forecast/setback.h"
#include "resource/forecast/survive.h"
#include "tests/unit/brain_rules.h"

#define assert_says(text, part) cr_assert((text) && strstr(text, part), "%s", text)
#define COMMAND(BODY, member, message)                                                             \
	(&(Hv__Command){PROTOBUF_C_MESSAGE_INIT(&hv__command__descriptor), .actor = (char *)"",    \
			.body_case = HV__COMMAND__BODY_##BODY, .member = (message)})

static struct survive_verdict verdict;

static bool passes(const struct world *w, Hv__Command *cmd)
{
	struct image *image = brain_encode(w->c);
	Hv__Event ev = HV__EVENT__INIT;

	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = cmd;
	survive_verdict_done(&verdict);
	verdict = survive_judge(image, &ev, NULL, NULL);
	image_unref(image);
	return verdict.rc == HV_OK;
}

static void run_on(struct world *w, const char *name, uint64_t mib, const char *host)
{
	vm_add(w, name, mib, 0, false);
	all_succeed(w);
	vm_start(w, name, host);
	all_succeed(w);
	cr_assert_eq(vm(w, name)->state, VM_RUNNING);
}

/* Two hosts of 8192 MiB, which leave 2048 MiB to spare after the loss of one. */
static struct world *pair(void)
{
	struct world *w = count_world(2);

	run_on(w, "a", 3072, "host1");
	run_on(w, "b", 3072, "host2");
	set(w, "survive", "1");
	cr_assert_eq(w->rc, HV_OK);
	return w;
}

static bool may_add(const struct world *w, uint64_t mib, const char *place)
{
	Hv__VmAdd add = HV__VM_ADD__INIT;

	add.name = (char *)"new";
	add.uuid = (char *)uuid_of("new");
	add.xml = (char *)"<domain/>";
	add.mem_mib = mib;
	add.vcpus = 4;
	add.started = true;
	add.storage = (char **)&place;
	add.n_storage = place != NULL;
	return passes(w, COMMAND(VM_ADD, vm_add, &add));
}

static bool may_start(const struct world *w, const char *name, const char *host)
{
	Hv__VmStart start = HV__VM_START__INIT;

	start.name = (char *)name;
	start.node = (char *)host;
	return passes(w, COMMAND(VM_START, vm_start, &start));
}

/* Proposes the change, too, if `begin`. */
static bool may_grow(struct world *w, const char *name, uint64_t mib, bool begin)
{
	Hv__VmChange change = HV__VM_CHANGE__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	bool ok;

	change.verb = (char *)"vm set";
	change.mem_mib = mib;
	change.vcpus = 1;
	task.name = (char *)name;
	task.kind = (char *)"change";
	task.data = message_pack(&change.base);
	ok = passes(w, COMMAND(VM_TASK, vm_task, &task));
	if (begin)
		command(w, COMMAND(VM_TASK, vm_task, &task));
	free(task.data.data);
	return ok;
}

Test(survive, a_start_is_refused_with_the_size_that_fits)
{
	struct world *w = pair();

	cr_assert(may_add(w, 2048, NULL));
	cr_assert(!may_add(w, 3000, NULL));
	cr_assert_eq(verdict.rc, HV_NO_CAPACITY);
	assert_says(verdict.text, "survive=1");
	assert_says(verdict.text, "new would fit with 2048 MiB");
	vm_add(w, "c", 2049, 0, false);
	cr_assert(!may_start(w, "c", ""));
	assert_says(verdict.text, "c would fit with 2048 MiB");
	set(w, "survive", "0");
	cr_assert(may_start(w, "c", ""));
	world_free(w);
}

Test(survive, a_start_that_would_wait_for_room_is_refused)
{
	struct world *w = pair();

	cr_assert(!may_add(w, 8000, NULL));
	assert_says(verdict.text, "no place even now");
	world_free(w);
}

Test(survive, vcpus_count_where_they_are_limited)
{
	struct world *w = pair();

	set(w, "vcpus_per_cpu", "1");
	for (char name[] = "c"; *name < 'g'; ++*name)
		run_on(w, name, 64, "");
	cr_assert(!may_add(w, 64, NULL));
	assert_says(verdict.text, "new would fit with 2 vCPUs");
	world_free(w);
}

Test(survive, neither_a_new_folder_nor_missing_fencing_nor_disarming_changes_the_verdict)
{
	struct world *w = pair();

	fence_remove(w, "host1", "bmc");
	disarm(w, false);
	cr_assert(may_add(w, 2048, "/srv/new"), "%s", verdict.text);
	cr_assert(!may_add(w, 2049, "/srv/new"));
	world_free(w);
}

Test(survive, a_start_during_a_shutdown_of_the_site_is_judged_as_after_it)
{
	Hv__SiteShutdown down = HV__SITE_SHUTDOWN__INIT;
	struct world *w = pair();

	command(w, COMMAND(SITE_SHUTDOWN, site_shutdown, &down));
	all_succeed(w);
	assert_vm(w, "a", VM_PENDING, 0);
	cr_assert(may_add(w, 2048, NULL), "%s", verdict.text);
	cr_assert(!may_add(w, 2049, NULL));
	world_free(w);
}

Test(survive, a_growth_counts_while_its_task_still_runs)
{
	struct world *w = pair();

	cr_assert(!may_grow(w, "a", 6000, false));
	assert_says(verdict.text, "a would fit with 5120 MiB");
	cr_assert(may_grow(w, "a", 5120, true));
	cr_assert(vm(w, "a")->task);
	vm_add(w, "c", 64, 0, false);
	cr_assert(!may_start(w, "c", ""));
	world_free(w);
}

Test(survive, a_higher_floor_is_a_growth)
{
	struct world *w = pair();
	Hv__KeyValue kv = HV__KEY_VALUE__INIT, *list = &kv;
	Hv__VmSet floor = HV__VM_SET__INIT;

	vm_set(w, "a", "memory_floor", "1G");
	run_on(w, "c", 3072, "host2");
	kv.key = (char *)"memory_floor";
	kv.value = (char *)"3G";
	floor.name = (char *)"a";
	floor.attributes = &list;
	floor.n_attributes = 1;
	cr_assert(!passes(w, COMMAND(VM_SET, vm_set, &floor)));
	assert_says(verdict.text, "a would fit with a memory_floor of 2048 MiB");
	world_free(w);
}

Test(survive, a_rule_that_leaves_no_host_is_refused)
{
	struct world *w = pair();
	const char *names[] = {"a", "b"};
	Hv__RuleAdd rule = HV__RULE_ADD__INIT;

	rule.name = (char *)"split";
	rule.kind = APART;
	rule.vms = (char **)names;
	rule.n_vms = 2;
	cr_assert(passes(w, COMMAND(RULE_ADD, rule_add, &rule)));
	rule.hard = true;
	cr_assert(!passes(w, COMMAND(RULE_ADD, rule_add, &rule)));
	assert_says(verdict.hint, "split");
	world_free(w);
}

Test(survive, a_host_that_would_do_is_named)
{
	struct world *w = count_world(3);
	Hv__VmMigrate move = HV__VM_MIGRATE__INIT;

	run_on(w, "big", 6144, "host1");
	run_on(w, "half", 4096, "host2");
	vm_add(w, "c", 3072, 0, false);
	set(w, "survive", "1");
	cr_assert(!may_start(w, "c", "host3"));
	assert_says(verdict.text, "c would fit on host2");
	vm_start(w, "c", "host2");
	all_succeed(w);
	move.name = (char *)"c";
	move.node = (char *)"host3";
	cr_assert(!passes(w, COMMAND(VM_MIGRATE, vm_migrate, &move)));
	world_free(w);
}

Test(survive, a_broken_promise_is_told_and_stops_only_what_makes_it_worse)
{
	struct world *w = count_world(3);
	Hv__SettingSet on = HV__SETTING_SET__INIT;

	run_on(w, "pinned", 1024, "host1");
	rule_add(w, "pin", NODES, "pinned", "host1", true);
	on.key = (char *)"survive";
	for (char value[] = "1"; *value <= '2'; ++*value) {
		on.value = value;
		cr_assert(passes(w, COMMAND(SETTING_SET, setting_set, &on)));
		assert_says(verdict.text, "does not hold for 1 VM. VM pinned");
		set(w, "survive", value);
		cr_assert(may_add(w, 1024, NULL), "%s", verdict.text);
		cr_assert(may_grow(w, "pinned", 512, false));
		cr_assert(!may_grow(w, "pinned", 2048, false));
	}
	world_free(w);
}

Test(survive, a_failover_takes_the_room_that_is_kept)
{
	struct world *w = count_world(3);

	run_on(w, "a", 8192, "host1");
	run_on(w, "b", 8192, "host2");
	set(w, "survive", "1");
	lose(w, 1, "23");
	all_succeed(w);
	assert_vm(w, "a", VM_RUNNING, 3);
	cr_assert(may_start(w, "a", ""));
	world_free(w);
}

Test(survive, of_two_commands_that_were_judged_at_once_the_second_is_turned_back)
{
	struct world *w = pair();
	Hv__VmStart start = HV__VM_START__INIT;
	Hv__Command *cmd = COMMAND(VM_START, vm_start, &start);

	vm_add(w, "c", 2048, 0, false);
	vm_add(w, "d", 2048, 0, false);
	cmd->judged_at = cluster_index(w->c);
	vm_stop(w, "a", false); /* takes no room */
	start.name = (char *)"c";
	command(w, cmd);
	cr_assert_eq(w->rc, HV_OK);
	start.name = (char *)"d";
	command(w, cmd);
	cr_assert(w->rc == HV_TRY_AGAIN && vm(w, "d")->intent == INTENT_STOPPED);
	cmd->judged_at = cluster_index(w->c);
	command(w, cmd);
	cr_assert_eq(w->rc, HV_OK);
	world_free(w);
}

Test(survive, the_setting_needs_a_host_to_remain_and_level_7)
{
	struct world *w = world_new(3), *old = world_of_level(3, 6);

	set(w, "survive", "3");
	cr_assert_eq(w->rc, HV_REFUSED);
	assert_says(w->text, "the cluster has 3");
	set(old, "survive", "1");
	cr_assert_eq(old->rc, HV_REFUSED);
	cr_assert_str_eq(cluster_setting(w->c, "survive"), "0");
	world_free(w);
	world_free(old);
}

/* ---- setbacks */

/* Takes `before`. */
static struct setback since(const struct world *w, struct image *before)
{
	struct image *after = brain_encode(w->c);
	struct setback s = setback_between(before, after, &(struct effort){0});

	image_unref(before);
	image_unref(after);
	return s;
}

Test(setback, names_only_the_vms_that_were_protected_and_does_not_wait_for_a_drain)
{
	struct world *w = count_world(3);
	struct image *before;
	struct setback s;

	run_on(w, "pinned", 1024, "host1");
	rule_add(w, "pin", NODES, "pinned", "host1", true);
	run_on(w, "a", 1024, "host2");
	run_on(w, "b", 1024, "host3");
	rule_add(w, "split", APART, "a b", "", true);
	before = brain_encode(w->c);
	node_drain(w, "host3");
	s = since(w, before);
	cr_assert(s.vms->vms.count == 2 && exposure_find(s.vms, "b") && !s.survive);
	assert_says(exposure_find(s.vms, "a")->why, "if host2 fails");
	setback_done(&s);
	world_free(w);
}

Test(setback, tells_of_a_promise_for_two_hosts)
{
	struct world *w = count_world(5);
	struct image *before;
	struct setback s;

	run_on(w, "a", 8192, "host1");
	run_on(w, "b", 8192, "host2");
	run_on(w, "c", 8192, "host3");
	set(w, "survive", "2");
	before = brain_encode(w->c);
	node_drain(w, "host5");
	s = since(w, before);
	cr_assert_eq(s.vms->vms.count, 0);
	assert_says(s.survive, "survive=2 does not hold for 3 VMs");
	setback_done(&s);
	world_free(w);
}

Test(survive, a_move_to_a_host_with_an_outdated_verdict_is_judged)
{
	struct world *w = count_world(3);
	Hv__VmMigrate move = HV__VM_MIGRATE__INIT;

	run_on(w, "a", 3000, "host1");
	run_on(w, "b", 5000, "host2");
	run_on(w, "c", 1000, "host3");
	rule_add(w, "two", NODES, "b", "host2 host3", true);
	set(w, "survive", "1");
	vm_set_verdict(w->c, vm_find_name(w->c, "a"), node_get(w->c, 3), "no bridge",
		       (struct unmet){0});
	digest_update(w->c);
	move.name = (char *)"a";
	move.node = (char *)"host3";
	cr_assert(!passes(w, COMMAND(VM_MIGRATE, vm_migrate, &move)));
	vm_migrate(w, "a", "host3");
	cr_assert_eq(w->rc, HV_OK);
	world_free(w);
}
