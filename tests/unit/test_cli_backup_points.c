/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands that list, change and restore points. */
#include "base/clock.h"
#include "base/text.h"
#include "cli/backups/restore_sites.h"
#include "cli/parse/commands.h"
#include "cli/confirm.h"
#include "setup/site/ask.h"
#include "tests/unit/cli_backup_hosts.h"

#include <fnmatch.h>
#include <string.h>

#define GONE "00000000-0000-4000-8000-00000000000a"
#define FORMER "00000000-0000-4000-8000-00000000000b"
#define FOREIGN "00000000-0000-4000-8000-00000000000c"

/* The points in target nas. A UUID of NULL is that of the cluster's web1. */
static struct {
	const char *id, *vm, *uuid, *pin;
	bool damaged;
} stored[] = {
    {"0a000001", "web1", FORMER, "", false},
    {"1a000002", "www", NULL, "before\033[2J\nthe upgrade", false},
    {"1b000003", "web1", NULL, "", true},
    {"2a000004", "gone", GONE, "", false},
    {"3a000005", "theirs", FOREIGN, "", false},
};
static enum hv_rc second_target; /* what it answers */
static bool gone_has_moved;	 /* another cluster has made a later point of it */
static bool was_given_places, has_unreadable;

static const char *uuid_at(size_t i)
{
	return stored[i].uuid ? stored[i].uuid : vm(served, "web1")->uuid;
}

static Hv__BackupPoint *point_at(size_t i)
{
	Hv__BackupPoint *p = MESSAGE_NEW(backup_point);
	bool foreign = strcmp(uuid_at(i), FOREIGN) == 0;

	p->id = hv_xstrdup(stored[i].id);
	p->vm = hv_xstrdup(stored[i].vm);
	p->uuid = hv_xstrdup(uuid_at(i));
	p->pin = hv_xstrdup(stored[i].pin);
	p->damaged = stored[i].damaged;
	p->time_s = foreign ? UINT64_MAX : 1700000000 + i * 86400;
	p->bytes = 2ULL << 30;
	p->stored_bytes = 5 << 20;
	p->consistency = hv_xstrdup("frozen");
	p->cluster = hv_xstrdup(foreign ? "other" : "lab");
	p->writer = hv_xstrdup(foreign ? "ff" : cluster_backup_target(served->c, "nas")->writer);
	return p;
}

static bool is_meant(size_t i, const Hv__BackupQuery *query)
{
	return (!*query->vm || strcmp(query->vm, stored[i].vm) == 0 ||
		strcmp(query->vm, uuid_at(i)) == 0) &&
	       strncmp(stored[i].id, query->point, strlen(query->point)) == 0;
}

/* A name finds all points of each VM that has had it. */
static bool is_listed(size_t i, const Hv__BackupQuery *query)
{
	for (size_t k = 0; k < ARRAY_SIZE(stored); k++)
		if (is_meant(k, query) && strcmp(uuid_at(k), uuid_at(i)) == 0)
			return true;
	return false;
}

static Hv__BackupPlan *plan_of(size_t i, const Hv__VmSpec *spec)
{
	Hv__BackupPlan *answer = MESSAGE_NEW(backup_plan);
	Hv__VmPlan *plan = answer->plan = MESSAGE_NEW(vm_plan);

	answer->point = point_at(i);
	MESSAGE_APPEND(answer, skipped_disks, hv_xstrdup("vdb"));
	plan->name = hv_xstrdup(*spec->name ? spec->name : stored[i].vm);
	plan->uuid = hv_xstrdup(*spec->name ? uuid_of(spec->name) : uuid_at(i));
	plan->xml = hv_xasprintf("<domain>%s</domain>", spec->n_networks ? spec->networks[0] : "");
	plan->files = MESSAGE_NEW(vm_files);
	plan->files->folder = hv_xasprintf("%s/%s", spec->parent_folder, plan->name);
	plan->files->keeps_identity = !*spec->name;
	plan->files->backup = MESSAGE_NEW(backup_source);
	if (*spec->source_xml) {
		plan->files->replacement = MESSAGE_NEW(replacement);
		plan->files->replacement->xml = hv_xstrdup("<domain/>");
	}
	return answer;
}

