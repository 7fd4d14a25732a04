/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The one door: a step applies one event (facts), then settles (decisions), then closes the books.
 *
 *     facts:     view, report, observation, result, command  -> node_machine, vm_result,
 * vm_observe, admin decisions: 1 nodes (grace, fencing)   behind a barrier nothing else 2 VMs that
 * changed         vm_machine 3 drains, asked migrations drain, request 4 placement placement 5
 * requests that are over   request again from 2 while anything changes books:     ended operations,
 * digest
 */
#include "resource/brain.h"

#include "resource/brain_priv.h"
#include "resource/controller/admin.h"
#include "resource/controller/alerts/alert_delivery.h"
#include "resource/controller/fence/apart.h"
#include "resource/controller/access/api_holder.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/access/audit.h"
#include "resource/controller/backup/backup.h"
#include "resource/controller/backup/prune_list.h"
#include "resource/controller/calendar.h"
#include "resource/controller/balance_step.h"
#include "resource/controller/vm/carry.h"
#include "resource/controller/vm/definition.h"
#include "resource/controller/maintenance/drain.h"
#include "resource/controller/maintenance/drill.h"
#include "resource/controller/fence/fence_test.h"
#include "resource/controller/fence/fencing.h"
#include "resource/controller/vm/fitness_seen.h"
#include "resource/controller/vm/guest_health.h"
#include "resource/controller/alerts/incident_message.h"
#include "resource/controller/members/list_change.h"
#include "resource/controller/load_report.h"
#include "resource/controller/log_loss.h"
#include "resource/controller/storage/lun_blocker.h"
#include "resource/controller/storage/lun_claims.h"
#include "resource/controller/maintenance/maintenance_return.h"
#include "resource/controller/moves.h"
#include "resource/controller/fence/nfs_release.h"
#include "resource/controller/alerts/node_condition.h"
#include "resource/controller/node_machine.h"
#include "resource/controller/maintenance/node_shutdown.h"
#include "resource/controller/vm/outage.h"
#include "resource/controller/alerts/protection_note.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/reservation.h"
#include "resource/controller/maintenance/roll.h"
#include "resource/controller/maintenance/site_shutdown.h"
#include "resource/controller/vm/stop_note.h"
#include "resource/controller/storage/storage_drain.h"
#include "resource/controller/storage/storage_loss.h"
#include "resource/controller/uplink_loss.h"
#include "resource/controller/storage/storage_shown.h"
#include "resource/controller/task/move_nvram.h"
#include "resource/controller/task/snapshot_rollback.h"
#include "resource/controller/task/task.h"
#include "resource/controller/fence/unfence.h"
#include "resource/controller/maintenance/upgrade.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/controller/fence/watchdog.h"
#include "resource/controller/vm/whereabouts.h"
#include "resource/controller/fence/zone_wait.h"
#include "resource/placement/placement.h"
#include "resource/placement/readiness.h"
#include "resource/placement/rule.h"
#include "resource/placement/storage.h"
#include "resource/state/cluster_id.h"
#include "resource/state/action.h"
#include "resource/state/failover.h"
#include "resource/state/journal.h"
#include "resource/state/migration_link.h"
#include "resource/state/operation.h"

#define SETTLE_ROUNDS_MAX                                                                          \
	64 /* each round moves something forward; a few are usual, more is a loop */

/* ---- facts */

/* Seen before? Each proposer numbers its events; the log may deliver one twice across a view
 * change. */
static bool event_is_new(struct cluster *c, const Hv__Event *ev)
{
	struct node *n;

	if (ev->seq == 0)
		return true;
	n = node_make(c, ev->proposer);
	if (!n || ev->incarnation < n->seen_incarnation)
		return false;
	if (ev->incarnation == n->seen_incarnation && ev->seq <= n->seen_seq)
		return false;
	n->seen_incarnation = ev->incarnation;
	n->seen_seq = ev->seq;
	node_touch(c, n);
	return true;
}

