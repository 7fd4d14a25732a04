/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The plan of `recover`, for a lost cluster of four hosts and a new one of three. Each VM has one disk. */
#include "tests/unit/cli_backup_hosts.h"

#include "base/summed.h"
#include "base/text.h"
#include "cli/config_backup/backup_file.h"
#include "proto/configuration_id.h"
#include "proto/point_facts.h"
#include "resource/state/level.h"

#include <jansson.h>

#define STORED_S 1700000000
#define WEEK_S (7 * 86400)
#define WRITER "0123456789abcdef"
#define LOST_ID "00000000000000a1"
#define OTHER_ID "00000000000000b2"
#define LATER "4567abcd"
#define GIB (UINT64_C(1) << 30)

static struct world *lost;
static Hv__Backup *stored, *later;
static Hv__BackupList *points;
static json_t *plan;
static Hv__Remnant__State disks = HV__REMNANT__STATE__MISSING;
static uint64_t free_gib = 900;
static const char *site_in_points, *groups_in_points, *failing_host, *host_use;
static Hv__FoundRecords *records;

static Hv__BackupPoint *point_of(const char *name, int after_s)
{
	Hv__BackupPoint *p = MESSAGE_NEW(backup_point);

	message_set(&p->id, "0123abcd");
	message_set(&p->vm, name);
	message_set(&p->uuid, uuid_of(name));
	message_set(&p->cluster, "old");
	message_set(&p->writer, WRITER);
	message_set(&p->consistency, "crash");
	p->time_s = (uint64_t)(STORED_S + after_s);
	return p;
}

static void describe(const Hv__BackupQuery *q, Hv__BackupInventory *answer)
{
	message_set(&answer->xml, "<domain/>");
	answer->mem_mib = answer->vcpus = 1;
	answer->source = MESSAGE_NEW(backup_source);
	MESSAGE_APPEND(answer, disks, MESSAGE_NEW(backup_disk));
	message_set(&answer->disks[0]->name, "vda");
	answer->disks[0]->bytes = (q->measures ? 100 : 500) * GIB;
	if (groups_in_points) {
		MESSAGE_APPEND(answer->source, attribute_keys, hv_xstrdup("firewall"));
		MESSAGE_APPEND(answer->source, attribute_values, hv_xstrdup(groups_in_points));
	}
	if (!site_in_points)
		return;
	MESSAGE_APPEND(answer->source, attribute_keys, hv_xstrdup(POINT_SITE));
	MESSAGE_APPEND(answer->source, attribute_values, hv_xstrdup(site_in_points));
}

static void *target_answers(unsigned host, uint32_t kind, const Hv__BackupQuery *q, enum hv_rc *rc)
{
	static const struct summed_kind file = {BACKUP_MAGIC, BACKUP_FORMAT, true};
	Hv__BackupInventory *answer;

	if (kind == HV_QUERY_TRASH_LIST)
		return MESSAGE_NEW(trash_list);
	cr_assert((q->new_target || cluster_backup_target(served->c, q->target)) && !q->create);
	if (kind == HV_QUERY_BACKUP_TARGET)
		return MESSAGE_NEW(backup_target_state);
	if (kind == HV_QUERY_BACKUP_CONFIGURATION) {
		Hv__BackupConfiguration *piece = MESSAGE_NEW(backup_configuration);

		piece->data.data =
		    summed_pack(&file, strcmp(q->point, LATER) ? &stored->base : &later->base,
				&piece->data.len);
		return piece;
	}
	answer = MESSAGE_NEW(backup_inventory);
	if (*q->point)
		describe(q, answer);
	else
		answer->list = *q->vm ? MESSAGE_NEW(backup_list) : message_copy(&points->base);
	if (strcmp(q->vm, CONFIGURATION_UUID) == 0)
		MESSAGE_APPEND(answer->list, points, point_of("configuration", 0));
	if (strcmp(q->vm, CONFIGURATION_UUID) == 0 && later) {
		MESSAGE_APPEND(answer->list, points, point_of("configuration", WEEK_S));
		message_set(&answer->list->points[1]->id, LATER);
	}
	while (q->until_s && answer->list->points[answer->list->n_points - 1]->time_s > q->until_s)
		message_freep(&answer->list->points[--answer->list->n_points]);
	return answer;
}