static void *read_target(unsigned host, uint32_t kind, const Hv__BackupQuery *query, enum hv_rc *rc)
{
	bool nas = strcmp(query->target, "nas") == 0;
	Hv__BackupList *list;

	was_given_places |= query->places != NULL;
	if (kind == HV_QUERY_BACKUP_TARGET)
		return MESSAGE_NEW(backup_target_state);
	for (size_t n = ARRAY_SIZE(stored); kind == HV_QUERY_BACKUP_PLAN && n; n--)
		if (is_meant(n - 1, query) && !stored[n - 1].damaged)
			return plan_of(n - 1, query->spec);
	*rc = kind == HV_QUERY_BACKUP_PLAN ? HV_NOT_FOUND : nas ? HV_OK : second_target;
	if (*rc != HV_OK)
		return NULL;
	list = MESSAGE_NEW(backup_list);
	for (size_t i = 0; nas && i < ARRAY_SIZE(stored); i++)
		if (is_listed(i, query))
			MESSAGE_APPEND(list, points, point_at(i));
	if (has_unreadable)
		MESSAGE_APPEND(list, unreadable, hv_xstrdup("a point is damaged"));
	if (gone_has_moved && strcmp(query->vm, GONE) == 0) {
		MESSAGE_APPEND(list, points, point_at(4));
		message_set(&list->points[1]->uuid, GONE);
	}
	return list;
}

static void begin(void)
{
	hosts_answer = read_target;
	serve(world_with_web1(3, 2));
	set(served, "vm_folder", "/tmp");
	types("backups target add nas /srv/backup", HV_OK);
}

TestSuite(cli_backup_points, .init = begin, .fini = end_served, .timeout = 60);

static void refused(const char *words, enum hv_rc rc, const char *text)
{
	message_freep(&last_command);
	last_command = NULL;
	must_have(types(words, rc)->err, text);
	cr_assert_null(last_command, "%s has sent a command", words);
}

/* ---- listing */

Test(cli_backup_points, the_list_cleans_what_a_target_says)
{
	struct run *r = types("backups list", HV_OK);

	must_have(r->out, "2023-11-17 22:13");
	must_have(r->out, "2 GiB   5 MiB  frozen");
	must_have(r->out, "before [2J the upgrade");
	must_have(r->out, "damaged\n");
	must_have(r->out, "from cluster other\n");
	must_have(types("backups list nothing", HV_OK)->out, "No backups of nothing");
}

Test(cli_backup_points, a_name_stands_for_the_present_vm_and_for_former_ones)
{
	json_auto_t *list = json(types("backups list web1 --json", HV_OK));
	json_t *points = json_object_get(list, "points");

	cr_assert_eq(json_array_size(points), 3, "each once, also the one of its former name");
	cr_assert_str_eq(text_at(json_array_get(points, 0), "target"), "nas");
	must_have(types("backups list web1", HV_OK)->out, FORMER);
	must_lack(types("backups list gone", HV_OK)->out, GONE);
}

Test(cli_backup_points, a_target_that_fails_does_not_hide_the_others)
{
	json_auto_t *list = NULL;
	struct run *r;

	types("backups target add usb /srv/usb", HV_OK);
	second_target = HV_IO;
	r = types("backups list", HV_FAILED);
	must_have(r->out, "2a000004");
	must_have(r->err, "incomplete: target usb: host1 says IO");
	list = json(types("backups list --json", HV_FAILED));
	cr_assert_eq(json_array_size(json_object_get(list, "unreadable")), 1);
	refused("backups list --target usb", HV_IO, "hvcluster: target usb: host1 says IO");
	refused("backups forget gone ffff", HV_FAILED, "was not found; target usb");
	refused("vm backup web1", HV_USAGE, "2 backup targets");
	types("vm backup web1 --target usb", HV_OK);
	cr_assert_str_eq(last_command->vm_backup->target, "usb");
}

