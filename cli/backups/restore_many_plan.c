/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backups restore: chooses the VMs and their points, and plans each. */
#include "cli/backups/restore_many.h"

#include "base/clock.h"
#include "cli/await.h"
#include "cli/backups/restore_outcome.h"
#include "cli/inventory/newer.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/output/progress.h"
#include "cli/vm/labels.h"
#include "cli/vm/new_vm.h"
#include "cli/vm/order.h"
#include "proto/configuration_id.h"
#include "proto/restore_remarks.h"
#include "proto/tags.h"
#include "proto/point_facts.h"
#include "proto/text_digest.h"
#include "resource/state/restore_list.h"

#include <inttypes.h>
#include <jansson.h>

#define KEY_LEN 12
#define REPEAT_MS (12 * 3600 * 1000) /* later the same words may be meant for another disaster */

static bool selects(const struct many *m)
{
	return m->typed.all || m->typed.tags.count;
}

static bool is_template(const Hv__VmInfo *vm)
{
	return vm && strcmp(vm->state, "template") == 0;
}

/* ---- the run */

static int by_text(const void *left, const void *right)
{
	return strcmp(*(char *const *)left, *(char *const *)right);
}

static void add_sorted(struct buffer *b, const char *const *words, size_t count)
{
	_cleanup_free_ const char **sorted = hv_xcalloc(count + 1, sizeof(*sorted));

	memcpy(sorted, words, count * sizeof(*words));
	qsort(sorted, count, sizeof(*sorted), by_text);
	for (size_t i = 0; i < count; i++)
		buffer_printf(b, "%s,", sorted[i]);
	buffer_printf(b, "\n");
}

/* Only what chooses VMs and points counts, so a repetition may have another target, or --start. */
static char *run_key(const struct many *m, uint64_t as_of_wall_ms)
{
	_cleanup_buffer_ struct buffer words = {0};
	char *key;

	buffer_printf(&words, "%d %d %" PRIu64 " %" PRIu64 "\n", m->typed.replace, m->typed.all,
		      m->at_wall_ms, as_of_wall_ms);
	add_sorted(&words, m->cli->args, m->cli->n_args);
	add_sorted(&words, m->typed.tags.items, m->typed.tags.count);
	key = text_digest(words.data);
	key[KEY_LEN] = '-';
	key[KEY_LEN + 1] = '\0';
	return key;
}

static bool is_restoring(const Hv__VmInfo *vm)
{
	return *vm->task_kind && tags_have("replace,restore", vm->task_kind);
}

/*
 * Goes on with the latest run of this command line, if there is one. An old run that only added VMs is
 * over when its tasks are. One that replaced VMs still keeps them from being replaced unawares.
 */
static void name_run(struct many *m, const Hv__BackupTargetInfo *only)
{
	const Hv__VmListResponse *list = m->lookup.vms->vm_list;
	_cleanup_free_ char *key = run_key(m, only ? only->as_of_wall_ms : 0);
	uint64_t latest_ms = 0, now_ms = wall_ms();
	bool has_tasks = false, is_old;

	for (size_t i = 0; i < list->n_vms; i++) {
		const char *date = text_after(list->vms[i]->restore_run, key);
		uint64_t ms = date ? strtoull(date, NULL, 10) : 0;

		latest_ms = ms > latest_ms ? ms : latest_ms;
		has_tasks |= ms && is_restoring(list->vms[i]);
	}
	for (size_t i = 0; m->runs && i < m->runs->n_runs; i++) {
		const char *date = text_after(m->runs->runs[i]->run, key);
		uint64_t ms = date ? strtoull(date, NULL, 10) : 0;

		latest_ms = ms > latest_ms ? ms : latest_ms;
		has_tasks |= ms && m->runs->runs[i]->op;
	}
	is_old = now_ms > latest_ms + REPEAT_MS;
	if (latest_ms && !m->typed.restore_again && (!is_old || has_tasks || m->typed.replace)) {
		m->run_wall_ms = latest_ms;
		m->may_be_another = is_old && m->typed.replace;
	} else {
		m->run_wall_ms = now_ms > latest_ms ? now_ms : latest_ms + 1;
	}
	m->run = hv_xasprintf("%s%" PRIu64, key, m->run_wall_ms);
}