static void *host_has(const char *host, const Hv__QueryRequest *request)
{
	_cleanup_message_ Hv__RemainsQuery *q =
	    message_unpack(&hv__remains_query__descriptor, request->body);
	Hv__Remains *answer = MESSAGE_NEW(remains);
	Hv__Remnant *f = MESSAGE_NEW(remnant);

	f->state =
	    failing_host && strcmp(host, failing_host) == 0 ? HV__REMNANT__STATE__UNKNOWN : disks;
	message_set(&f->target, "vda");
	message_set(&f->source, "/srv/vms/disk");
	message_set(&f->place, "/srv/vms");
	f->size_bytes = 1000 * GIB;
	f->free_bytes = free_gib * GIB;
	MESSAGE_APPEND(answer, files, f);
	message_set(&answer->uuid, q->xml); /* as recorded() writes it */
	if (q->untrusted && host_use)
		MESSAGE_APPEND(answer, host_uses, hv_xstrdup(host_use));
	return answer;
}

static enum server_act answer_with_state(const Hv__ControlRequest *request, unsigned n,
					 Hv__ControlResponse *ret)
{
	static Hv__SnapshotResponse body = HV__SNAPSHOT_RESPONSE__INIT;
	static struct image *state;

	if (request->body_case != HV__CONTROL_REQUEST__BODY_SNAPSHOT)
		return answer_with_hosts(request, n, ret);
	state = state ? state : brain_encode(served->c);
	body.cluster = S("lab");
	body.parts = 1;
	body.data = (ProtobufCBinaryData){state->record_len, state->record};
	ret->body_case = HV__CONTROL_RESPONSE__BODY_SNAPSHOT;
	ret->snapshot = &body;
	return SERVER_ANSWER;
}

static void *host_finds(const char *host)
{
	return message_copy(&records->base);
}

static void begin(void)
{
	records = MESSAGE_NEW(found_records);
	hosts_records = host_finds;
	lost = world_new(4);
	points = MESSAGE_NEW(backup_list);
	serve(world_new(3));
	hosts_answer = target_answers;
	hosts_remains = host_has;
}

static void end(void)
{
	json_decref(plan);
	message_freep(&stored);
	message_freep(&later);
	message_freep(&points);
	message_freep(&records);
	world_free(lost);
	end_served();
}

TestSuite(cli_recover, .init = begin, .fini = end);

static void had(const char *name, uint64_t mem_mib, int32_t priority)
{
	vm_add(lost, name, mem_mib, priority, true);
	all_succeed(lost);
	MESSAGE_APPEND(points, points, point_of(name, 0));
}

static void store(void)
{
	stored = stored ? stored : backup_of(lost->c, "old", STORED_S * UINT64_C(1000));
	message_set(&stored->cluster_id, LOST_ID);
	stored->index = 100;
}

static struct run *plans_from(const char *source, const char *words, enum hv_rc rc)
{
	_cleanup_free_ char *line = hv_xasprintf("hvcluster recover %s --json %s", source, words);
	struct run *r;

	store();
	r = cli_run(&(struct server){.answer = answer_with_state, .in = "a password\n"}, line);
	cr_assert_eq(r->status, hv_rc_exit_status(rc), "%s%s", r->out, r->err);
	cr_assert_null(last_command, "a plan changes nothing");
	json_decref(plan);
	plan = json_loads(r->out, 0, NULL);
	return r;
}

static struct run *plans(const char *words, enum hv_rc rc)
{
	return plans_from("/srv/far --password-file -", words, rc);
}

static const char *text_of(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key));
}

/* `host`: where it starts; "" for anywhere, NULL for nowhere. */
static void expect_vm(const char *name, const char *action, const char *host)
{
	const json_t *all = json_object_get(plan, "vms"), *found = NULL;
	_cleanup_free_ char *whole = json_dumps(json_object_get(plan, "losses"), 0);

	for (size_t i = 0; i < json_array_size(all); i++)
		if (strcmp(text_of(json_array_get(all, i), "name"), name) == 0)
			found = json_array_get(all, i);
	cr_assert(found, "%s", name);
	cr_expect_str_eq(text_of(found, "action"), action, "%s: %s", name, whole);
	cr_expect_eq(json_is_true(json_object_get(found, "starts")), host != NULL, "%s: %s", name,
		     whole);
	cr_expect(!host || text_starts(text_of(found, "node"), host), "%s", name);
}

static void expect_loss(const char *object, const char *text)
{
	const json_t *all = json_object_get(plan, "losses");
	_cleanup_free_ char *whole = json_dumps(all, 0);
	bool found = false;

	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *loss = json_array_get(all, i);

		found |= strcmp(text_of(loss, "object"), object) == 0 &&
			 strstr(text_of(loss, "text"), text) && *text_of(loss, "command");
	}
	cr_expect(found, "%s, %s: %s", object, text, whole);
}