Test(cli_backup_points, a_silent_target_holds_up_no_other)
{
	struct run *r;

	types("backups target add cloud /srv/cloud", HV_OK);
	silent_target = "cloud";
	r = types("backups list web1", HV_FAILED);
	must_have(r->out, "1a000002");
	must_have(r->err, "--target cloud waits");
}

Test(cli_backup_points, a_list_waits_for_a_target_that_is_only_slow)
{
	types("backups target add slow /srv/slow", HV_OK);
	silent_target = "slow";
	slow_target = true;
	must_lack(types("backups list web1", HV_OK)->err, "incomplete");
}

Test(cli_backup_points, a_vm_is_found_before_its_first_backup_under_a_new_name)
{
	struct run *r;

	stored[2].vm = "www";
	r = types("backups list web1", HV_OK);
	must_have(r->out, "0a000001");
	must_have(r->out, "1b000003");
}

Test(cli_backup_points, a_removed_vm_is_found_by_its_last_name)
{
	_cleanup_free_ char *uuid = hv_xstrdup(vm(served, "web1")->uuid);

	stored[0].vm = stored[2].vm = "www";
	stored[1].uuid = stored[2].uuid = uuid;
	types("vm backup web1", HV_OK);
	vm_remove(served, "web1", true);
	result(served, "web1", HV_OK, ABSENT);
	must_have(types("backups list web1", HV_OK)->out, "1a000002");
	must_have(types("vm restore web1 --as copy", HV_OK)->err, "point 1a000002");
}

/* ---- changing */

static void assert_upkeep(Hv__BackupWork__Verb verb, const char *name, const char *uuid,
			  const char *point)
{
	const Hv__BackupUpkeep *sent = last_command->backup_upkeep;

	cr_assert_eq(sent->verb, verb);
	cr_assert_str_eq(sent->name, name);
	cr_assert_str_eq(sent->uuid, uuid);
	cr_assert_str_eq(sent->point, point);
	cr_assert_str_eq(sent->target, "nas");
}

Test(cli_backup_points, a_point_is_changed_in_the_repository_of_its_own_vm)
{
	types("backups forget web1 0a", HV_OK);
	assert_upkeep(HV__BACKUP_WORK__VERB__FORGET, "web1", FORMER, "0a000001");
	types("backups unpin www 1a", HV_OK);
	assert_upkeep(HV__BACKUP_WORK__VERB__PIN, "web1", "", "1a000002");
	types("backups pin " FOREIGN " 3 audit", HV_OK);
	assert_upkeep(HV__BACKUP_WORK__VERB__PIN, "theirs", FOREIGN, "3a000005");
	cr_assert_str_eq(last_command->backup_upkeep->note, "audit");
	types("backups verify gone", HV_OK);
	assert_upkeep(HV__BACKUP_WORK__VERB__VERIFY, "gone", GONE, "");
}

Test(cli_backup_points, a_test_boots_the_newest_undamaged_point_of_the_present_vm)
{
	refused("backups test web1 1b", HV_CORRUPT, "point 1b000003 is damaged");
	refused("backups test nothing", HV_NOT_FOUND, "no backup of VM 'nothing'");
	refused("backups test web1 --screenshot /dev/null", HV_EXISTS, "/dev/null exists");
	types("backups test web1 --timeout 40", HV_OK);
	assert_upkeep(HV__BACKUP_WORK__VERB__TEST, "web1", "", "1a000002");
	cr_assert_eq(last_command->backup_upkeep->test_timeout_s, 40);
	types("backups test gone", HV_OK);
	assert_upkeep(HV__BACKUP_WORK__VERB__TEST, "gone", GONE, "2a000004");
}

