/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Backups in clusterd: views for clients, queries and jobs for hosts. */
#include "tests/unit/backup_world.h"

#include "clusterd/jobs/executor.h"
#include "clusterd/requests/query_plan.h"
#include "clusterd/views/view_items.h"
#include "hypervisor/job/job_kind.h"
#include "proto/phrases.h"

static Hv__ControlResponse *r;
static Hv__HvJob *sent;
static uint32_t proposed_rc;
static struct progress progress;

static void teardown(void)
{
	message_freep(&r);
	message_freep(&sent);
	world_free(w);
}

TestSuite(view_backup, .init = with_target, .fini = teardown);

/* Also empties the response. */
static const struct view *viewer(void)
{
	static const struct rl_status active = {.phase = RL_ACTIVE, .quorate = true};
	static struct view v;

	message_freep(&r);
	r = MESSAGE_NEW(control_response);
	v = (struct view){.c = w->c,
			  .status = &active,
			  .progress = &progress,
			  .self = 1,
			  .role = VIEWER,
			  .current = true,
			  .now_us = w->now_us};
	return &v;
}

static const Hv__VmBackupStatus *web1(void)
{
	const struct view *v = viewer();

	cr_assert_eq(
	    view_backup_status(v, &(Hv__BackupStatusRequest)HV__BACKUP_STATUS_REQUEST__INIT, r),
	    HV_OK);
	return r->backup_status->vms[0];
}

Test(view_backup, targets_are_shown_without_secrets)
{
	const struct view *v = viewer();
	ProtobufCBinaryData packed;

	view_backup_targets(v, &(Hv__BackupTargetsRequest)HV__BACKUP_TARGETS_REQUEST__INIT, r);
	cr_assert_str_eq(r->backup_targets->targets[0]->location, "/srv/backup");
	packed = message_pack(&r->base);
	cr_assert(!memmem(packed.data, packed.len, PASSWORD, strlen(PASSWORD)) &&
		  !memmem(packed.data, packed.len, SECRET_KEY, strlen(SECRET_KEY)));
	free(packed.data);
}

Test(view_backup, a_vm_shows_its_worst_state)
{
	const struct view *v;

	cr_assert_str_eq(web1()->state, "none");
	job_add("nightly", "web1", "daily", "", 0);
	cr_assert_str_eq(web1()->state, "never");
	backup("web1");
	cr_assert_str_eq(web1()->run->node, "host2");
	step_succeeds("web1");
	step_succeeds("web1");
	cr_assert_str_eq(web1()->state, "ok");
	upkeep(VERB(VERIFY), "web1", "", "");
	answer_step(step_of("web1"), UNKNOWN, 1);
	cr_assert_str_eq(web1()->state, "damaged");
	backup("web1");
	step_ends("web1", HV_IO);
	cr_assert_str_eq(web1()->text, "on host2: said the host");
	cr_assert(web1()->good_wall_ms);
	v = viewer();
	view_status(v, &(Hv__StatusRequest)HV__STATUS_REQUEST__INIT, r);
	cr_assert(r->status->backups->failed == 1 && !r->status->backups->uncovered);
	cr_assert(strstr(r->status->warnings[r->status->n_warnings - 1], "backups status"));
}

static void backup_succeeds(void)
{
	backup("web1");
	step_succeeds("web1");
	step_succeeds("web1");
}

Test(view_backup, a_failed_freeze_is_a_warning_until_the_next_backup)
{
	freeze_fails = true;
	backup_succeeds();
	cr_assert(journal_has(w, "vm web1", "backup", "not frozen"));
	cr_assert_str_eq(web1()->state, "warning");
	cr_assert_str_eq(web1()->targets[0]->last_result, "warning");
	cr_assert(web1()->good_wall_ms && strstr(web1()->text, "vm set web1 freeze=off"));
	vm_set(w, "web1", "freeze", "off");
	cr_assert_str_empty(web1()->text);
	vm_set(w, "web1", "freeze", "on");
	freeze_fails = false;
	backup_succeeds();
	cr_assert_str_eq(web1()->state, "ok");
}

