/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One VM, one node, one operation. */
#include "clusterd/requests/clash.h"
#include "clusterd/requests/host_copy.h"
#include "clusterd/requests/originals.h"
#include "clusterd/requests/templates.h"
#include "clusterd/views/view_condition.h"
#include "clusterd/views/view_firewall.h"
#include "clusterd/views/view_guest.h"
#include "clusterd/views/view_items.h"
#include "clusterd/views/view_protection.h"

#include "clusterd/requests/vm_xml.h"
#include "hypervisor/definition/changes.h"
#include "proto/message.h"

#include "resource/controller/maintenance/drain_work.h"
#include "resource/controller/task/delete_parts.h"
#include "resource/controller/vm/guest_plan.h"
#include "resource/controller/vm/tagging.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/rule.h"

#include <string.h>

#define EVENTS_SHOWN 20

static enum hv_rc no_vm(Hv__ControlResponse *r, const char *name)
{
	return view_fail(r, HV_NOT_FOUND, "hvcluster vm list", "there is no VM " SUBJECT_CUT(64),
			 name);
}

static void add_placement(const struct view *v, const struct vm *vm, struct view_budget *b,
			  Hv__VmShowResponse *show)
{
	struct placement_line lines[HV_MAX_NODES];
	size_t n = brain_explain_placement(v->c, vm, lines, ARRAY_SIZE(lines));

	for (size_t i = 0; i < n; i++) {
		Hv__PlacementLine *item = hv_xcalloc(1, sizeof(*item));

		hv__placement_line__init(item);
		item->node = view_str(view_node_name(v, lines[i].node));
		item->fits = lines[i].fits;
		item->chosen = lines[i].chosen;
		item->score = lines[i].score;
		item->why = view_str(lines[i].why);
		view_add(b, &show->placement, &show->n_placement, item);
	}
}

static Hv__KeyValue *attribute_of(const struct vm *vm, size_t i)
{
	Hv__KeyValue *item = MESSAGE_NEW(key_value);

	item->key = view_str(vm_attribute_at(i)->key);
	item->value = vm_attribute_text(vm, i);
	return item;
}

static void add_attributes(const struct vm *vm, struct view_budget *b, Hv__VmShowResponse *show)
{
	for (size_t i = 0; i < vm_attribute_count(); i++) {
		if (attribute_is_label(vm_attribute_at(i)->key))
			continue;
		view_add(b, &show->attributes, &show->n_attributes, attribute_of(vm, i));
		if (!vm_attribute_is_default(vm, i))
			view_add(b, &show->changed_attributes, &show->n_changed_attributes,
				 attribute_of(vm, i));
	}
}

static void add_resets(const struct view *v, const struct vm *vm, Hv__VmShowResponse *show)
{
	const struct guest *g = &vm->guest;

	show->resets = guest_resets_counted(v->c, vm);
	show->reset_held = g->held;
	show->reset_wall_ms = g->reset_wall_ms;
	show->evidence_node = view_str(g->evidence ? view_node_name(v, g->evidence_node) : "");
	show->evidence = view_str(g->evidence);
}

/* NULL: the VM does not migrate, or its host has said nothing yet. */
static const char *migration_progress(const struct view *v, const struct vm *vm)
{
	const struct progress_item *p =
	    vm->state == VM_MIGRATING && vm->op ? progress_find(v->progress, vm->op) : NULL;

	return p && *p->text ? p->text : NULL;
}

/* The host of a waiting VM's local disks, if it is off and can be switched on; else NULL. */
static const char *dark_disk_host(const struct cluster *c, const struct vm *vm)
{
	const char *name = vm->state == VM_BLOCKED ? local_host_name(c, vm) : NULL;
	const struct node *n = name ? cluster_node_by_name(c, name) : NULL;

	return n && n->state == NODE_OFFLINE && n->n_devices ? name : NULL;
}