Test(cli_backup_points, a_point_in_doubt_is_left_alone)
{
	refused("backups forget web1 1", HV_BAD_INPUT,
		"2 restore points of VM web1 begin with '1'");
	refused("backups forget web1 2a", HV_NOT_FOUND, "VM web1 has no restore point '2a'");
	refused("backups forget web1 latest", HV_BAD_INPUT, "is not the id of a restore point");
	refused("backups forget web1 1a", HV_REFUSED, "try: hvcluster backups unpin web1 1a000002");
	refused("backups pin web1 1b \t", HV_BAD_INPUT, "a pin needs a note");
	refused("backups verify nothing", HV_NOT_FOUND, "no backup of VM 'nothing'");
}

static int tell_losses(const char *service, FILE *out)
{
	static const char *const points[][2] = {{"gone", "2a"}, {"web1", "1b"}};

	for (size_t i = 0; i < ARRAY_SIZE(points); i++) {
		struct cli cli = {
		    .service = service, .args = {points[i][0], points[i][1]}, .n_args = 2};
		struct loss loss = {0};
		size_t used;

		cli.command = command_find((const char *[]){"backups", "forget"}, 2, &used);
		cli.out.file = cli.err.file = out;
		client_init(&cli.client);
		if (cli.command->loses(&cli, &loss) == HV_OK)
			fputs(loss.text, out);
		client_done(&cli.client);
		free(loss.text);
	}
	return 0;
}

Test(cli_backup_points, the_question_before_forget_warns_of_the_last_good_point)
{
	cr_assert(
	    fnmatch("Restore point 2a000004 of VM gone, made 2023-11-17 22:13 * for good.\n"
		    "No other undamaged restore point of this VM was found.\n"
		    "Restore point 1b000003 of VM web1, made 2023-11-16 22:13 * for good.\n",
		    run_in_child(&(struct server){.answer = answer_with_hosts}, tell_losses)->out,
		    0) == 0);
}

/* ---- restoring */

static void assert_restore(const char *name, bool copy, bool start)
{
	const Hv__VmTask *task = last_command->vm_task;
	_cleanup_message_ Hv__VmFiles *files =
	    message_unpack(&hv__vm_files__descriptor, task->data);

	cr_assert_str_eq(task->kind, "restore");
	cr_assert_str_eq(task->name, name);
	cr_assert_str_eq(task->node, "host1");
	cr_assert(task->new_uuid == copy && files->start == start);
}

Test(cli_backup_points, a_copy_is_of_the_present_vm_unless_the_point_is_another_ones)
{
	struct run *r = types("vm restore web1 --as old --net br7", HV_OK);

	assert_restore("old", true, false);
	cr_assert_str_eq(last_command->vm_task->summary,
			 "restore from point 1a000002 of www in /tmp/old");
	must_have(last_command->vm_task->create->xml, "br7");
	must_have(r->err, "the new VM lacks them: vdb");
	must_have(types("vm restore web1 0a --as old", HV_OK)->err, "point 0a000001 of VM web1");
	types("vm restore theirs --as mine --start", HV_OK);
	assert_restore("mine", true, true);
}

Test(cli_backup_points, without_replace_a_restore_replaces_no_vm)
{
	refused("vm restore web1", HV_EXISTS, "--as NAME");
	refused("vm restore www", HV_EXISTS, "hvcluster vm restore web1 --replace");
	refused("vm restore " FORMER, HV_EXISTS, "the cluster has VM web1");
	refused("vm restore gone --as web1", HV_EXISTS, "there is a VM 'web1' already");
	refused("vm restore gone --as a/b", HV_BAD_INPUT, "not the name of a VM");
	refused("vm restore gone newest", HV_BAD_INPUT, "is not the id of a restore point");
	refused("vm restore nothing", HV_NOT_FOUND, "host1 says NOT_FOUND");
	refused("vm restore gone --dry-run", HV_OK, "the VM uses them as they are now: vdb");
}