Test(cli_recover, without_the_word_for_the_right_cluster_it_only_plans)
{
	had("web", 1024, 0);
	cr_expect(strstr(plans("--yes", HV_OK)->err, "add --off old"));
	expect_vm("web", "restore", "");
	plans("--off other", HV_REFUSED);
	plans("--off host1,host2", HV_REFUSED);
	plans("--host host9=host1", HV_BAD_INPUT);
	plans("--host host4=host9", HV_NOT_FOUND);
	plans("--host host4=host1 --same-fencing --host host1=host1", HV_USAGE);
}

Test(cli_recover, a_target_of_a_later_release_is_refused)
{
	had("web", 1024, 0);
	store();
	stored->level = HV_LEVEL + 1;
	cr_expect(strstr(plans("--off old", HV_REFUSED)->err, "later release"));
}

Test(cli_recover, fewer_hosts_start_the_higher_priorities)
{
	had("a", 6000, 0);
	had("b", 6000, 1);
	had("c", 6000, 2);
	had("d", 6000, 3);
	had("app", 1, 0);
	rule_add(lost, "near", HV__RULE_KIND__RULE_FOLLOW, "app a", "", true);
	plans("", HV_OK);
	expect_vm("b", "restore", "");
	expect_vm("a", "restore", NULL);
	expect_vm("app", "restore", NULL);
	expect_loss("vm a", "MiB");
	expect_loss("host host4", "no host");
}

Test(cli_recover, a_vm_that_no_host_can_hold_is_named)
{
	had("big", 1024, 0);
	store();
	for (size_t i = 0; i < stored->n_commands; i++)
		if (stored->commands[i]->body_case == HV__COMMAND__BODY_VM_ADD)
			stored->commands[i]->vm_add->mem_mib = 65536;
	plans("", HV_OK);
	expect_vm("big", "skip", NULL);
	expect_loss("vm big", "the largest host has 8192 MiB");
}

Test(cli_recover, a_firewall_group_that_only_a_later_point_knows_closes_its_vm)
{
	had("web", 1024, 0);
	had("earlier", 1024, 0);
	points->points[0]->time_s += 60;
	MESSAGE_APPEND(points, points, point_of("late", 60));
	groups_in_points = "new";
	plans("", HV_OK);
	expect_loss("vm web", "lacks firewall group new");
	expect_loss("vm late", "lacks firewall group new");
	expect_vm("earlier", "restore", "");
	groups_in_points = "of a later release!";
	plans("", HV_OK);
	expect_loss("vm late", "passes no packet");
}

Test(cli_recover, rules_follow_their_hosts)
{
	had("db", 1024, 0);
	had("web", 1024, 0);
	rule_add(lost, "licence", HV__RULE_KIND__RULE_NODES, "db", "host4", true);
	rule_add(lost, "front", HV__RULE_KIND__RULE_NODES, "web", "host3 host4", true);
	plans("", HV_OK);
	expect_vm("web", "restore", "host3");
	expect_vm("db", "restore", NULL);
	expect_loss("vm db", "rule licence");
	expect_loss("rule front", "host4");
	plans("--host host4=host2", HV_OK);
	expect_vm("db", "restore", "host2");
}

Test(cli_recover, room_counts_by_data_and_goes_by_priority)
{
	had("a", 1024, 0);
	had("b", 1024, 1);
	free_gib = 190;
	plans("", HV_OK);
	expect_vm("b", "restore", "");
	expect_vm("a", "define", NULL);
	expect_loss("vm a", "lacks the room");
}

Test(cli_recover, only_a_disk_that_is_known_to_be_missing_is_restored)
{
	had("web", 1024, 0);
	disks = HV__REMNANT__STATE__PRESENT;
	plans("", HV_OK);
	expect_vm("web", "keep", "");
	disks = HV__REMNANT__STATE__DAMAGED;
	plans("", HV_OK);
	expect_vm("web", "define", NULL);
	disks = HV__REMNANT__STATE__UNKNOWN;
	plans("", HV_OK);
	expect_vm("web", "define", NULL);
}