/* Finds when the run began, and its operation. The cluster forgets old runs, but their VMs do not. */
static enum hv_rc recall_run(struct many *m)
{
	const Hv__VmListResponse *list = m->lookup.vms->vm_list;
	_cleanup_await_ struct await a = {.cli = m->cli, .what = "the restore"};

	if (!m->runs)
		return HV_OK;
	m->since_index = m->runs->index;
	for (size_t i = 0; i < list->n_vms; i++) {
		const Hv__VmInfo *vm = list->vms[i];

		if (strcmp(vm->restore_run, m->run) == 0 && !is_restoring(vm) &&
		    vm->restored_index < m->since_index)
			m->since_index = vm->restored_index > 1 ? vm->restored_index - 1 : 1;
	}
	for (size_t i = 0; i < m->runs->n_runs; i++) {
		if (strcmp(m->runs->runs[i]->run, m->run) != 0)
			continue;
		m->since_index = m->runs->runs[i]->since_index;
		m->op = m->runs->runs[i]->op;
	}
	m->may_be_another &= !m->op;
	return m->op ? many_ask_items(&a, m->op, 0, &m->listed) : HV_OK;
}

/* ---- the VMs */

static struct many_vm *find(const struct many *m, const char *word)
{
	for (size_t i = 0; i < m->n_vms; i++)
		if (strcmp(m->vms[i]->name, word) == 0 || strcmp(m->vms[i]->uuid, word) == 0)
			return m->vms[i];
	return NULL;
}

struct many_vm *many_add(struct many *m, const char *name, const char *uuid)
{
	struct many_vm *vm = find(m, uuid);

	if (vm)
		return vm;
	vm = hv_xcalloc(1, sizeof(*vm));
	*vm = (struct many_vm){
	    .name = hv_xstrdup(name), .uuid = hv_xstrdup(uuid), .json = json_object()};
	MESSAGE_APPEND(m, vms, vm);
	return vm;
}

/* A target that cannot be read may have newer points, and an older one is never restored on a guess. */
static enum hv_rc check_readable(const struct many *m, const struct lookup *l)
{
	if (!l->n_unreadable || !lookup_has_choice(m->cli, l))
		return HV_OK;
	return cli_fail(m->cli, HV_FAILED, SAME_WITH("--target NAME"),
			"not all restore points can be read, so nothing was changed: %s",
			l->unreadable[0]);
}

/* All names are looked up first, so that a misspelt one changes nothing. */
static enum hv_rc add_named(struct many *m, const char *word)
{
	_cleanup_free_ char *names = hv_xstrdup(word);
	enum hv_rc rc = HV_OK;

	for (char *rest = names, *name; rc == HV_OK && (name = strsep(&rest, ","));) {
		const Hv__VmInfo *vm = lookup_vm(&m->lookup, name);
		_cleanup_lookup_ struct lookup l = {0};
		const struct found_point *f = NULL;

		if (vm)
			many_add(m, vm->name, vm->uuid);
		else if ((rc = lookup_point(m->cli, name, NULL, &l, &f)) == HV_OK)
			many_add(m, f->point->vm, f->point->uuid);
	}
	return rc;
}

static bool has_typed_tags(const struct many *m, const char *tags)
{
	_cleanup_free_ char *typed =
	    labels_tags_of((char *const *)m->typed.tags.items, m->typed.tags.count);
	_cleanup_free_ char *wanted = tags_parse(typed), *own = tags_parse(tags ? tags : "");

	return !m->typed.tags.count || (wanted && own && tags_have_all(own, wanted));
}