Test(cli_backup_points, only_a_vm_of_the_cluster_is_replaced_and_only_by_its_own_point)
{
	refused("vm restore gone --replace", HV_NOT_FOUND, "without --replace");
	refused("vm restore web1 0a --replace", HV_NOT_FOUND, "host1 says NOT_FOUND");
	refused("vm restore web1 --replace --as copy", HV_USAGE, "does not go with --as");
	refused("vm restore web1 --replace --disk vda --net br0", HV_USAGE, "leave out --net");
	refused("vm restore web1 --as copy --disk vda", HV_USAGE, "need --replace");
	refused("vm restore web1 --replace --dry-run", HV_OK, "is running, not stopped");
	refused("vm restore web1 --replace --stop --dry-run", HV_OK, "point 1a000002 of VM www");
}

Test(cli_backup_points, a_dry_run_tries_the_task_that_the_restore_sends)
{
	static const char *const lines[] = {"vm restore web1 --replace --stop --start --purge",
					    "vm restore web1 --as old --start"};

	for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
		_cleanup_free_ char *dry = hv_xasprintf("%s --dry-run", lines[i]);
		ProtobufCBinaryData tried, sent;

		cr_expect(text_starts(types(dry, HV_OK)->out, "<domain"));
		types(lines[i], HV_OK);
		tried = message_pack(&tried_task->base);
		sent = message_pack(&last_command->base);
		cr_expect(tried.len == sent.len && !memcmp(tried.data, sent.data, sent.len), "%s",
			  lines[i]);
		free(tried.data);
		free(sent.data);
	}
}

Test(cli_backup_points, a_restore_says_whether_the_vm_runs_and_which_jobs_cover_it)
{
	json_auto_t *answer = NULL;
	struct run *r;

	types("backups job add named web1 --schedule daily", HV_OK);
	types("backups job add tagged --tag prod --schedule daily", HV_OK);
	r = types("vm restore gone", HV_OK);
	must_have(r->err, "VM gone is left stopped");
	must_have(r->err, "warning: no backup job covers VM gone");
	r = types("vm restore gone --tag Prod --start", HV_OK);
	must_have(r->err, "VM gone starts when");
	must_have(r->err, "backed up by job tagged\n");
	must_have(types("vm restore web1 --replace --stop --yes", HV_OK)->err,
		  "backed up by job named\n");
	types("backups job add every --all --schedule daily", HV_OK);
	answer = json(types("vm restore web1 --as old --json", HV_OK));
	cr_assert(json_is_false(json_object_get(answer, "starts")));
	cr_assert_eq(json_array_size(json_object_get(answer, "jobs")), 1);
}

Test(cli_backup_points, a_folder_in_a_target_is_warned_of)
{
	must_lack(types("vm restore web1 --as old", HV_OK)->err, "is in backup target");
	types("backups target add tmp /tmp", HV_OK);
	must_have(types("vm restore web1 --as old --dry-run", HV_OK)->err,
		  "is in backup target tmp");
}

/* A clusterd of level 9 may still run beside this command, and would ignore these options. */
Test(cli_backup_points, new_options_are_not_sent_to_a_cluster_of_level_9)
{
	world_free(served);
	serve(world_of_level(3, 9));
	running_vm(served, "web1", 2);
	set(served, "vm_folder", "/tmp");
	types("backups target add nas /srv/backup", HV_OK);
	types("backups target add far /srv/far", HV_OK);
	refused("vm restore web1 --as old --instant", HV_REFUSED, "hvcluster upgrade");
	refused("vm restore web1 --replace --stop", HV_REFUSED, "hvcluster upgrade");
	refused("vm backup web1 --target nas --full", HV_REFUSED, "hvcluster upgrade");
	refused("backups job add j --all --schedule daily --copy-to far", HV_REFUSED,
		"hvcluster upgrade");
	refused("backups job add j --all --schedule daily --target nas --test-days 7", HV_REFUSED,
		"hvcluster upgrade");
	types("vm restore web1 --as old", HV_OK);
	types("vm backup web1 --target nas", HV_OK);
	types("backups job add j --all --schedule daily --target nas", HV_OK);
}