static char **explain_lines(const struct view *v, const struct vm *vm, size_t *ret_n)
{
	char **lines = brain_explain_vm(v->c, vm, ret_n);
	_cleanup_free_ char *clash = clash_disk_of(v->c, vm);
	const char *migration = migration_progress(v, vm), *dark = dark_disk_host(v->c, vm);
	const struct symptom *symptom = view_symptom(v, vm);

	if (symptom) {
		lines = hv_xrealloc(lines, *ret_n + 1, sizeof(*lines));
		lines[(*ret_n)++] =
		    hv_xasprintf("but %s; 'hvcluster status' has the remedy", symptom->text);
	}
	if (migration) {
		lines = hv_xrealloc(lines, *ret_n + 1, sizeof(*lines));
		lines[(*ret_n)++] = hv_xasprintf("its migration: %s", migration);
	}
	if (dark) {
		lines = hv_xrealloc(lines, *ret_n + 1, sizeof(*lines));
		lines[(*ret_n)++] = hv_xasprintf(
		    "The host of its disks is off: 'hvcluster host power on %s'.", dark);
	}
	if (view_copy_is_way_out(v->c, vm)) {
		lines = hv_xrealloc(lines, *ret_n + 1, sizeof(*lines));
		lines[(*ret_n)++] = hv_xasprintf("Its host cannot read its disks. 'hvcluster "
						 "replica failover %s' starts it on its replica.",
						 vm->name);
	}
	if (!clash)
		return lines;
	lines = hv_xrealloc(lines, *ret_n + 1, sizeof(*lines));
	lines[(*ret_n)++] =
	    hv_xasprintf("%s, too: if both write to it, they destroy its data", clash);
	return lines;
}

/* The XML that the VM would be started with now. */
static void add_xml(const struct vm *vm, struct view_budget *b, Hv__VmShowResponse *show)
{
	_cleanup_free_ char *why = NULL;
	char *xml;
	size_t len;

	if (!vm->xml->len || !vm_xml(vm, &xml, &len, &why))
		return;
	show->xml = xml;
	b->left -= len < b->left ? len : b->left;
}

static void add_changed(const struct vm *vm, Hv__VmShowResponse *show)
{
	char **lines;
	size_t n;

	if (!vm->changes)
		return;
	n = definition_words(vm->changes->data, vm->changes->len, false, &lines);
	view_take_strings(lines, n, &show->changed, &show->n_changed);
}

/* The plain text of delete_obstacle(). */
static char *obstacle_of(const struct cluster *c, const struct vm *vm, bool with_disks,
			 Hv__Wording **ret_wording)
{
	_cleanup_free_ char *worded = delete_obstacle(c, vm, with_disks);
	const char *hint = worded ? strchr(worded, '\n') : NULL;

	*ret_wording = wording_new(NULL, hint ? hint + 1 : NULL);
	return worded ? wording_plain(worded) : view_str(NULL);
}

static void add_obstacles(const struct cluster *c, const struct vm *vm, struct view_budget *budget,
			  Hv__ControlResponse *r)
{
	Hv__VmShowResponse *show = r->vm_show;

	show->why_not_removed = obstacle_of(c, vm, false, &r->not_removed);
	show->why_not_deleted = obstacle_of(c, vm, true, &r->not_deleted);
	/* Twice, for the wording. */
	budget->left -= 2 * (strlen(show->why_not_removed) + strlen(show->why_not_deleted));
}

enum hv_rc view_vm_show(const struct view *v, const Hv__VmShowRequest *req, Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES};
	const struct vm *vm = cluster_vm_by_name(v->c, req->name);
	const struct protection_basis basis = view_protection_basis(v);
	Hv__VmShowResponse *show;

	if (!vm)
		return no_vm(r, req->name);
	show = hv_xcalloc(1, sizeof(*show));
	hv__vm_show_response__init(show);
	r->body_case = HV__CONTROL_RESPONSE__BODY_VM_SHOW;
	r->vm_show = show;
	show->vm = view_judged_vm(&basis, vm);
	show->stop_timeout_s = vm->stop_timeout_s;
	show->lock = view_str(vm->lock);
	show->has_run = vm->downtime.number != 0;
	show->restored = vm->restored;
	if (vm->is_template)
		show->template_id = hv_xasprintf("%llu", (unsigned long long)vm->template_id);
	show->provisional = vm->task && vm->task->provisional;
	show->tests_replica = vm->tests_replica;
	show->notes = view_str(vm->notes);
	budget.left -= strlen(show->notes);
	add_obstacles(v->c, vm, &budget, r);
	add_attributes(vm, &budget, show);
	add_resets(v, vm, show);
	add_changed(vm, show);
	templates_show(v->c, vm, show);
	originals_show(vm, show);
	budget.left -= (show->n_templates + show->n_thin_clones) * (HV_NAME_MAX + 4);
	show->task = vm->task ? view_task_info(v, vm->task) : NULL;
	view_vm_firewall(v, vm, &budget, show);
	view_vm_hardware(v, vm, &budget, show);
	show->backup = cluster_backup_target_count(v->c) ? view_vm_backups(v, vm) : NULL;
	show->replica = view_replica_info(v, vm);
	show->next_mem_mib = vm->next_size.mem_mib;
	show->next_vcpus = vm->next_size.vcpus;
	view_rules_of(v, vm, &budget, &show->rules, &show->n_rules);
	if (req->xml)
		add_xml(vm, &budget, show);
	if (req->explain) {
		_cleanup_free_ char *object = hv_xasprintf("vm %s", vm->name);
		size_t n;
		char **lines = explain_lines(v, vm, &n);

		view_take_strings(lines, n, &show->explain, &show->n_explain);
		add_placement(v, vm, &budget, show);
		view_events_of(v, &budget, object, EVENTS_SHOWN, &show->events, &show->n_events);
	}
	return HV_OK;
}