Test(cli_recover, each_vm_of_the_target_and_of_the_configuration_is_named)
{
	vm_add(lost, "unsaved", 1024, 0, true);
	MESSAGE_APPEND(points, points, point_of("theirs", 60));
	message_set(&points->points[0]->writer, "0b");
	MESSAGE_APPEND(points, points, point_of("removed", -60));
	MESSAGE_APPEND(points, points, point_of("late", 60));
	plans("", HV_OK);
	expect_vm("unsaved", "define", NULL);
	expect_vm("theirs", "skip", NULL);
	expect_vm("removed", "skip", NULL);
	expect_vm("late", "restore", "");
	expect_loss("vm unsaved", "no restore point");
}

Test(cli_recover, the_advice_for_a_copy_names_no_host_that_is_gone)
{
	Hv__Command *replica = MESSAGE_NEW(command);

	had("db", 1024, 0);
	store();
	replica->body_case = HV__COMMAND__BODY_REPLICA_ADD;
	replica->replica_add = MESSAGE_NEW(replica_add);
	message_set(&replica->replica_add->vm, "db");
	message_set(&replica->replica_add->site, "host3");
	message_set(&replica->replica_add->link, "0123456789abcdef0123456789abcdef");
	replica->replica_add->to_host = true;
	replica->replica_add->settings = MESSAGE_NEW(replica_settings);
	MESSAGE_APPEND(stored, commands, replica);
	must_have(plans("", HV_OK)->out, "replica add db host3");
	must_have(plans("--host host4=host3", HV_OK)->out, "replica add db HOST");
}

Test(cli_recover, a_replicated_vm_needs_the_word_for_its_site)
{
	Hv__Command *replica = MESSAGE_NEW(command);

	had("db", 1024, 0);
	vm_stop(lost, "db", true);
	store();
	replica->body_case = HV__COMMAND__BODY_REPLICA_ADD;
	replica->replica_add = MESSAGE_NEW(replica_add);
	message_set(&replica->replica_add->vm, "db");
	message_set(&replica->replica_add->site, "west");
	message_set(&replica->replica_add->link, "0123456789abcdef0123456789abcdef");
	replica->replica_add->settings = MESSAGE_NEW(replica_settings);
	MESSAGE_APPEND(stored, commands, replica);
	MESSAGE_APPEND(stored, started_replicated, hv_xstrdup("db"));
	MESSAGE_APPEND(points, points, point_of("late", 60));
	site_in_points = "north";
	plans("--off old --dry-run", HV_OK);
	expect_vm("db", "restore", NULL);
	expect_loss("replica of vm db", "site west");
	plans("--off old,west --dry-run", HV_OK);
	expect_vm("db", "restore", "");
	expect_vm("late", "restore", NULL);
}

static void carry_out(struct world *world, Hv__Command *cmd)
{
	Hv__Event ev = HV__EVENT__INIT;

	cmd->actor = S("root");
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = cmd;
	step(world, &ev, 1);
	cr_assert_eq(world->rc, HV_OK, "%s", world->text);
}

Test(cli_recover, each_host_of_a_local_storage_must_have_looked)
{
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	had("web", 1024, 0);
	add.name = S("own");
	add.kind = S("local");
	add.place = S("/srv/vms");
	cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd.storage_add = &add;
	carry_out(lost, &cmd);
	plans("", HV_OK);
	expect_vm("web", "restore", "");
	failing_host = "host2";
	plans("", HV_OK);
	expect_vm("web", "define", NULL);
	expect_loss("vm web", "host2 may have it");
}

static void store_later(void)
{
	later = backup_of(lost->c, "old", (STORED_S + WEEK_S) * UINT64_C(1000));
}

Test(cli_recover, an_earlier_date_starts_no_vm_that_has_left_since)
{
	had("web", 1024, 0);
	had("taken", 1024, 0);
	store_later();
	had("handed", 1024, 0);
	MESSAGE_APPEND(points, points, point_of("taken", WEEK_S));
	message_set(&points->points[3]->writer, "0b");
	plans("--at 2023-11-17T12:00", HV_OK);
	expect_vm("web", "restore", "");
	expect_vm("taken", "restore", NULL);
	expect_vm("handed", "restore", NULL);
}

static void add_target(void)
{
	Hv__BackupTargetAdd add = HV__BACKUP_TARGET_ADD__INIT;
	Hv__BackupTarget target = HV__BACKUP_TARGET__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	target.name = S("far");
	target.location = S("/srv/far");
	target.password = S("a password");
	target.cluster = S("old");
	target.writer = S(WRITER);
	add.target = &target;
	cmd.body_case = HV__COMMAND__BODY_BACKUP_TARGET_ADD;
	cmd.backup_target_add = &add;
	carry_out(served, &cmd);
}