static void apply_result(struct cluster *c, const Hv__OpResult *res)
{
	struct operation *op = op_get(c, res->op);

	if (!op || op->node != res->node)
		return;
	if (op->state != OP_RUNNING || op->attempt != res->attempt)
		return;
	op_note(c, op, result_codes(res));
	if (op->kind == OP_FENCE)
		fencing_result(c, op, res);
	else if (op->kind == OP_FENCE_TEST)
		fence_test_result(c, op, res);
	else if (op->kind == OP_NFS_RELEASE)
		nfs_release_result(c, op, res);
	else if (op->kind == OP_TASK_STEP)
		task_step_result(c, op, res);
	else if (op_is_backup_step(op->kind))
		backup_step_result(c, op, res);
	else if (op->kind == OP_DROP_COPY)
		drop_result(c, op, res);
	else if (roll_is_step(op) && c->roll.phase >= ROLL_STAGING)
		drill_result(c, op, res);
	else if (roll_is_step(op))
		roll_result(c, op, res);
	else if (list_is_ours(op))
		list_result(c, op, res);
	else
		vm_op_result(c, op, res);
}

static void raise_level(struct cluster *c, uint32_t level)
{
	if (level > c->feature)
		settings_enter_level(c, level);
}

static void apply_view(struct cluster *c, const Hv__View *view)
{
	replicas_see_view(c, view);
	node_view(c, view);
	lun_blockers_see_view(c);
	storages_judge(c);
}

#define ON(BODY, call)                                                                             \
	case HV__EVENT__BODY_##BODY:                                                               \
		call;                                                                              \
		return

static void apply(struct cluster *c, const Hv__Event *ev)
{
	switch (ev->body_case) {
		ON(VIEW, apply_view(c, ev->view));
		ON(NODES_CONFIGURED, nodes_configured(c, ev->nodes_configured));
		ON(NODE_GOODBYE, node_goodbye(c, ev->node_goodbye));
		ON(NODE_HEARD, apart_heard(c, ev->proposer, ev->node_heard));
		ON(NODE_REPORT, node_report(c, ev->node_report));
		ON(VM_OBSERVED, vm_observed(c, ev->vm_observed));
		ON(VMS_ABSENT, whereabouts_absent(c, ev->vms_absent));
		ON(OP_RESULT, apply_result(c, ev->op_result));
		ON(COMMAND, admin_command(c, ev));
		ON(RAISE_FEATURE, raise_level(c, ev->raise_feature->level));
		ON(HOST_HEALTH, node_health(c, ev->host_health));
		ON(CONDITIONS, node_conditions_reported(c, ev->proposer, ev->conditions));
		ON(LOAD_REPORT, load_reported(c, ev->proposer, ev->load_report));
		ON(NODE_WATCHDOG, watchdog_said(c, ev->node_watchdog));
		ON(ALERT_PROGRAMS, alert_programs_announced(c, ev->proposer, ev->alert_programs));
		ON(PROTECTION_SEEN, protection_seen(c, ev->protection_seen));
		ON(ALERT_RESULT, alert_result(c, ev->proposer, ev->alert_result));
		ON(GUEST_HEALTH, guest_seen(c, ev->guest_health));
		ON(VM_DEFINITION, definition_seen(c, ev->vm_definition));
		ON(STORAGE_SHOWN, storage_shown(c, ev->proposer, ev->storage_shown));
		ON(FITNESS_SEEN, fitness_seen(c, ev->proposer, ev->fitness_seen));
		ON(MIGRATION_ENDING, migration_note_ending(c, ev->proposer, ev->migration_ending));
		ON(MEDIA_PLACES, definition_media_places(c, ev->media_places));
		ON(SITE_HEARD, site_heard(c, ev->site_heard));
		ON(REPLICA_REPORT, replica_reported(c, ev));
	case HV__EVENT__BODY_BACKUP_DUE: /* backups_settle() takes it */
	case HV__EVENT__BODY_LUN_ASKED:	 /* lun_asked() has taken it */
	case HV__EVENT__BODY_TICK:
	case HV__EVENT__BODY__NOT_SET:
	case _HV__EVENT__BODY__CASE_IS_INT_SIZE:
		return;
	}
}

/* ---- decisions */