Test(view_backup, a_failed_copy_is_shown_beside_a_good_backup)
{
	Hv__BackupUpkeep copy = HV__BACKUP_UPKEEP__INIT;
	Hv__VmBackup there = HV__VM_BACKUP__INIT;
	const struct view *v;

	there.name = "web1";
	there.target = "cloud";
	backup_succeeds();
	cr_assert_str_eq(web1()->copy_state, "");
	target_add("cloud", "/srv/cloud", PASSWORD, 0);
	copy.verb = VERB(COPY);
	copy.name = "web1";
	copy.target = "nas";
	copy.copy_to = "cloud";
	SEND(BACKUP_UPKEEP, backup_upkeep, copy);
	step_ends("web1", HV_IO);
	cr_assert_str_eq(web1()->state, "ok");
	cr_assert_str_eq(web1()->copy_text, "copy from nas to cloud: on host2: said the host");
	v = viewer();
	view_status(v, &(Hv__StatusRequest)HV__STATUS_REQUEST__INIT, r);
	cr_assert(r->status->backups->copies_failed == 1 && !r->status->backups->failed);
	SEND(BACKUP_UPKEEP, backup_upkeep, copy);
	step_succeeds("web1");
	cr_assert_str_eq(web1()->copy_state, "ok");

	tick(w, 60000);
	SEND(VM_BACKUP, vm_backup, there);
	step_succeeds("web1");
	step_succeeds("web1");
	cr_assert_str_eq(web1()->copy_state, "", "a backup on that target is no copy");
}

Test(view_backup, a_configuration_that_was_not_stored_is_a_warning)
{
	const struct view *v;

	job_add("nightly", NULL, "daily", "", 0);
	job_run("nightly");
	for (const struct backup_run *run; (run = cluster_backup_run(w->c, CONFIGURATION_UUID));)
		if (run->step_op)
			result_of(w, op(w, run->step_op), HV_IO, UNKNOWN, "away");
		else
			tick_due(w);
	v = viewer();
	view_status(v, &(Hv__StatusRequest)HV__STATUS_REQUEST__INIT, r);
	cr_assert(r->status->backups->configurations_failed == 1 && !r->status->backups->failed);
	cr_assert(strstr(r->status->warnings[r->status->n_warnings - 1], "backups target list"));
}

static void verify_ends(enum hv_rc rc)
{
	upkeep(VERB(VERIFY), "web1", "", "");
	if (rc == HV_OK)
		step_succeeds("web1");
	else
		step_ends("web1", rc);
}

Test(view_backup, a_failed_verification_counts_until_one_succeeds)
{
	backup_succeeds();
	verify_ends(HV_IO);
	cr_assert_str_eq(web1()->state, "failed");
	cr_assert(web1()->good_wall_ms);
	verify_ends(HV_NOT_FOUND);
	cr_assert(!web1()->good_wall_ms && !record_of("web1")->points);
	verify_ends(HV_OK);
	cr_assert_str_eq(web1()->state, "ok");
}

Test(view_backup, only_a_good_backup_ends_the_failure_of_one)
{
	backup_succeeds();
	backup("web1");
	step_ends("web1", HV_IO);
	op_cancel_cmd(w, backup("web1"));
	step_ends("web1", HV_CANCELLED);
	cr_assert_str_eq(web1()->state, "failed");
	verify_ends(HV_IO);
	verify_ends(HV_OK);
	cr_assert_str_eq(web1()->text, "on host2: said the host");
	backup_succeeds();
	cr_assert_str_eq(web1()->state, "ok");
}

Test(view_backup, a_failure_on_a_target_without_a_job_ends_with_a_later_point_elsewhere)
{
	Hv__BackupJobRemove remove = HV__BACKUP_JOB_REMOVE__INIT;
	Hv__VmBackup other = HV__VM_BACKUP__INIT;

	job_add("nightly", "web1", "daily", "", 0);
	backup("web1");
	step_ends("web1", HV_IO);
	tick(w, 5000);
	target_add("usb", "/srv/usb", PASSWORD, 0);
	other.name = "web1";
	other.target = "usb";
	SEND(VM_BACKUP, vm_backup, other);
	step_succeeds("web1");
	step_succeeds("web1");
	cr_assert_str_eq(web1()->state, "failed");
	remove.name = "nightly";
	SEND(BACKUP_JOB_REMOVE, backup_job_remove, remove);
	cr_assert_str_eq(web1()->state, "ok");
}

Test(view_backup, an_operation_says_what_it_waits_for)
{
	const struct view *v;
	hv_op_id id;

	vm_migrate(w, "web1", "host3");
	id = backup("web1");
	v = viewer();
	view_op(v, id, r);
	cr_assert_str_eq(r->op->summary, "backup to nas");
	cr_assert(strstr(r->op->text, "moved") && r->op->cancellable);
}

static enum hv_rc plan_query(uint32_t kind, const Hv__BackupQuery *query, bool *ret_has_password)
{
	_cleanup_message_ Hv__QueryPlan *plan = MESSAGE_NEW(query_plan);
	Hv__QueryRequest req = HV__QUERY_REQUEST__INIT;
	const struct view *v = viewer();
	enum hv_rc rc;

