/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands for second copies and stored configurations. */
#include "cli/config_backup/backup_file.h"
#include "cli/file.h"
#include "proto/configuration_id.h"
#include "tests/unit/cli_backup_hosts.h"

#include <string.h>

#define PIECE 100

static bool other_cluster, original_damaged, cut_short;
static bool nas_is_away, copy_is_cancelled, freeze_fails;
static const char *planned_on; /* the target that was asked for a restore's plan */
static char folder[] = "/tmp/hv-copy-XXXXXX";
static char *stored, *fetched;

static Hv__BackupPoint *point(const char *id, const Hv__BackupQuery *query, uint64_t time_s)
{
	Hv__BackupPoint *p = MESSAGE_NEW(backup_point);
	bool copy = strcmp(query->target, "far") == 0;

	message_set(&p->id, id);
	message_set(&p->vm, "web1");
	message_set(&p->uuid, query->vm);
	message_set(&p->cluster, "lab");
	message_set(&p->writer, cluster_backup_target(served->c, query->target)->writer);
	message_set(&p->copied_from, copy ? "nas" : "");
	p->damaged = !copy && original_damaged;
	p->time_s = time_s;
	return p;
}

static Hv__BackupConfiguration *piece_at(uint64_t offset)
{
	Hv__BackupConfiguration *piece = MESSAGE_NEW(backup_configuration);
	_cleanup_free_ char *data = NULL, *why = NULL;
	size_t len = 0;

	cr_assert_eq(file_read(stored, stdin, 1 << 20, &data, &len, &why), HV_OK);
	len -= cut_short;
	piece->more = len - offset > PIECE;
	piece->data.len = piece->more ? PIECE : len - offset;
	piece->data.data = hv_xmemdup(data + offset, piece->data.len);
	return piece;
}

static void *read_target(unsigned host, uint32_t kind, const Hv__BackupQuery *query, enum hv_rc *rc)
{
	Hv__BackupList *list;

	if (kind == HV_QUERY_BACKUP_TARGET)
		return MESSAGE_NEW(backup_target_state);
	if (kind == HV_QUERY_BACKUP_CONFIGURATION) {
		cr_assert_str_eq(query->point, "c2000002");
		return piece_at(query->offset);
	}
	if (kind == HV_QUERY_BACKUP_PLAN) {
		planned_on = cluster_backup_target(served->c, query->target)->name;
		*rc = HV_NOT_FOUND;
		return NULL;
	}
	if (nas_is_away && strcmp(query->target, "nas") == 0) {
		*rc = HV_IO;
		return NULL;
	}
	list = MESSAGE_NEW(backup_list);
	if (strcmp(query->vm, CONFIGURATION_UUID) == 0) {
		MESSAGE_APPEND(list, points, point("c1000001", query, 1700000000));
		MESSAGE_APPEND(list, points, point("c2000002", query, 1700000001));
		if (other_cluster)
			message_set(&list->points[0]->writer, "ff");
	} else if (strcmp(query->vm, uuid_of("web1")) == 0) {
		MESSAGE_APPEND(list, points, point("1a000001", query, 1700000000));
	} else if (strcmp(query->vm, uuid_of("db2")) == 0 && strcmp(query->target, "nas") == 0) {
		MESSAGE_APPEND(list, points, point("2a000002", query, 1700000000));
	}
	return list;
}

static void begin(void)
{
	_cleanup_backup_ Hv__Backup *b = NULL;
	_cleanup_free_ char *why = NULL;

	hosts_answer = read_target;
	serve(world_with_web1(3, 2));
	types("backups target add nas /srv/backup", HV_OK);
	types("backups target add far /srv/far", HV_OK);
	cr_assert(mkdtemp(folder));
	stored = hv_xasprintf("%s/stored", folder);
	fetched = hv_xasprintf("%s/fetched", folder);
	b = backup_of(served->c, "lab", 1);
	cr_assert_eq(backup_file_write(stored, b, &why), HV_OK);
}

static void end(void)
{
	unlink(stored);
	unlink(fetched);
	rmdir(folder);
	free(stored);
	free(fetched);
	end_served();
}

TestSuite(cli_backup_copy, .init = begin, .fini = end, .timeout = 60);

Test(cli_backup_copy, of_two_targets_the_other_is_the_source)
{
	must_have(types("backups copy web1", HV_USAGE)->err, "--to is missing");
	must_have(types("backups copy web1 --to moon", HV_NOT_FOUND)->err, "'moon'");
	must_have(types("backups copy web1 --to far --target far", HV_BAD_INPUT)->err,
		  "another target");
	must_have(types("backups copy db1 --to far", HV_NOT_FOUND)->err, "no backup of VM");
	types("backups copy web1 1a --to far", HV_OK);
	cr_assert_str_eq(last_command->backup_upkeep->target, "nas");
	cr_assert_str_eq(last_command->backup_upkeep->point, "1a000001");
	types("backups job add nightly --all --schedule daily --copy-to far", HV_OK);
	must_have(types("backups job list", HV_OK)->out, "nas, copy to far");
	must_have(types("backups status web1", HV_OK)->out, "second copy: never");
}