static void settle_timers(struct cluster *c)
{
	moves_tick(c);
	while (is_armed(c) && c->timers.count) {
		struct vm *vm = c->timers.items[0];

		if (vm->retry_us > c->now_us)
			break;
		if (vm->stale_ops && vm_others_first(c, vm))
			continue;
		vm_set_retry(c, vm, 0); /* makes it dirty */
		rules_notice(c, vm);
	}
	for (size_t i = 0; i < c->stale.count; i++) {
		struct operation *op = c->stale.items[i];

		if (op->deadline_us && op->deadline_us <= c->now_us)
			op_again(c, op);
	}
	request_overdue(c);
}

static void settle_vms(struct cluster *c)
{
	while (c->dirty.count) {
		struct vm *vm = c->dirty.items[0];

		set_remove(&c->dirty, vm);
		vm->dirty = false;
		if (vm->request)
			vm_touch(c, vm); /* and its request is looked at */
		vm_settle(c, vm);
		rollback_refuse_start(c, vm);
		task_compare_if_due(c, vm);
		move_nvram_if_due(c, vm);
	}
}

static void settle_requests(struct cluster *c)
{
	for (size_t i = 0; i < c->n_touched_vms; i++)
		if (!c->touched_vms[i]->gone)
			request_settle(c, c->touched_vms[i]);
}

/* What moves, and where what waits is started. */
static void settle_places(struct cluster *c)
{
	storage_fence(c);
	guest_settle(c);
	for (size_t i = 0; i < c->n_nodes; i++)
		drain_settle(c, c->nodes[i]);
	for (size_t i = 0; i < c->n_nodes; i++)
		node_shutdown_settle(c, c->nodes[i]);
	request_move(c);
	maintenance_return_settle(c);
	storage_settle(c);
	uplink_loss_settle(c);
	log_loss_settle(c);
	moves_settle(c);
	placement_settle(c);
}

static void settle_unarmed(struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (c->nodes[i]->going)
			node_shutdown_settle(c, c->nodes[i]);
	c->freed = false; /* all of it is looked at when it is armed */
}

static void forget_dirty(struct cluster *c)
{
	for (size_t i = 0; i < c->dirty.count; i++)
		((struct vm *)c->dirty.items[i])->dirty = false;
	c->dirty.count = 0;
	c->freed = false;
}

static void settle(struct cluster *c)
{
	unsigned rounds = 0;

	nfs_release_settle(c);
	arm_settle(c);
	site_settle(c);
	replicas_see_site(c);
	watchdog_settle(c);
	for (size_t i = 0; i < c->n_nodes; i++)
		node_settle(c, c->nodes[i]);
	new_storages_settle(c);
	if (cluster_barrier(c)) {
		rules_look(c);
		forget_dirty(c); /* barrier_lifted() looks at everything */
		return;
	}
	fence_test_settle(c);
	settle_timers(c);
	do {
		hv_assert(rounds++ < SETTLE_ROUNDS_MAX);
		luns_settle(c);
		replicas_settle(c);
		rules_look(c);
		do {
			settle_vms(c);
			tasks_settle(c);
		} while (c->dirty.count);
		roll_settle(c); /* before its drain moves a VM */
		drill_settle(c);
		lun_blockers_settle(c);
		if (is_armed(c))
			settle_places(c);
		else
			settle_unarmed(c);
		settle_requests(c);
		replicas_settle(c);
		list_settle(c);
		roll_settle(c);
		drill_settle(c);
		nodes_forget_gone(c);
	} while (c->dirty.count || c->noticed.count || c->freed || c->unsettled);
	site_release(c);
}

/* ---- books */

static void close_books(struct cluster *c)
{
	digest_update(c);
	op_trim(c);
	for (size_t i = 0; i < c->n_gone; i++)
		vm_free(c->gone[i]);
	c->n_gone = 0;
	hv_assert(c->dirty.count == 0 && c->noticed.count == 0 && !c->freed && !c->unsettled);
}