static int newest_first(const void *left, const void *right)
{
	uint64_t a = point_rank(((const struct found_point *)left)->point);
	uint64_t b = point_rank(((const struct found_point *)right)->point);

	return (a < b) - (a > b);
}

/* Once for each name, since a script may give one to a new VM every night. */
static void tell_of_namesakes(const struct many *m, const struct lookup *l)
{
	json_auto_t *seen = json_object();

	for (size_t i = 0; i < l->n_points; i++) {
		const Hv__BackupPoint *p = l->points[i].point;
		const struct many_vm *taken;

		if (json_object_get(seen, p->uuid) || json_object_get(seen, p->vm))
			continue;
		json_object_set_new_nocheck(seen, p->uuid, json_true());
		taken = find(m, p->vm);
		if (!taken || find(m, p->uuid) || lookup_vm(&m->lookup, p->uuid) ||
		    lookup_vm(&m->lookup, taken->uuid))
			continue;
		json_object_set_new_nocheck(seen, p->vm, json_true());
		cli_notice(
		    m->cli, NOTICE_NAMESAKE,
		    "several VMs were called %s, and %s is taken, which has the latest "
		    "restore point; " QUOTED_CMD("hvcluster backups list %s") " has the others",
		    taken->name, taken->uuid, taken->name);
	}
}

/* Of the VMs that had one name, the cluster's or else the latest counts. */
static enum hv_rc add_lost(struct many *m)
{
	_cleanup_lookup_ struct lookup l = {0};
	enum hv_rc rc = lookup_points(m->cli, NULL, &l);

	if (rc == HV_OK)
		rc = check_readable(m, &l);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < l.n_unreadable; i++)
		cli_notice(m->cli, NOTICE_INCOMPLETE, "a VM may be left out: %s", l.unreadable[i]);
	if (l.more)
		cli_notice(m->cli, NOTICE_INCOMPLETE,
			   "only the newest restore points fit in the list, so name the VMs "
			   "that have only older ones");
	if (l.n_points)
		qsort(l.points, l.n_points, sizeof(*l.points), newest_first);
	for (size_t i = 0; i < l.n_points; i++) {
		const Hv__BackupPoint *p = l.points[i].point;

		if (strcmp(p->uuid, CONFIGURATION_UUID) != 0 && !find(m, p->vm) &&
		    !lookup_vm(&m->lookup, p->uuid) && !lookup_vm(&m->lookup, p->vm))
			many_add(m, p->vm, p->uuid);
	}
	tell_of_namesakes(m, &l);
	return HV_OK;
}

/* After the loss of a cluster its configuration may be older than a VM. */
static enum hv_rc name_unknown(struct many *m)
{
	_cleanup_lookup_ struct lookup l = {0};
	enum hv_rc rc = lookup_points(m->cli, NULL, &l);
	json_auto_t *told = json_object();

	for (size_t i = 0; rc == HV_OK && i < l.n_points; i++) {
		const Hv__BackupPoint *p = l.points[i].point;

		if (lookup_vm(&l, p->uuid) || lookup_removed(&l, p->vm) ||
		    json_object_get(told, p->uuid) ||
		    strcmp(p->writer, lookup_target_named(&l, l.points[i].target)->writer) != 0)
			continue;
		json_object_set_new(told, p->uuid, json_true());
		cli_notice(m->cli, NOTICE_VM_LEFT_OUT,
			   "VM %s has restore points, and is not in the cluster: " QUOTED_CMD(
			       "hvcluster vm restore %s") " adds it",
			   p->vm, p->vm);
	}
	return rc;
}

/* A template's disks never change, so they go back only if they are lost. That needs the level of `runs`. */
static bool is_replaced(struct many *m, const Hv__VmInfo *vm)
{
	if (is_template(vm))
		return m->runs && restore_template_is_lost(m->cli, &m->shared, vm->name);
	return strcmp(vm->state, "copy") != 0;
}