static bool op_concerns(const struct operation *op, const struct node *n)
{
	return op->state == OP_RUNNING &&
	       (op->node == n->id || op->target == n->id || op->victim == n->id);
}

/* A VM that waits behind another migration counts as moving, one that does not fit as away. */
static void count_returning(const struct view *v, const struct node *n, Hv__NodeShowResponse *show)
{
	for (size_t i = 0; i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);
		const struct node *at = cluster_node(v->c, vm->node);
		bool queued = n->incoming.count || (at && at->migrations_running);

		if (vm->home != n->id)
			continue;
		if (cluster_arm(v->c) == ARMED && n->state != NODE_OFFLINE &&
		    (vm->op || vm->state == VM_PENDING || (vm->state == VM_RUNNING && queued)))
			show->returning++;
		else
			show->away++;
	}
}

enum hv_rc view_node_show(const struct view *v, const Hv__NodeShowRequest *req,
			  Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES};
	const struct node *n = cluster_node_by_name(v->c, req->name);
	_cleanup_free_ char *object = NULL;
	const struct protection_basis basis = view_protection_basis(v);
	Hv__NodeShowResponse *show;

	if (!n)
		return view_no_node(r, req->name);
	show = hv_xcalloc(1, sizeof(*show));
	hv__node_show_response__init(show);
	r->body_case = HV__CONTROL_RESPONSE__BODY_NODE_SHOW;
	r->node_show = show;
	show->node = view_node_info(v, n);
	count_returning(v, n, show);
	drain_work_describe(v->c, n, &show->drain_waits_for, &show->n_drain_waits_for);
	for (size_t i = 0; i < show->n_drain_waits_for; i++)
		budget.left -= strlen(show->drain_waits_for[i]);
	view_conditions(v, n, &budget, &show->conditions, &show->n_conditions);
	view_devices_of(v, n, &budget, &show->fence, &show->n_fence);
	object = hv_xasprintf("node %s", n->name);
	view_events_of(v, &budget, object, EVENTS_SHOWN, &show->events, &show->n_events);
	for (size_t i = 0; i < cluster_op_count(v->c) && show->n_ops < 100; i++) {
		const struct operation *op = cluster_op_at(v->c, i);

		if (op_concerns(op, n))
			view_add(&budget, &show->ops, &show->n_ops, view_op_info(v, op));
	}
	for (size_t i = 0; i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);

		if (vm->node != n->id && vm->target != n->id)
			continue;
		if (show->n_vms == VIEW_LIST_LIMIT ||
		    !view_add(&budget, &show->vms, &show->n_vms, view_judged_vm(&basis, vm))) {
			show->more = true;
			break;
		}
	}
	return HV_OK;
}

/* A new VM is not started before each host has said that it does not run it. */
static bool is_asked_for(const struct vm *vm, const struct node *n)
{
	for (size_t i = 0; vm && i < vm->n_sought; i++)
		if (vm->sought[i] == n->id)
			return true;
	return false;
}

/* The host that is apart, and that the operation needs; NULL: none. */
static const struct node *awaited_apart(const struct cluster *c, const struct operation *op)
{
	const struct vm *vm = op->vm ? cluster_vm(c, op->vm) : NULL;

	for (size_t i = 0; op->state == OP_RUNNING && i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (n->state == NODE_MANAGER_DOWN && is_asked_for(vm, n))
			return n;
		if (node_is_spared(n) &&
		    (n->id == op->node || n->drain_op == op->id || n->leaving_op == op->id ||
		     (!op->node && vm && vm->node == n->id)))
			return n;
	}
	return NULL;
}