Test(cli_backup_points, places_a_bandwidth_and_many_vms_need_level_18)
{
	world_free(served);
	serve(world_of_level(3, 17));
	running_vm(served, "web1", 2);
	set(served, "vm_folder", "/tmp");
	types("backups target add nas /srv/backup", HV_OK);
	refused("vm restore gone --place vda=/tmp", HV_REFUSED, "hvcluster upgrade");
	refused("vm restore gone --bandwidth 1M", HV_REFUSED, "hvcluster upgrade");
	refused("backups restore gone", HV_REFUSED, "hvcluster upgrade");
	types("vm restore gone", HV_OK);
	cr_assert_not(was_given_places);
}

Test(cli_backup_points, places_and_a_bandwidth_are_checked_and_passed_on)
{
	_cleanup_message_ Hv__VmFiles *files = NULL;

	refused("vm restore gone --place vda", HV_BAD_INPUT, "is not DISK=STORAGE");
	refused("vm restore gone --place =big", HV_BAD_INPUT, "is not DISK=STORAGE");
	refused("vm restore gone --place vda=big", HV_NOT_FOUND, "big");
	refused("vm restore gone --place vda=/no/where", HV_NOT_FOUND, "/no/where");
	refused("vm restore gone --place vda=/tmp --place vda=/var", HV_USAGE, "twice");
	refused("vm restore gone --bandwidth 1K", HV_BAD_INPUT, "the least is 64K");
	refused("vm restore gone --bandwidth 1M --instant", HV_USAGE, "does not go with");
	types("vm restore gone --bandwidth 1M --place vda=/tmp", HV_OK);
	files = message_unpack(&hv__vm_files__descriptor, last_command->vm_task->data);
	cr_assert(was_given_places && files->backup->bytes_per_s == 1 << 20);
}

Test(cli_backup_points, many_vms_are_planned_before_anything_changes)
{
	json_auto_t *plan = NULL;
	json_t *first;

	refused("backups restore", HV_USAGE, "either named");
	refused("backups restore gone --all", HV_USAGE, "either named");
	refused("backups restore gone --again", HV_USAGE, "need --replace");
	refused("backups restore gone --at noon", HV_BAD_INPUT, "is not a date");
	must_have(types("backups restore --tag nosuch --replace --yes", HV_NOT_FOUND)->err,
		  "no VM");
	must_have(types("backups restore --all --replace --at 2020-01-01 --yes", HV_NOT_FOUND)->err,
		  "no VM was restored");
	refused("backups restore gone nothing", HV_NOT_FOUND, "no backup of VM 'nothing'");
	refused("backups restore web1 --replace --stop", HV_USAGE, "with --yes");
	must_have(types("backups restore web1 --replace --dry-run", HV_REFUSED)->out, "add --stop");
	must_have(types("backups restore web1 --dry-run", HV_EXISTS)->out, "the cluster has it");
	must_have(types("backups restore gone --at 2023-11-16 --dry-run", HV_NOT_FOUND)->out,
		  "no restore point up to that date");
	must_have(types("backups restore --all --dry-run", HV_REFUSED)->out,
		  "may still run the VM");
	plan = json(types("backups restore --all --off other --dry-run --json", HV_OK));
	cr_assert_eq(json_array_size(json_object_get(plan, "vms")), 2, "not the former web1");
	first = json_array_get(json_object_get(plan, "vms"), 0);
	cr_assert_str_eq(text_at(first, "name"), "gone");
	cr_assert_str_eq(text_at(first, "result"), "planned");
	types("backups target add usb /srv/usb", HV_OK);
	second_target = HV_IO;
	refused("backups restore --all", HV_FAILED, "--target NAME");
}