static enum hv_rc choose_vms(struct many *m)
{
	const Hv__VmListResponse *list = m->lookup.vms->vm_list;
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < m->cli->n_args; i++)
		rc = add_named(m, m->cli->args[i]);
	for (size_t i = 0; selects(m) && i < list->n_vms; i++) {
		const Hv__VmInfo *vm = list->vms[i];
		_cleanup_free_ char *tags = labels_tags_of(vm->tags, vm->n_tags);

		if (strcmp(vm->restore_run, m->run) == 0 ||
		    (m->typed.replace && has_typed_tags(m, tags) && is_replaced(m, vm)))
			many_add(m, vm->name, vm->uuid);
	}
	if (m->typed.all && m->typed.replace)
		return name_unknown(m);
	return selects(m) && !m->typed.replace ? add_lost(m) : rc;
}

/* ---- each VM's plan */

static void take_point(struct many *m, struct many_vm *vm, const struct lookup *l)
{
	const struct found_point *best = NULL;
	bool has_any = false;

	for (const struct found_point *f = l->points; f < l->points + l->n_points; f++) {
		if (strcmp(f->point->uuid, vm->uuid) != 0 ||
		    (m->at_wall_ms && point_wall_ms(f->point) > m->at_wall_ms))
			continue;
		has_any = true;
		if (!f->point->damaged && (!best || point_rank(f->point) > point_rank(best->point)))
			best = f;
	}
	if (best) {
		vm->target = hv_xstrdup(best->target);
		vm->point = hv_xstrdup(best->point->id);
		vm->point_wall_ms = point_wall_ms(best->point);
		vm->bytes = best->point->bytes;
	} else if (has_any || l->n_unreadable) {
		many_end(vm, HV_CORRUPT, "%s",
			 has_any ? "its restore points are damaged" : l->unreadable[0]);
	} else {
		vm->skipped = selects(m) && !l->more;
		many_end(vm, vm->skipped ? HV_OK : HV_NOT_FOUND, "it has no restore point%s%s",
			 m->at_wall_ms ? " up to that date" : "",
			 l->more ? " among the newest, which are listed" : "");
	}
}

static enum hv_rc choose_point(struct many *m, struct many_vm *vm)
{
	_cleanup_lookup_ struct lookup l = {0};
	enum hv_rc rc = lookup_points(m->cli, vm->uuid, &l);

	if (rc == HV_OK)
		rc = check_readable(m, &l);
	if (rc == HV_OK)
		take_point(m, vm, &l);
	return rc;
}

/* Refuses now a replacement that the cluster would refuse hours later, at the VM's turn. */
static enum hv_rc check_replaceable(const struct many *m, const Hv__VmInfo *vm)
{
	const struct replace_obstacles found = restore_obstacles(&m->typed, vm);

	/* The snapshots of a stopped VM may have lost their files, and are no obstacle then. */
	if (!*vm->node)
		return HV_OK;
	if (found.runs && found.has_snapshots)
		return cli_fail(m->cli, HV_REFUSED,
				SAME_WITH("--stop") " " OPT("--delete-snapshots"),
				"it is %s, and has snapshots: add " OPT("--stop") " and " OPT(
				    "--delete-snapshots"),
				vm->state);
	if (found.runs)
		return cli_fail(m->cli, HV_REFUSED, SAME_WITH("--stop"),
				"it is %s: add " OPT("--stop"), vm->state);
	if (found.has_snapshots)
		return cli_fail(m->cli, HV_REFUSED, SAME_WITH("--delete-snapshots"),
				"it has snapshots: add " OPT("--delete-snapshots"));
	return HV_OK;
}