	req.kind = kind;
	req.body = message_pack(&query->base);
	rc = query_plan_fill(v, &req, plan, r);
	free(req.body.data);
	*ret_has_password = plan->query->backup_target &&
			    strcmp(plan->query->backup_target->password, PASSWORD) == 0;
	return rc;
}

Test(view_backup, a_query_gets_the_target_and_a_viewer_names_no_location)
{
	Hv__BackupQuery query = HV__BACKUP_QUERY__INIT;
	Hv__BackupTarget own = HV__BACKUP_TARGET__INIT;
	bool has;

	cr_assert(plan_query(HV_QUERY_BACKUP_LIST, &query, &has) == HV_OK && has);
	query.target = "other";
	cr_assert_eq(plan_query(HV_QUERY_BACKUP_LIST, &query, &has), HV_NOT_FOUND);
	query.target = "nas";
	query.new_target = &own;
	cr_assert_eq(plan_query(HV_QUERY_BACKUP_LIST, &query, &has), HV_BAD_INPUT);
	cr_assert(plan_query(HV_QUERY_BACKUP_TARGET, &query, &has) == HV_OK && !has);
}

/* As the hosts get it. */
static Hv__BackupQuery *planned_check(char *location, char *secret_key)
{
	_cleanup_message_ Hv__QueryPlan *plan = MESSAGE_NEW(query_plan);
	Hv__BackupTarget changed = HV__BACKUP_TARGET__INIT;
	Hv__BackupQuery query = HV__BACKUP_QUERY__INIT;
	Hv__QueryRequest req = HV__QUERY_REQUEST__INIT;
	const struct view *v = viewer();

	changed.name = "nas";
	changed.location = location;
	changed.secret_key = secret_key;
	query.new_target = &changed;
	req.kind = HV_QUERY_BACKUP_TARGET;
	req.body = message_pack(&query.base);
	cr_assert_eq(query_plan_fill(v, &req, plan, r), HV_OK);
	free(req.body.data);
	return message_unpack(&hv__backup_query__descriptor, plan->query->body);
}

Test(view_backup, a_changed_target_is_checked_with_the_stored_secrets_at_its_location_only)
{
	_cleanup_message_ Hv__BackupQuery *same = planned_check("/srv/backup", "");
	_cleanup_message_ Hv__BackupQuery *rotated = planned_check("/srv/backup", "new");
	_cleanup_message_ Hv__BackupQuery *moved = planned_check("/srv/other", "");

	cr_assert_str_eq(same->new_target->secret_key, SECRET_KEY);
	cr_assert_str_eq(rotated->new_target->password, PASSWORD);
	cr_assert_str_eq(rotated->new_target->secret_key, "new");
	cr_assert(!*moved->new_target->password && !*moved->new_target->secret_key);
}

/* ---- the executor */

static void keep_job(void *user, const Hv__HvRequest *req)
{
	ProtobufCBinaryData packed = message_pack(&req->job->base);

	sent = message_unpack(&hv__hv_job__descriptor, packed);
	free(packed.data);
}

static uint64_t keep_rc(void *user, const Hv__Event *ev, bool fence, hv_node_id fenced)
{
	proposed_rc = ev->op_result->rc;
	return 1;
}

static bool never_pending(void *user, uint64_t mark)
{
	return false;
}

static bool as_given(const struct vm *v, char **ret, size_t *ret_len, char **ret_why)
{
	*ret = hv_xstrdup((const char *)v->xml->data);
	*ret_len = v->xml->len;
	return true;
}

/* As a clusterd that has just started on host2. */
static void execute(void)
{
	static const struct executor_ops ops = {
	    .request = keep_job, .propose = keep_rc, .pending = never_pending, .xml = as_given};
	struct executor *e = executor_new(NULL, 2, &ops, NULL);

	message_freep(&sent);
	sent = NULL;
	executor_reconcile(e, w->c, true, true, 1);
	executor_free(e);
}

Test(view_backup, each_step_carries_what_the_host_needs)
{
	vm_set(w, "web1", "backup_skip", "vdb,vdc");
	job_add("nightly", NULL, "daily", "Asia/Tokyo", 0);
	job_run("nightly");
	execute();
	cr_assert(sent->kind == HV_JOB_BACKUP_READ && sent->xml.len && sent->backup->live);
	cr_assert_str_eq(sent->backup->target->password, PASSWORD);
	cr_assert(sent->backup->n_skipped_disks == 2 && sent->backup->n_attribute_keys);
	cr_assert_str_eq(sent->backup->skipped_disks[1], "vdc");
	step_succeeds("web1");
	execute();
	cr_assert(sent->kind == HV_JOB_BACKUP_KEEP && sent->backup->keep->daily == 7);
	cr_assert_str_eq(sent->backup->draft->tree, "f00d");
	cr_assert_str_eq(sent->backup->job, "nightly");
	cr_assert_str_eq(sent->backup->keep->time_zone, "Asia/Tokyo");
}