/* The brain takes such a guest's migration for one that is under way. */
static void add_failing_guests(const struct view *v, const struct node *n, size_t most,
			       Hv__OpInfo *info)
{
	for (size_t i = 0; i < n->owned.count && info->n_held_by < most; i++) {
		const struct vm *vm = n->owned.items[i];
		const char *why = view_why_immobile(v, vm);

		if (why)
			MESSAGE_APPEND(info, held_by, hv_xasprintf("vm %s: %s", vm->name, why));
	}
}

/* The task whose end a request for a stop waits for; NULL: none. */
static const struct vm_task *awaited_task(const struct cluster *c, const struct operation *op)
{
	const struct vm *vm =
	    op->state == OP_RUNNING && op->kind == OP_VM_REQUEST ? cluster_vm(c, op->vm) : NULL;

	if (!vm || !vm_is_up(vm) || vm->state == VM_STOPPING || vm_fills(vm) ||
	    (op->flags & OP_F_FORCE))
		return NULL;
	return op_request(op) == REQ_STOP ? vm->task : NULL;
}

void view_held_by(const struct view *v, const struct operation *op, size_t most, Hv__OpInfo *info)
{
	const struct node *apart = awaited_apart(v->c, op);
	const struct vm_task *task = awaited_task(v->c, op);

	if (task && !apart) {
		MESSAGE_APPEND(info, held_by,
			       hv_xasprintf("%s; 'hvcluster op cancel %llu' ends that",
					    task->summary, (unsigned long long)task->op));
		return;
	}
	if (apart) {
		MESSAGE_APPEND(
		    info, held_by,
		    hv_xasprintf("%s: the host is apart until it is back or fenced", apart->name));
		return;
	}
	for (size_t i = 0; op->state == OP_RUNNING && i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);
		size_t count;
		char **lines;

		if (n->drain_op != op->id)
			continue;
		lines = brain_drain_held_by(v->c, n, &count);
		while (count > most)
			free(lines[--count]);
		view_take_strings(lines, count, &info->held_by, &info->n_held_by);
		add_failing_guests(v, n, most, info);
		return;
	}
}

static bool has_found_running(const struct view *v, const struct operation *op)
{
	const struct vm *vm = op->kind == OP_VM_REQUEST ? cluster_vm(v->c, op->vm) : NULL;

	return vm && op->state != OP_RUNNING && op_request(op) == REQ_START &&
	       vm->reason.code == REASON_ADOPTED && vm->reason.since_us >= op->began_us;
}

/* The command that waits for a drain shows the migration that has lasted longest. */
static void add_oldest_migration(const struct view *v, const struct operation *op, Hv__OpInfo *info)
{
	const struct node *n = cluster_node(v->c, op->target);
	const struct vm *oldest = NULL;

	for (size_t i = 0; n && n->drain_op == op->id && i < n->owned.count; i++) {
		const struct vm *vm = n->owned.items[i];

		if (migration_progress(v, vm) && (!oldest || vm->op < oldest->op))
			oldest = vm;
	}
	if (oldest) {
		_cleanup_free_ char *text =
		    hv_xasprintf("vm %s: %s", oldest->name, migration_progress(v, oldest));

		message_set(&info->text, text);
	}
}

enum hv_rc view_op(const struct view *v, hv_op_id id, Hv__ControlResponse *r)
{
	const struct operation *op = cluster_op(v->c, id);

	if (!op)
		return view_fail(r, HV_NOT_FOUND, "hvcluster events",
				 "there is no operation %llu (any more)", (unsigned long long)id);
	r->body_case = HV__CONTROL_RESPONSE__BODY_OP;
	r->op = view_op_info(v, op);
	add_oldest_migration(v, op, r->op);
	view_held_by(v, op, SIZE_MAX, r->op);
	r->op->taken_over = has_found_running(v, op);
	if (op->drain)
		r->op->storage_drain = view_storage_drain_info(op->drain);
	return HV_OK;
}

uint64_t view_op_fingerprint(const struct view *v, hv_op_id id, bool *ret_ended)
{
	const struct operation *op = cluster_op(v->c, id);
	uint64_t f;

	*ret_ended = !op || op->state != OP_RUNNING;
	if (*ret_ended)
		return 0;
	f = (uint64_t)op->attempt << 48 | (uint64_t)op->done << 24 | op->total;
	f = 2 * f + (awaited_apart(v->c, op) != NULL);
	return f * 1001 + view_op_permille(v, op);
}