/* Takes the JSON keys with which `vm restore` describes the plan. */
static void take_keys(struct cli *cli, struct many_vm *vm)
{
	const Hv__BackupPlan *answer = vm->restore.answer;
	const Hv__Replacement *r = answer->plan->files->replacement;
	json_auto_t *keys = restore_outcome_keys(cli, answer);
	const json_t *jobs = json_object_get(keys, "jobs");

	json_object_update(vm->json, keys);
	for (size_t i = 0; i < answer->n_warnings; i++)
		many_warn(vm, answer->warnings[i]);
	for (size_t i = 0; i < answer->n_disks; i++) {
		const Hv__PlannedDisk *d = answer->disks[i];
		_cleanup_free_ char *text = hv_xasprintf(
		    "%s is not restored, and is used as it is: %s", d->name, d->source);

		if (!d->restored)
			many_warn(vm, text);
	}
	if (r && *r->remarks)
		many_warn(vm, r->remarks);
	if (json_is_array(jobs) && !json_array_size(jobs))
		many_warn(vm, "no backup job covers it");
}

static bool was_template(const Hv__BackupPlan *answer)
{
	const Hv__BackupSource *point = answer->plan->files->backup;

	return point && new_vm_attribute(point, POINT_TEMPLATE);
}

static void plan_restore(struct many *m, struct many_vm *vm, const Hv__VmInfo *present)
{
	struct restore *r = &vm->restore;
	struct many_turn turn;
	enum hv_rc rc;

	vm->replaces = present && m->typed.replace;
	many_turn_begin(m, vm, &turn);
	rc = present && vm->replaces ? check_replaceable(m, present) : HV_OK;
	if (rc == HV_OK)
		rc = restore_prepare(m->cli, &m->shared, r);
	if (rc == HV_OK)
		rc = new_vm_check_hosts(m->cli, r->answer->plan->xml, r->answer->plan->files,
					!vm->replaces ? r->planned.at[0].node
					: *r->keeper  ? r->keeper
						      : NULL);
	if (rc == HV_OK)
		take_keys(m->cli, vm);
	many_turn_end(m, vm, &turn, rc);
	if (rc != HV_OK)
		return;
	text_set(&vm->name, r->answer->plan->name);
	message_set(&r->answer->plan->files->restore_run, m->run);
	vm->as_template = !present && was_template(r->answer);
	vm->wants_start = m->typed.start && !r->held && !vm->as_template && !is_template(present);
	if (r->held)
		vm->remark = hv_xstrdup(REMARK_SITE_MAY_RUN);
}

enum hv_rc many_ask_sites(struct many *m, struct many_vm *vm)
{
	struct site_doubt doubt = {vm->name, vm->uuid, .runs_here = vm->restore.runs_here};
	enum hv_rc rc = restore_sites_ask(m->cli, &m->shared.sites, &doubt);

	for (size_t i = 0; i < doubt.n_warnings; i++) {
		many_warn(vm, doubt.warnings[i]);
		free(doubt.warnings[i]);
	}
	free(doubt.warnings);
	if (doubt.held) {
		vm->wants_start = false;
		text_set(&vm->remark, REMARK_SITE_MAY_RUN);
	}
	return rc;
}

/* The VM is of this run. One that somebody has stopped since then stays so. */
static enum hv_rc plan_rest(struct many *m, struct many_vm *vm, const Hv__VmInfo *present)
{
	_cleanup_response_ Hv__ControlResponse *shown = NULL;
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;
	char began[FORMAT_LEN];
	enum hv_rc rc;