Test(view_backup, a_cancelled_step_is_not_begun)
{
	op_cancel_cmd(w, backup("web1"));
	execute();
	cr_assert(!sent && proposed_rc == HV_CANCELLED);
}

Test(view_backup, a_step_that_gets_no_answer_says_so)
{
	Hv__Gossip gossip = HV__GOSSIP__INIT;

	backup("web1");
	gossip.op = step_of("web1")->id;
	gossip.text = "reading the disks";
	progress_set(&progress, &gossip);
	cr_assert_str_empty(web1()->run->text);
	gossip.text = PHRASE_SILENCE " target nas";
	progress_set(&progress, &gossip);
	cr_assert_str_eq(web1()->run->text, gossip.text);
}

Test(view_backup, a_verification_that_waits_keeps_its_progress)
{
	Hv__BackupResult slice = HV__BACKUP_RESULT__INIT;
	hv_op_id verifying = upkeep(VERB(VERIFY), "web1", "", "");
	_cleanup_message_ Hv__OpInfo *info = NULL;

	backup("web1");
	slice.unfinished = true;
	slice.place = 1;
	slice.permille = 420;
	answer_with(step_of("web1"), UNKNOWN, &slice);
	info = view_op_info(viewer(), op(w, verifying));
	cr_assert(info->permille == 420 && strstr(info->text, "'read' comes first"));
	step_succeeds("web1");
	step_succeeds("web1");
	cr_assert(web1()->run->op == verifying && web1()->run->permille == 420);
}

/* ---- losses */

/* A backup finds so many points and removals, and adds a point. */
static void backup_finds(uint32_t points, uint64_t removed, uint64_t newest_s)
{
	Hv__BackupCensus found = HV__BACKUP_CENSUS__INIT, left;
	Hv__BackupResult result = HV__BACKUP_RESULT__INIT;
	Hv__BackupPoint point = HV__BACKUP_POINT__INIT;

	backup("web1");
	step_succeeds("web1");
	found.points = points;
	found.removed = removed;
	found.newest_s = newest_s;
	left = found;
	result.points = ++left.points;
	point.id = "0123abcd";
	result.newest_good_s = now_s();
	result.point = &point;
	result.found = &found;
	result.left = &left;
	answer_with(step_of("web1"), UNKNOWN, &result);
}

Test(view_backup, only_points_that_the_cluster_has_not_removed_have_vanished)
{
	backup_finds(4, 10, 0);
	backup_finds(2, 13, now_s()); /* a retention whose result was lost */
	backup_finds(3, 0, now_s());  /* the count of removals is lost */
	cr_assert_str_eq(web1()->state, "ok");
	backup_finds(1, 1, now_s());
	backup_finds(2, 1, now_s());
	cr_assert_str_eq(web1()->state, "damaged");
	cr_assert(strstr(web1()->text, "2 restore points have vanished"));
	backup_finds(5, 1, now_s());
	cr_assert_str_eq(web1()->state, "ok", "they are back");
	backup_finds(6, 0, now_s() - 86400);
	cr_assert_eq(record_of("web1")->vanished, 1, "the target was rolled back");
}

Test(view_backup, a_last_point_that_is_forgotten_has_not_vanished)
{
	backup_finds(0, 7, 0);
	upkeep(VERB(FORGET), "web1", "", "0123abcd");
	step_ends("web1", HV_NOT_FOUND);
	backup_finds(0, 0, 0);
	cr_assert_eq(record_of("web1")->vanished, 0);
}

Test(view_backup, no_points_are_counted_at_level_18)
{
	world_free(w);
	w = world_of_level(3, 18);
	running_vm(w, "web1", 2);
	target_add("nas", "/srv/backup", PASSWORD, 0);
	backup_finds(4, 0, 0);
	backup_finds(0, 0, 0);
	cr_assert(!record_of("web1")->vanished && !record_of("web1")->own_points);
}

Test(view_backup, a_verification_does_not_hide_the_backups_result)
{
	hv_op_id id;

	job_add("nightly", "web1", "02:30", "", 30);
	job_run("nightly");
	id = run_of("web1")->op;
	for (int i = 0; i < 3; i++)
		step_succeeds("web1");
	cr_assert_str_eq(
	    op(w, id)->text,
	    "restore point 0123abcd (frozen); then verify: 3 restore points, none damaged");
}