#define MANY "backups restore web1 --replace --stop --start --yes"

/* There the command sends the tasks itself. */
static void serve_level_18(void)
{
	world_free(served);
	serve(world_of_level(3, 18));
	running_vm(served, "web1", 2);
	set(served, "vm_folder", "/tmp");
	types("backups target add nas /srv/backup", HV_OK);
}

static enum server_act answer_and_cancel(const Hv__ControlRequest *request, unsigned n,
					 Hv__ControlResponse *ret)
{
	if (request->body_case == HV__CONTROL_REQUEST__BODY_RESTORE_LIST &&
	    request->restore_list->op)
		op_cancel_cmd(served, request->restore_list->op);
	return answer_with_hosts(request, n, ret);
}

Test(cli_backup_points, a_repetition_spares_a_vm_that_was_restored_by_hand_after_its_failure)
{
	struct run *r = cli_run(&(struct server){.answer = answer_and_cancel}, "hvcluster " MANY);

	must_have(r->out, "vm web1: not restored: the operation was cancelled");
	must_have(types(MANY " --dry-run", HV_OK)->out, "replace");
	((struct vm *)vm(served, "web1"))->restored_index = served->index;
	must_have(types(MANY, HV_REFUSED)->out, "another command has restored it since");
	must_have(types(MANY " --again --dry-run", HV_OK)->out, "replace");
}

/* Gives web1 the mark that MANY would have left, if it had begun that long ago. */
static void restored_by_many(uint64_t hours_ago)
{
	_cleanup_message_ Hv__VmFiles *files = NULL;
	struct vm *web1 = (struct vm *)vm(served, "web1");

	free(steal_ptr(web1->restore_run));
	cli_run(&(struct server){.answer = answer_with_hosts}, "hvcluster " MANY);
	files = message_unpack(&hv__vm_files__descriptor, last_command->vm_task->data);
	web1->restore_run =
	    hv_xasprintf("%.*s-%llu", (int)strcspn(files->restore_run, "-"), files->restore_run,
			 (unsigned long long)(wall_ms() - hours_ago * 3600000));
}

Test(cli_backup_points, a_restore_of_many_vms_long_ago_does_not_count_as_this_one)
{
	serve_level_18();
	restored_by_many(1);
	must_have(types(MANY, HV_REFUSED)->out, "restored-before");
	restored_by_many(3 * 7 * 24);
	message_freep(&last_command);
	last_command = NULL;
	must_have(types(MANY, HV_REFUSED)->out, "--again");
	cr_assert_null(last_command);
	must_lack(types(MANY, HV_REFUSED)->out, "restored-before");
	must_have(types(MANY " --again --dry-run", HV_OK)->out, "replace");
}

/* A VM is stopped for a moment when one that it depends on is switched to its new disks. */
Test(cli_backup_points, a_vm_that_is_busy_at_its_turn_is_waited_for)
{
	struct run *r;

	serve_level_18();
	busy_tasks = 1;
	r = cli_run(&(struct server){.answer = answer_with_hosts}, "hvcluster " MANY);
	must_lack(r->out, "it is stopping");
	must_have(r->err, "vm web1 waits: it is stopping");
	cr_assert_eq(busy_tasks, 0);
}

static void add_view(void)
{
	typed_input = "secret\npassword\n";
	types("backups target add before s3:https://s3.example.org/lab --key-id ID "
	      "--secret-key-file - --password-file - --as-of 2h",
	      HV_OK);
}