	query.name = vm->name;
	rc = cli_ask_list(m->cli, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base, &shown);
	if (rc != HV_OK)
		return rc;
	if (shown->vm_show->task && strcmp(shown->vm_show->task->kind, present->task_kind) == 0 &&
	    is_restoring(present))
		vm->op = shown->vm_show->task->op;
	else if (strcmp(shown->vm_show->vm->restore_run, m->run) != 0)
		return HV_TRY_AGAIN; /* its task has just failed */
	vm->runs = !vm->op && *shown->vm_show->vm->node;
	if (!vm->op && m->may_be_another) {
		many_end(
		    vm, HV_REFUSED,
		    "it is left as it is, because the same command, begun %s, has restored it; "
		    "--again restores all once more",
		    format_moment(began, m->run_wall_ms, format_now_ms()));
		return HV_OK;
	}
	vm->stage = vm->op ? MANY_RESTORING : MANY_RESTORED;
	vm->restored = vm->earlier = !vm->op;
	if (!m->typed.start || vm->runs || is_template(present))
		return HV_OK;
	if (!vm->op && *present->stopped_by && present->stopped_wall_ms > m->run_wall_ms) {
		vm->remark = hv_xasprintf("%s has stopped it since", present->stopped_by);
		return HV_OK;
	}
	vm->restore.runs_here = *present->node;
	vm->wants_start = true;
	return many_ask_sites(m, vm);
}

static void leave_restored(const struct many *m, struct many_vm *vm, const Hv__VmInfo *present)
{
	vm->runs = *present->node;
	vm->restored = vm->earlier = !m->may_be_another;
	many_end(vm, vm->restored ? HV_OK : HV_REFUSED, REMARK_RESTORED_SINCE "%s",
		 vm->restored ? "" : " the same one was given; --again restores all once more");
}

/* A VM that waits in the run's operation keeps its point, unless another target is named. */
static bool keeps_plan(const struct many *m, struct many_vm *vm)
{
	for (size_t i = 0; m->listed && i < m->listed->n_items; i++) {
		const Hv__RestoreItem *item = m->listed->items[i]->item;

		if (strcmp(item->uuid, vm->uuid) != 0 ||
		    strcmp(m->listed->items[i]->stage, restore_stage_name(RESTORE_PLANNED)) != 0 ||
		    (m->typed.target && strcmp(m->typed.target, item->target) != 0))
			continue;
		vm->stage = MANY_RESTORING;
		vm->wants_start = m->typed.start || item->start;
		return true;
	}
	return false;
}

static enum hv_rc plan_vm(struct many *m, struct many_vm *vm)
{
	const Hv__VmInfo *present = lookup_vm(&m->lookup, vm->uuid);
	enum hv_rc rc = HV_TRY_AGAIN;

	vm->priority = present ? present->priority : 0;
	if (present && strcmp(present->restore_run, m->run) == 0)
		rc = plan_rest(m, vm, present);
	if (rc != HV_TRY_AGAIN)
		return rc;
	if (present && m->typed.replace && present->restored_index > m->since_index) {
		leave_restored(m, vm, present);
		return HV_OK;
	}
	if (keeps_plan(m, vm))
		return HV_OK;
	if (present && !m->typed.replace) {
		many_end(vm, HV_EXISTS,
			 "the cluster has it; --replace puts it back to a restore point");
		return HV_OK;
	}
	rc = choose_point(m, vm);
	if (rc == HV_OK && vm->point)
		plan_restore(m, vm, present);
	return rc;
}

static void many_vm_free(struct many_vm *vm)
{
	host_replies_done(&vm->restore.planned);
	json_decref(vm->json);
	free(vm->name);
	free(vm->uuid);
	free(vm->target);
	free(vm->point);
	free(vm->remark);
	while (vm->n_warnings)
		free(vm->warnings[--vm->n_warnings]);
	free(vm->warnings);
	free(vm);
}

void many_vms_free(struct many *m)
{
	while (m->n_vms)
		many_vm_free(m->vms[--m->n_vms]);
	free(steal_ptr(m->vms));
}