Test(cli_backup_copy, a_point_on_two_targets_is_pinned_at_the_source_and_not_deleted_on_a_guess)
{
	must_have(types("backups list web1", HV_OK)->out, "copy from nas");
	must_have(types("backups forget web1 1a --yes", HV_BAD_INPUT)->err, "--target");
	types("backups pin web1 1a note", HV_OK);
	cr_assert_str_eq(last_command->backup_upkeep->target, "nas");
}

Test(cli_backup_copy, a_whole_copy_comes_before_its_damaged_original)
{
	original_damaged = true;
	types("backups pin web1 1a note", HV_OK);
	cr_assert_str_eq(last_command->backup_upkeep->target, "far");
}

static void assert_planned_on(const char *words, const char *target)
{
	planned_on = "";
	types(words, HV_NOT_FOUND);
	cr_assert_str_eq(planned_on, target, "%s", words);
}

Test(cli_backup_copy, a_restore_finds_the_target_that_has_the_point)
{
	set(served, "vm_folder", "/tmp");
	vm_add(served, "db2", 64, 0, false);
	assert_planned_on("vm restore db2 --as old", "nas");
	assert_planned_on("vm restore web1 --as old", "nas");
	assert_planned_on("vm restore web1 1a --replace", "nas");
	assert_planned_on("vm restore web1 --as old --target far", "far");
	assert_planned_on("vm restore nothing", "");
	original_damaged = true;
	assert_planned_on("vm restore web1 --replace", "far");
}

Test(cli_backup_copy, a_restore_does_not_guess_that_a_copy_is_the_newest_point)
{
	nas_is_away = true;
	must_have(types("vm restore web1 --replace", HV_FAILED)->err, "--target far");
	assert_planned_on("vm restore web1 1a --replace", "far");
}

Test(cli_backup_copy, a_disk_that_the_point_lacks_leads_to_the_list)
{
	must_have(types("vm restore web1 --replace --disk vdq", HV_NOT_FOUND)->err,
		  "try: hvcluster backups list web1");
}

static void step_succeeds(const struct operation *step_op)
{
	Hv__BackupDraft draft = HV__BACKUP_DRAFT__INIT;
	Hv__BackupPoint made = HV__BACKUP_POINT__INIT;
	Hv__BackupResult result = HV__BACKUP_RESULT__INIT;
	Hv__StepResult data = HV__STEP_RESULT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	draft.tree = made.id = S("3fa81c07");
	draft.consistency = S("crash");
	draft.freeze_failed = freeze_fails;
	result.newest_good_s = made.time_s = cluster_backup_job(served->c, "nightly")->last_s;
	result.draft = &draft;
	result.point = &made;
	data.data = message_pack(&result.base);
	r.op = step_op->id;
	r.attempt = step_op->attempt;
	r.node = step_op->node;
	r.step = &data;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(served, &ev, r.node);
	free(data.data.data);
}

/* All runs end before the command's next request is answered. */
static enum server_act work_meanwhile(const Hv__ControlRequest *request, unsigned n,
				      Hv__ControlResponse *ret)
{
	const struct backups *b = cluster_backups(served->c);

	while (b->n_runs) {
		const struct operation *step_op = op(served, b->runs->step_op);

		if (step_op->cancel)
			result_of(served, step_op, HV_CANCELLED, UNKNOWN, "");
		else if (b->runs->source && copy_is_cancelled)
			op_cancel_cmd(served, b->runs->op);
		else
			step_succeeds(step_op);
	}
	return answer_with_hosts(request, n, ret);
}

static struct run *runs_job(int status)
{
	tick(served, 5000);
	return runs(work_meanwhile, "hvcluster backups job run nightly --wait", status);
}

Test(cli_backup_copy, a_job_fails_if_its_copy_is_cancelled_but_not_for_a_warning)
{
	types("backups job add nightly --all --schedule daily --copy-to far", HV_OK);
	copy_is_cancelled = true;
	must_have(runs_job(1)->err, "web1: the second target lacks");
	copy_is_cancelled = false;
	freeze_fails = true;
	must_have(runs_job(0)->err, "freeze=off");
	copy_is_cancelled = true;
	must_have(runs_job(1)->err, "web1: the second target lacks");
}

static struct run *fetches(const char *more, enum hv_rc rc)
{
	_cleanup_free_ char *words = hv_xasprintf("backups configuration %s%s", fetched, more);

	return types(words, rc);
}

Test(cli_backup_copy, the_newest_configuration_is_fetched_in_pieces_and_checked)
{
	_cleanup_backup_ Hv__Backup *b = NULL;
	_cleanup_free_ char *why = NULL;

	must_have(types("backups configurations", HV_OK)->out, "c1000001");
	cut_short = true;
	must_have(fetches("", HV_BAD_INPUT)->err, "truncated");
	cut_short = false;
	must_have(fetches("", HV_OK)->err, "hvcluster config restore");
	cr_assert_eq(backup_file_read(fetched, &b, &why), HV_OK);
	cr_assert_eq(backup_count(b, HV__COMMAND__BODY_BACKUP_TARGET_ADD), 2);
	fetches("", HV_EXISTS);
}

Test(cli_backup_copy, the_configurations_of_two_clusters_need_an_id)
{
	other_cluster = true;
	must_have(fetches("", HV_BAD_INPUT)->err, "several clusters");
	must_have(fetches(" c", HV_BAD_INPUT)->err, "begin so");
	fetches(" d", HV_NOT_FOUND);
	fetches(" c2", HV_OK);
}