Test(cli_recover, a_repetition_leaves_out_the_configuration_of_the_new_cluster)
{
	Hv__BackupRestore page = HV__BACKUP_RESTORE__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	store_later();
	had("web", 1024, 0);
	add_target();
	page.run = S("recovery-1700000000-1");
	page.recovery = page.last = true;
	cmd.body_case = HV__COMMAND__BODY_BACKUP_RESTORE;
	cmd.backup_restore = &page;
	carry_out(served, &cmd);
	plans("--off old --dry-run", HV_OK);
	expect_vm("web", "restore", "");
	plans("--configuration " LATER, HV_OK);
	expect_vm("web", "skip", NULL);
}

/* ---- records */

#define FOLDER "--folder /srv/vms"

/* The VM that was first called `first` is called `name`, and runs. The configuration has the index 100. */
static Hv__FoundRecord *recorded(const char *first, const char *name, uint64_t index)
{
	Hv__FoundRecord *f = MESSAGE_NEW(found_record);
	Hv__VmRecord *r = f->record = MESSAGE_NEW(vm_record);

	message_set(&f->place, "/srv/vms");
	f->file = hv_xasprintf("/srv/vms/%zu/record", records->n_records);
	message_set(&f->uuid, uuid_of(first));
	r->role = HV__VM_RECORD__ROLE__VM;
	message_set(&r->cluster_id, LOST_ID);
	message_set(&r->cluster, "old");
	r->index = index;
	r->wall_ms = (STORED_S + index - 100) * 1000;
	r->ties = MESSAGE_NEW(vm_ties);
	r->vm = MESSAGE_NEW(vm_add);
	message_set(&r->vm->name, name);
	message_set(&r->vm->uuid, f->uuid);
	message_set(&r->vm->xml, f->uuid);
	r->vm->mem_mib = r->vm->vcpus = 1;
	r->vm->started = true;
	MESSAGE_APPEND(r, beside, hv_xstrdup("/srv/vms/disk"));
	MESSAGE_APPEND(records, records, f);
	disks = HV__REMNANT__STATE__PRESENT;
	return f;
}

Test(cli_recover, only_a_later_record_takes_the_place_of_the_configuration)
{
	Hv__VmTies *ties = recorded("a", "renamed", 101)->record->ties;

	had("a", 1024, 0);
	had("b", 1024, 0);
	had("gone", 1024, 0);
	rule_add(lost, "pin", HV__RULE_KIND__RULE_NODES, "a", "host2", true);
	MESSAGE_APPEND(ties, rules, hv_xstrdup("pin"));
	recorded("b", "former", 99)->record->vm->started = false;
	recorded("gone", "gone", 101)->record->role = HV__VM_RECORD__ROLE__REMOVED;
	recorded("late", "late", 102);
	recorded("half", "half", 103)->record->unfinished = true;
	plans(FOLDER, HV_OK);
	expect_vm("renamed", "keep", "host2");
	expect_vm("gone", "skip", NULL);
	expect_vm("half", "skip", NULL);
	expect_vm("late", "keep", NULL);
	expect_loss("vm b", "older than the configuration");
	plans(FOLDER " --start-found", HV_OK);
	expect_vm("late", "keep", "");
	must_have(plans(FOLDER " --configuration 0123abcd", HV_OK)->err,
		  "a newer state of VM renamed");
	expect_vm("a", "keep", "host2");
	expect_vm("late", "skip", NULL);
}

Test(cli_recover, a_name_goes_to_the_vm_that_had_it_last)
{
	had("web", 1024, 0);
	rule_add(lost, "pin", HV__RULE_KIND__RULE_NODES, "web", "host2", true);
	recorded("late", "web", 101);
	plans(FOLDER " --start-found", HV_OK);
	expect_vm("web", "keep", "host1");
	must_have(plans(FOLDER, HV_OK)->out, "a later VM has its name web");
}

Test(cli_recover, disks_that_were_left_or_are_another_clusters_start_nothing)
{
	had("left", 1024, 0);
	had("theirs", 1024, 0);
	recorded("left", "left", 90)->record->role = HV__VM_RECORD__ROLE__SUPERSEDED;
	message_set(&recorded("theirs", "theirs", 5)->record->cluster_id, OTHER_ID);
	must_have(plans(FOLDER " --off old", HV_REFUSED)->out, OTHER_ID);
	plans(FOLDER " --dry-run --off " LOST_ID, HV_OK);
	expect_vm("left", "keep", NULL);
	expect_vm("theirs", "keep", NULL);
	expect_loss("cluster old", OTHER_ID);
	plans(FOLDER " --dry-run --off " OTHER_ID, HV_OK);
	expect_vm("theirs", "keep", "");
}