void brain_step(struct cluster *c, uint64_t index, const Hv__Event *ev, struct action_list *out)
{
	const char *why = "";
	bool valid = event_valid(ev, &why);

	hv_assert(index > c->index);
	hv_assert(c->n_touched_vms == 0 && c->n_touched_ops == 0);
	c->index = index;
	c->out = out;
	c->op_seq = 0;
	c->changed = false;
	if (!valid) {
		journal(c, SEV_ERROR, "cluster", "", "event", "skipped", why);
	} else if (event_is_new(c, ev) &&
		   (ev->body_case != HV__EVENT__BODY_LUN_ASKED || lun_asked(c, ev))) {
		calendar_advance(c, ev);
		failover_see_commit(c, ev->body_case == HV__EVENT__BODY_OP_RESULT &&
					       ev->op_result->began_us
					   ? ev->op_result->began_us
					   : c->now_us);
		apply(c, ev);
		settle(c);
		drops_settle(c);
		balance_op_settle(c);
		storage_drains_settle(c);
		load_settle(c);
		upgrade_settle(c);
		cluster_id_settle(c);
		storages_inherit(c);
		outage_settle(c, ev);
		stop_note_settle(c);
		calendar_settle(c);
		backups_settle(c, ev);
		if (c->dirty.count) /* a backup has begun a task */
			settle(c);
		prunes_settle(c);
		replicas_close(c);
		api_holder_settle(c);
		audit_settle(c, ev);
		incident_settle(c);
		alert_settle(c);
	}
	close_books(c);
	c->out = NULL;
}

void brain_gather(struct cluster *c, uint64_t index, const Hv__Event *ev, struct action_list *out)
{
	c->index = index;
	c->out = out;
	c->op_seq = 0;
	calendar_advance(c, ev);
	apply(c, ev);
	c->out = NULL;
}

static void earlier(uint64_t *deadline, uint64_t at)
{
	if (at && (!*deadline || at < *deadline))
		*deadline = at;
}

/* Disarmed, a node is only found to be lost, and asked what it runs. */
static bool disarmed_deadline(const struct cluster *c, const struct node *n)
{
	return n->state == NODE_MANAGER_DOWN || (c->arm == ARMING && n->state == NODE_ONLINE);
}

uint64_t brain_next_deadline_us(const struct cluster *c)
{
	uint64_t deadline = 0;

	for (size_t i = 0; i < c->n_nodes; i++)
		if (is_armed(c) || disarmed_deadline(c, c->nodes[i]))
			earlier(&deadline, c->nodes[i]->deadline_us);
	for (size_t i = 0; i < c->n_nodes && is_armed(c); i++) {
		if (c->nodes[i]->quarantined)
			earlier(&deadline, c->nodes[i]->quarantine_us);
		earlier(&deadline, unfence_deadline_us(c, c->nodes[i]));
		earlier(&deadline, log_loss_deadline_us(c, c->nodes[i]));
		earlier(&deadline, storage_deadline_us(c, c->nodes[i]));
	}
	earlier(&deadline, c->site.deadline_us);
	earlier(&deadline, incident_deadline_us(c));
	if (cluster_barrier(c))
		return deadline;
	earlier(&deadline, c->trial_us);
	earlier(&deadline, nfs_release_deadline_us(c));
	earlier(&deadline, zone_wait_deadline_us(c));
	earlier(&deadline, new_storages_deadline_us(c));
	earlier(&deadline, lun_blockers_deadline_us(c));
	earlier(&deadline, drops_deadline_us(c));
	earlier(&deadline, tasks_deadline_us(c));
	earlier(&deadline, backups_deadline_us(c));
	earlier(&deadline, replicas_deadline_us(c));
	earlier(&deadline, list_deadline_us(c));
	earlier(&deadline, roll_deadline_us(c));
	earlier(&deadline, fence_test_deadline_us(c));
	if (c->timers.count && is_armed(c))
		earlier(&deadline, ((const struct vm *)c->timers.items[0])->retry_us);
	if (c->site.phase == SITE_UP)
		earlier(&deadline, c->balance_us);
	earlier(&deadline, readiness_deadline_us(c));
	if (is_armed(c))
		earlier(&deadline, c->restless_us);
	if (is_armed(c))
		earlier(&deadline, reservations_deadline_us(c));
	if (is_armed(c))
		earlier(&deadline, guest_deadline_us(c));
	if (c->due.count)
		earlier(&deadline, ((const struct operation *)c->due.items[0])->deadline_us);
	for (size_t i = 0; i < c->stale.count; i++)
		earlier(&deadline, ((const struct operation *)c->stale.items[i])->deadline_us);
	return deadline;
}