Test(cli_backup_points, a_restore_from_a_view_is_no_repetition_of_one_from_the_present)
{
	serve_level_18();
	add_view();
	restored_by_many(1);
	must_have(types(MANY " --target nas", HV_REFUSED)->out, "restored-before");
	must_have(types(MANY " --target before --dry-run", HV_NOT_FOUND)->out,
		  "it has no restore point");
}

Test(cli_backup_points, a_view_does_not_make_an_unreadable_point_stop_all_restores)
{
	add_view();
	has_unreadable = true;
	must_have(types("backups restore gone --dry-run", HV_OK)->out, "2a000004");
}

Test(cli_backup_points, a_paused_job_does_not_cover_a_replaced_vm)
{
	types("backups job add named web1 --schedule daily", HV_OK);
	types("backups job pause named", HV_OK);
	must_have(types("vm restore web1 --replace --stop", HV_OK)->err, "no backup job covers");
}

Test(cli_backup_points, a_named_vm_is_not_dropped_for_one_of_the_same_name)
{
	must_have(
	    types("backups restore web1 " FORMER " --replace --stop --dry-run", HV_EXISTS)->out,
	    "with that name");
}

/* A site without addresses fails at once, and otherwise than one without a key. */
Test(cli_backup_points, a_site_that_has_failed_is_asked_again_later)
{
	_cleanup_(restore_sites_done) struct restore_sites s = {.list =
								    MESSAGE_NEW(control_response)};
	struct site_doubt doubt = {.name = "web1", .uuid = GONE};
	Hv__SiteInfo *site = MESSAGE_NEW(site_info);
	struct cli cli = {0};

	s.list->body_case = HV__CONTROL_RESPONSE__BODY_SITE_LIST;
	s.list->site_list = MESSAGE_NEW(site_list_response);
	MESSAGE_APPEND(s.list->site_list, sites, site);
	restore_sites_ask(&cli, &s, &doubt);
	site->ca = hv_xasprintf("%0*d", 2 * PKI_ID_LEN, 0);
	restore_sites_ask(&cli, &s, &doubt);
	s.retry_ms = mono_ms() - 1;
	restore_sites_ask(&cli, &s, &doubt);
	cr_assert_eq(doubt.n_warnings, 3);
	cr_assert_str_eq(doubt.warnings[0], doubt.warnings[1]);
	cr_assert_str_neq(doubt.warnings[0], doubt.warnings[2]);
	while (doubt.n_warnings)
		free(doubt.warnings[--doubt.n_warnings]);
	free(doubt.warnings);
}

Test(cli_backup_points, a_script_is_not_asked_before_a_restore_in_place)
{
	types("vm restore web1 --replace --stop", HV_OK);
	cr_assert_str_eq(last_command->vm_task->kind, "replace");
}

Test(cli_backup_points, another_clusters_vm_needs_the_word_that_its_hosts_are_off)
{
	json_auto_t *result = json(types("vm restore gone --json", HV_OK));

	assert_restore("gone", false, false);
	cr_assert_str_eq(text_at(json_object_get(result, "point"), "id"), "2a000004");
	refused("vm restore theirs", HV_REFUSED, "add --off other");
	refused("vm restore theirs --force --off lab", HV_REFUSED, "may still run the VM");
	types("vm restore theirs --off other", HV_OK);
	assert_restore("theirs", false, false);
}

Test(cli_backup_points, an_own_point_needs_that_word_too_if_the_vm_has_moved_since)
{
	gone_has_moved = true;
	refused("vm restore gone 2a", HV_REFUSED, "add --off other");
	types("vm restore gone 2a --as copy", HV_OK);
	types("vm restore gone 2a --off other", HV_OK);
	assert_restore("gone", false, false);
}

Test(cli_backup_points, a_skipped_disk_that_another_vm_needs_is_not_taken_back)
{
	files_checked = HV_REFUSED;
	refused("vm restore gone --force", HV_REFUSED, "not added: host1 says REFUSED");
	types("vm restore gone --as copy", HV_OK);
}