Test(cli_recover, what_a_record_uses_of_the_hosts_needs_trust_and_cannot_forge_lines)
{
	Hv__VmRecord *r = recorded("web", "web", 101)->record;

	MESSAGE_APPEND(r->ties, groups, hv_xstrdup("front"));
	host_use = "<script/>\nAll VMs are back\033[2J";
	plans_from(FOLDER, "--start-found", HV_OK);
	expect_vm("web", "skip", NULL);
	expect_loss("vm web", "<script/> All VMs are back [2J");
	plans_from(FOLDER, "--start-found --trust", HV_OK);
	expect_vm("web", "keep", "");
	expect_loss("vm web", "lacks firewall group front");
	expect_loss("configuration", "only a saved one");
	host_use = NULL;
	MESSAGE_APPEND(r, storages, MESSAGE_NEW(storage_add));
	message_set(&r->storages[0]->name, "etc");
	message_set(&r->storages[0]->kind, "folder");
	message_set(&r->storages[0]->place, "/etc");
	plans_from(FOLDER, "", HV_OK);
	expect_vm("web", "skip", NULL);
	expect_loss("storage etc", "only records name it");
}

Test(cli_recover, without_a_target_the_word_selects_one_cluster)
{
	Hv__VmRecord *other = recorded("theirs", "theirs", 7)->record;

	message_set(&other->cluster_id, OTHER_ID);
	message_set(&other->cluster, "west");
	message_set(&recorded("forged", "forged", 8)->record->vm->xml, uuid_of("web"));
	recorded("web", "web", 9);
	plans_from(FOLDER, "--off-elsewhere", HV_REFUSED);
	plans_from(FOLDER, "--off north", HV_NOT_FOUND);
	plans_from(FOLDER, "--at 2023-11-17", HV_USAGE);
	plans_from(FOLDER, "--off old --dry-run", HV_OK);
	cr_expect_eq(json_array_size(json_object_get(plan, "vms")), 2);
	expect_vm("web", "keep", NULL);
	expect_vm("forged", "skip", NULL);
}

Test(cli_recover, a_broken_record_elsewhere_keeps_a_restored_vm_stopped)
{
	Hv__FoundRecord *f = recorded("web", "web", 101);

	had("web", 1024, 0);
	message_freep(&f->record);
	f->record = NULL;
	f->fault = HV__FOUND_RECORD__FAULT__CUT;
	disks = HV__REMNANT__STATE__MISSING;
	plans(FOLDER, HV_OK);
	expect_vm("web", "restore", NULL);
	expect_loss("record /srv/vms/0/record", "is not used");
}

Test(cli_recover, only_a_drain_would_move_a_running_vm_in_a_restore)
{
	Hv__Replacement r = HV__REPLACEMENT__INIT;
	Hv__BackupSource source = HV__BACKUP_SOURCE__INIT;
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	struct run *run;

	running_vm(served, "web", 1);
	add_target();
	source.uuid = S(uuid_of("web"));
	r.xml = S("<domain>new</domain>");
	files.backup = &source;
	files.replacement = &r;
	files.stop_first = true;
	task.name = S("web");
	task.kind = S("replace");
	task.data = message_pack(&files.base);
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	carry_out(served, &cmd);
	free(task.data.data);
	while (strcmp(vm(served, "web")->task->step, "backup-restore") != 0) {
		const struct operation *job = running(served, OP_TASK_STEP, 0);
		Hv__OpResult done = HV__OP_RESULT__INIT;
		Hv__Event ev = HV__EVENT__INIT;

		done.op = job->id;
		done.attempt = job->attempt;
		done.node = job->node;
		done.observed = job->node == 1 ? RUNNING : ABSENT;
		ev.body_case = HV__EVENT__BODY_OP_RESULT;
		ev.op_result = &done;
		step(served, &ev, done.node);
	}
	run = cli_run(&(struct server){.answer = answer_with_state},
		      "hvcluster host drain host1 --dry-run");
	cr_expect(strstr(run->out, "web can move"), "%s%s", run->out, run->err);
	run = cli_run(&(struct server){.answer = answer_with_state},
		      "hvcluster vm migrate web --dry-run");
	cr_expect(strstr(run->out, "web cannot move"), "%s%s", run->out, run->err);
}