/* Only its point has the tags and the priority of a VM that the cluster lacks. */
static void read_attributes(struct many *m)
{
	size_t count = 0;

	for (size_t i = 0; i < m->n_vms; i++) {
		struct many_vm *vm = m->vms[i];
		const Hv__BackupPlan *answer = vm->replaces ? NULL : vm->restore.answer;
		const Hv__BackupSource *point = answer ? answer->plan->files->backup : NULL;
		const char *priority = point ? new_vm_attribute(point, "priority") : NULL;

		if (priority)
			vm->priority = (int32_t)strtol(priority, NULL, 10);
		if ((point && !has_typed_tags(m, new_vm_attribute(point, "tags"))) ||
		    (vm->skipped && !m->typed.replace && m->typed.tags.count))
			many_vm_free(vm);
		else
			m->vms[count++] = vm;
	}
	m->n_vms = count;
}

static int by_rank(const void *left, const void *right)
{
	const struct many_vm *a = *(struct many_vm *const *)left;
	const struct many_vm *b = *(struct many_vm *const *)right;

	return a->rank != b->rank ? (a->rank < b->rank ? -1 : 1) : strcmp(a->name, b->name);
}

static enum hv_rc put_in_order(struct many *m)
{
	_cleanup_free_ struct ordered_vm *order = hv_xcalloc(m->n_vms + 1, sizeof(*order));
	Hv__RuleListRequest query = HV__RULE_LIST_REQUEST__INIT;
	enum hv_rc rc =
	    cli_ask_list(m->cli, HV__CONTROL_REQUEST__BODY_RULE_LIST, &query.base, &m->rules);

	if (rc != HV_OK || !m->n_vms)
		return rc;
	for (size_t i = 0; i < m->n_vms; i++)
		order[i] = (struct ordered_vm){m->vms[i]->name, m->vms[i]->priority, 0};
	order_rank(m->rules->rule_list, order, m->n_vms);
	for (size_t i = 0; i < m->n_vms; i++)
		m->vms[i]->rank = order[i].rank;
	qsort(m->vms, m->n_vms, sizeof(*m->vms), by_rank);
	return HV_OK;
}

static void tell_newer(struct many *m)
{
	_cleanup_free_ struct found_state *taken = hv_xcalloc(m->n_vms + 1, sizeof(*taken));
	size_t count = 0;

	for (size_t i = 0; i < m->n_vms; i++)
		if (m->vms[i]->restore.answer && m->vms[i]->rc == HV_OK)
			taken[count++] = state_of_point(m->vms[i]->restore.answer->point, "");
	newer_tell_all(m->cli, taken, count, NULL);
}

enum hv_rc many_plan(struct many *m)
{
	enum hv_rc rc = lookup_vms(m->cli, &m->lookup);
	const Hv__BackupTargetInfo *only = NULL;
	struct progress progress;

	if (rc == HV_OK)
		rc = lookup_targets(m->cli, &m->lookup);
	if (rc == HV_OK && !lookup_has_choice(m->cli, &m->lookup))
		rc = lookup_target(m->cli, &m->lookup, &only);
	if (rc != HV_OK)
		return rc;
	if (m->lookup.vms->stale)
		return cli_fail(
		    m->cli, HV_NO_QUORUM, "hvcluster status",
		    "this host is not part of an active cluster now; nothing was changed");
	rc = many_ask_runs(m->cli, &m->runs);
	if (rc != HV_OK)
		return rc;
	name_run(m, only);
	rc = recall_run(m);
	if (rc == HV_OK)
		rc = choose_vms(m);
	progress_begin(&progress, &m->cli->err, true, mono_ms());
	for (size_t i = 0; rc == HV_OK && i < m->n_vms; i++) {
		Hv__OpInfo planned = HV__OP_INFO__INIT;

		planned.done = (uint32_t)i;
		planned.total = (uint32_t)m->n_vms;
		progress_show(&progress, "planning", &planned, mono_ms());
		rc = plan_vm(m, m->vms[i]);
	}
	progress_end(&progress);
	if (rc != HV_OK)
		return rc;
	read_attributes(m);
	tell_newer(m);
	return put_in_order(m);
}
