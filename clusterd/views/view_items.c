/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/views/view_disk_witness.h"
#include "clusterd/views/view_guest.h"
#include "clusterd/views/view_items.h"
#include "clusterd/grants/sight.h"
#include "clusterd/views/view_condition.h"
#include "clusterd/views/view_now.h"
#include "clusterd/views/view_protection.h"

#include "clusterd/views/view_restore_list.h"
#include "proto/message.h"
#include "proto/tags.h"
#include "resource/controller/admin.h"
#include "resource/controller/maintenance/roll.h"
#include "resource/controller/vm/guest_health.h"
#include "resource/controller/vm/switched_off.h"
#include "resource/controller/task/restore.h"
#include "resource/controller/fence/proven_off.h"
#include "resource/placement/local_disks.h"
#include "resource/state/prune_list.h"
#include "resource/state/storage_drain.h"
#include "resource/state/journal.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define BAD_STORAGE_SHOWN 32 /* of each node: an answer has room for 32 nodes */

char *view_str(const char *s)
{
	return s && *s ? hv_xstrdup(s) : (char *)protobuf_c_empty_string;
}

enum hv_rc view_fail(Hv__ControlResponse *r, enum hv_rc rc, const char *hint, const char *fmt, ...)
{
	_cleanup_free_ char *worded = NULL, *text = NULL, *plain_hint = wording_plain(hint);
	va_list ap;

	va_start(ap, fmt);
	worded = wording_vformat(fmt, ap);
	va_end(ap);
	text = wording_plain(worded);
	text[strnlen(text, HV_TEXT_MAX - 1)] = '\0';
	r->text = view_str(text);
	r->hint = view_str(plain_hint);
	wording_drop(&r->wording);
	r->wording = wording_new(worded, hint);
	return rc;
}

enum hv_rc view_pass_on(Hv__ControlResponse *r, enum hv_rc rc, const char *hint, const char *text,
			const Hv__Wording *wording)
{
	_cleanup_free_ char *worded = wording_text(wording, text ? text : "");
	_cleanup_free_ char *worded_hint =
	    wording_has_marks(hint) ? hv_xstrdup(hint) : wording_hint(wording, hint);

	return view_fail(r, rc, worded_hint, AS_WORDED, worded);
}

const char *view_node_name(const struct view *v, hv_node_id id)
{
	const struct node *n = id ? cluster_node(v->c, id) : NULL;

	return n ? n->name : "";
}

enum hv_rc view_no_node(Hv__ControlResponse *r, const char *name)
{
	return view_fail(r, HV_NOT_FOUND, "hvcluster host list",
			 "there is no host " SUBJECT_CUT(64), name);
}

/*
 * Wall clock and cluster time differ by a constant, except for the milliseconds between reading one
 * and the other. Rounded to seconds the difference is equal for every event and on every node, so a
 * time that is shown twice stays the same.
 */
uint64_t view_wall_of(const struct view *v, uint64_t at_us)
{
	uint64_t now_ms = cluster_now_us(v->c) / HV_US_PER_MS, wall = cluster_wall_ms(v->c);
	uint64_t offset_ms;

	if (!at_us || wall < now_ms)
		return 0;
	offset_ms = (wall - now_ms + 500) / 1000 * 1000;
	return at_us / HV_US_PER_MS + offset_ms;
}

static char *reason_text(const struct reason *reason)
{
	_cleanup_free_ char *s = reason_sentence(reason);

	return view_str(s);
}

/* A VM that went down with its host keeps that reason until it is placed. */
static char *vm_reason_text(const struct cluster *c, const struct vm *vm)
{
	bool went_down = vm->state == VM_PENDING &&
			 (vm->reason.code == REASON_NODE_STOPPING ||
			  vm->reason.code == REASON_FROZEN || vm->reason.code == REASON_ROLL_TIED);

	if (went_down && site_text(c))
		return view_str(site_text(c));
	if (went_down && cluster_arm(c) != ARMED)
		return view_str("shut down with its host, and waits for 'hvcluster arm'");
	return reason_text(&vm->reason);
}

static void watchdog_info(const struct view *v, Hv__NodeInfo *i, const struct node *n)
{
	_cleanup_free_ char *text = view_watchdog_text(v, n);
	uint64_t proof_us = cluster_watchdog_proof_us(v->c, n);

	i->watchdog_ms = n->watch.watchdog_ms;
	i->lease_ms = n->watch.lease_ms;
	i->outage_ms = n->watch.outage_ms;
	i->watchdog = view_str(text ? text : "");
	/* With a disk witness, time counts from its decision, which is not in the log. */
	if (proof_us > v->now_us && n->state != NODE_OFFLINE && !n->witness)
		i->proof_in_ms = (proof_us - v->now_us) / HV_US_PER_MS;
}

/* `hvcluster storage` shows the rest. */
static void bad_storage_info(const struct view *v, Hv__NodeInfo *i, const struct node *n)
{
	struct storage_trouble bad[BAD_STORAGE_SHOWN];
	size_t count = view_storage_trouble(v->c, n, BAD_STORAGE_SHOWN, bad);
	size_t shown = count > BAD_STORAGE_SHOWN ? BAD_STORAGE_SHOWN : count;

	i->storage_faults = (uint32_t)count;
	i->bad_storage = hv_xcalloc(shown + 1, sizeof(char *));
	for (size_t k = 0; k < shown; k++)
		i->bad_storage[i->n_bad_storage++] =
		    hv_xasprintf("%s: %s", bad[k].place, bad[k].text);
	if (shown < count)
		i->bad_storage[i->n_bad_storage++] =
		    hv_xasprintf("and %zu more: hvcluster storage", count - shown);
}

Hv__Count *view_state_count(enum vm_state state, uint32_t count)
{
	Hv__Count *item = MESSAGE_NEW(count);

	item->name = view_str(vm_state_name(state));
	item->count = count;
	return item;
}

static void vm_states_info(const struct view *v, Hv__NodeInfo *i, const struct node *n)
{
#define X(name, text, meaning) [VM_##name] = 0,
	uint32_t counts[] = {VM_STATE_LIST(X)};
#undef X

	for (size_t k = 0; k < n->owned.count; k++)
		counts[view_vm_state(v, n->owned.items[k])]++;
	for (enum vm_state state = 0; state < ARRAY_SIZE(counts); state++)
		if (counts[state])
			MESSAGE_APPEND(i, vm_states, view_state_count(state, counts[state]));
}

static void failure_info(const struct view *v, Hv__NodeInfo *i, const struct node *n)
{
	_cleanup_free_ char *no_room = view_capacity_text(v, n);

	i->failed = view_node_failed(n);
	i->can_be_fenced = view_can_be_fenced(v, n);
	i->no_room = view_str(no_room);
	i->lost_ago_ms = UINT64_MAX;
	for (size_t k = 0; k < cluster_failover_count(v->c); k++) {
		const struct failover *f = cluster_failover_at(v->c, k);
		uint64_t ago_us = v->now_us > f->detected_us ? v->now_us - f->detected_us : 0;

		if (f->victim == n->id && (f->n_vms || f->fenced_us))
			i->lost_ago_ms = ago_us / HV_US_PER_MS;
	}
}

/* 0: the host has not vanished, or it is not known when. */
static uint64_t vanished_wall_ms(const struct view *v, hv_node_id id)
{
	const struct vanished *it = absences_find(v->seen.absences, id);

	return it && !it->resumed_us ? view_wall_of(v, it->from_us) : 0;
}

static void correct_node_info(const struct view *v, Hv__NodeInfo *i, const struct node *n)
{
	const char *correction = view_node_correction(v, n);
	enum node_state state = view_node_state(v, n);

	i->apart = view_is_apart(v, n);
	if (!correction)
		return;
	i->logged_state = i->state;
	i->state = view_str(node_state_name(state));
	message_set(&i->reason, correction);
	i->since_wall_ms = vanished_wall_ms(v, n->id);
	i->failed |= state == NODE_LOST && n->leaving == NODE_STAYS && n->admin != NODE_MAINTENANCE;
}

Hv__NodeInfo *view_node_info(const struct view *v, const struct node *n)
{
	Hv__NodeInfo *i = hv_xcalloc(1, sizeof(*i));

	hv__node_info__init(i);
	i->id = n->id;
	i->name = view_str(n->name);
	i->state = view_str(node_state_name(n->state));
	i->admin = view_str(node_admin_name(n->admin));
	i->mem_mib = n->mem_mib;
	i->mem_used_mib = n->mem_used_mib;
	i->cpus = n->cpus;
	i->vcpus_used = n->vcpus_used;
	i->vms = n->vm_count;
	i->hypervisor_ok = n->hypervisor_ok;
	i->health = view_str(n->health_text);
	i->reason = reason_text(&n->reason);
	i->self = n->id == v->self;
	i->fence_devices = (uint32_t)n->n_devices;
	i->fencing = view_str(view_fencing_word(v, n));
	i->votes = n->votes;
	i->zone = view_str(n->zone);
	i->since_wall_ms = view_wall_of(v, n->since_us);
	i->boot_id = view_str(n->boot_id);
	i->coordinator = v->status->coordinator == n->id;
	i->feature = n->feature;
	i->version = view_str(n->version);
	i->leaving = view_str(n->leaving == NODE_STAYS ? "" : node_leaving_name(n->leaving));
	watchdog_info(v, i, n);
	bad_storage_info(v, i, n);
	failure_info(v, i, n);
	vm_states_info(v, i, n);
	view_setup_lines(v, n, i);
	i->disk_lock = view_str(n->setup.disk_lock);
	i->drill_wall_ms = n->drill_wall_ms;
	i->drill_failed = n->drill_wall_ms && n->drill_failed;
	if (n->drill_wall_ms)
		i->drill = hv_xasprintf("%s by %s", n->drill_failed ? "failed" : "passed",
					n->drill_by_watchdog ? "watchdog" : "device");
	i->quarantined = n->quarantined;
	if (n->quarantine_us > v->now_us)
		i->quarantine_left_ms = (n->quarantine_us - v->now_us) / HV_US_PER_MS;
	i->braked = n->braked;
	i->log_lost = n->log_lost_us != 0;
	if (cluster_host_list(v->c)->node == n->id)
		i->list_change = view_str(list_change_name(cluster_host_list(v->c)->change));
	for (size_t k = 0; n->state == NODE_ONLINE && k < n->n_devices; k++)
		i->unfencing |= n->devices[k]->unfence && !n->devices[k]->unfenced;
	correct_node_info(v, i, n);
	return i;
}

static const char *guest_word(const struct guest *g)
{
	static const char *const beats[] = {"unknown", "never", "ok", "lost"};
	static const char *const troubles[] = {"", "panicked", "watchdog", "no-space", "io-error"};

	if (g->trouble && (size_t)g->trouble < ARRAY_SIZE(troubles))
		return troubles[g->trouble];
	if (!g->heartbeat_s)
		return "off";
	return (size_t)g->heartbeat < ARRAY_SIZE(beats) ? beats[g->heartbeat] : "unknown";
}

static void guest_info(const struct view *v, const struct vm *vm, Hv__VmInfo *i)
{
	const struct symptom *symptom = view_symptom(v, vm);
	_cleanup_free_ char *text = guest_trouble_text(v->c, vm);
	bool fails = symptom && symptom->fails;

	i->reason = fails ? view_str(symptom->text) : vm_reason_text(v->c, vm);
	i->guest = view_str(fails && !text ? symptom->code : guest_word(&vm->guest));
	i->guest_text = view_str(symptom && !text ? symptom->text : text);
	i->attention = fails || view_vm_needs_attention(vm);
}

Hv__VmInfo *view_vm_info(const struct view *v, const struct vm *vm)
{
	Hv__VmInfo *i = hv_xcalloc(1, sizeof(*i));
	const char *doubt = v->current && !v->out_of_touch ? vm_off_doubt(v->c, vm)
							   : "this host's state may be old";
	enum vm_state state = view_vm_state(v, vm);

	hv__vm_info__init(i);
	i->name = view_str(vm->name);
	i->uuid = view_str(vm->uuid);
	i->state = view_str(state != vm->state ? vm_state_name(state) : vm_state_shown(vm));
	i->project = view_str(vm->project);
	if (v->rights && v->rights->best != NO_ROLE)
		i->role = view_str(role_name(rights_on_vm(v->rights, vm)));
	i->intent = view_str(vm_intent_name(vm->intent));
	i->node = view_str(view_node_name(v, vm->node));
	i->target = view_str(view_node_name(v, vm->target));
	i->mem_mib = vm->mem_mib;
	i->vcpus = vm->vcpus;
	i->priority = vm->priority;
	i->since_wall_ms = view_wall_of(
	    v, vm->state == VM_RUNNING && vm->ran_since_us ? vm->ran_since_us : vm->since_us);
	if (state != vm->state)
		i->since_wall_ms = vanished_wall_ms(v, vm->node);
	i->booted_wall_ms = vm->node ? view_wall_of(v, vm->guest.booted_us) : 0;
	i->proven_off = !doubt;
	i->off_doubt = view_str(vm->intent == INTENT_STOPPED ? doubt : NULL);
	i->op = vm->op;
	i->epoch = vm->epoch;
	i->attempts = vm->attempts;
	if (vm->retry_us > v->now_us)
		i->retry_in_ms = (vm->retry_us - v->now_us) / HV_US_PER_MS;
	guest_info(v, vm, i);
	i->stopped_by = view_str(vm->stopped_by);
	i->stopped_wall_ms = vm->stopped_wall_ms;
	i->stop_reason = view_str(vm->stop_reason);
	i->lock = view_str(vm->lock);
	i->task = view_str(vm->task ? vm->task->summary : NULL);
	i->task_kind = view_str(vm->task ? vm->task->kind : NULL);
	i->restore_run = restore_run_of(vm);
	i->restored_index = vm->restored_index;
	i->disk_host = view_str(local_host_name(v->c, vm));
	i->snapshots = (uint32_t)vm->snapshots.n_items;
	tags_split(vm->tags, &i->tags, &i->n_tags);
	view_backup_of_vm(v, vm, i);
	view_replica_of_vm(v, vm, i);
	return i;
}

/* The latest progress of the operation; of a request, that of the operation that works for it. */
static const struct progress_item *progress_of(const struct view *v, const struct operation *op)
{
	const struct vm *vm = op->kind == OP_VM_REQUEST && op->vm ? cluster_vm(v->c, op->vm) : NULL;

	if (op->kind == OP_ROLL_UPDATE && v->role != ADMIN)
		return NULL; /* its progress is the update program's output */
	if (op->kind == OP_VM_TASK && op->state == OP_RUNNING) {
		hv_op_id step = cluster_vm(v->c, op->vm)->task->step_op;

		return step ? progress_find(v->progress, step) : NULL;
	}
	if (op->kind == OP_BACKUP && op->state == OP_RUNNING) {
		hv_op_id step = cluster_backup_run_of(v->c, op->id)->step_op;

		return step ? progress_find(v->progress, step) : NULL;
	}
	return progress_find(v->progress, vm && vm->op ? vm->op : op->id);
}

uint32_t view_op_permille(const struct view *v, const struct operation *op)
{
	const struct progress_item *p = progress_of(v, op);
	const struct backup_run *run =
	    op->kind == OP_BACKUP ? cluster_backup_run_of(v->c, op->id) : NULL;

	if (op->state == OP_DONE)
		return 1000;
	if (run && run->verb == HV__BACKUP_WORK__VERB__VERIFY &&
	    (!p || p->permille < run->permille))
		return run->permille; /* of its earlier slices */
	if (op->drain && op->drain->move && op->done < op->total)
		return (1000 * op->done + view_op_permille(v, cluster_op(v->c, op->drain->move))) /
		       op->total;
	if (op->restore && op->state == OP_RUNNING)
		return view_restore_permille(v, op);
	if (op->total > 1)
		return (uint32_t)(1000ULL * op->done / op->total);
	return p ? p->permille : 0;
}

static void switched_off_info(const struct operation *op, Hv__OpInfo *i)
{
	_cleanup_free_ char *warning = switched_off_warning(op), *both = NULL;

	i->switched_off = op->switched_off;
	if (!warning || !i->ended)
		return;
	both = hv_xasprintf("%s%s%s", i->text, *i->text ? "; " : "", warning);
	message_set(&i->text, both);
}

Hv__OpInfo *view_op_info(const struct view *v, const struct operation *op)
{
	Hv__OpInfo *i = hv_xcalloc(1, sizeof(*i));
	const struct vm *vm = op->vm ? cluster_vm(v->c, op->vm) : NULL;
	const struct progress_item *p = progress_of(v, op);
	uint64_t end = op->state == OP_RUNNING ? v->now_us : op->ended_us;

	hv__op_info__init(i);
	i->id = op->id;
	i->kind = view_str(op_kind_name(op->kind));
	i->state = view_str(op_state_name(op->state));
	i->vm = view_str(vm ? vm->name : op->vm);
	i->uuid = view_str(op->vm);
	i->node = view_str(view_node_name(v, op->node));
	i->target = view_str(view_node_name(v, op->target));
	i->attempt = op->attempt;
	i->rc = op->rc;
	i->text = view_str(op->text && *op->text	  ? op->text
			   : op->state == OP_RUNNING && p ? p->text
							  : NULL);
	i->codes = op->codes;
	i->done = op->done;
	i->total = op->total;
	i->permille = view_op_permille(v, op);
	if (op->state == OP_RUNNING && p && p->migration.total_bytes)
		i->migration = message_copy(&p->migration.base);
	i->age_ms = end > op->began_us ? (end - op->began_us) / HV_US_PER_MS : 0;
	i->victim = view_str(view_node_name(v, op->victim));
	i->device = view_str(op->device);
	i->cancellable = admin_op_cancellable(v->c, op);
	i->parent = op->parent;
	i->ended = op->state != OP_RUNNING;
	i->ended_ago_ms = v->now_us > end ? (v->now_us - end) / HV_US_PER_MS : 0;
	if (vm && vm->task && vm->task->op == op->id)
		i->summary = view_str(vm->task->summary);
	if (op->kind == OP_FENCE && (op->flags & OP_F_ASKED))
		i->summary = hv_xasprintf("power-on of %s", i->victim);
	if (op->kind == OP_ROLL && op->state == OP_RUNNING)
		i->text = roll_text(v->c);
	if (op->kind == OP_BACKUP && op->state == OP_RUNNING)
		view_backup_op(v, op, i);
	if (op->drain)
		view_storage_drain_op(v, op, i);
	if (op->restore)
		view_restore_op(v, op, i);
	if (op->prune)
		i->summary = hv_xasprintf("backups prune --target %s", op->prune->target);
	switched_off_info(op, i);
	i->point_made = op->kind == OP_BACKUP && (op->flags & OP_F_POINT);
	return i;
}

Hv__EventInfo *view_event_info(const struct journal_line *line)
{
	Hv__EventInfo *i = hv_xcalloc(1, sizeof(*i));
	struct journal_subject subject = journal_subject(line->object);

	hv__event_info__init(i);
	i->id = line->id;
	i->wall_ms = line->wall_ms;
	i->object = view_str(line->object);
	i->kind = view_str(subject.kind);
	i->vm = view_str(subject.vm);
	i->uuid = view_str(line->uuid);
	i->node = view_str(subject.node);
	i->from = view_str(line->from);
	i->to = view_str(line->to);
	i->cause = view_str(line->cause);
	i->severity = view_str(severity_name(line->severity));
	i->index = line->index;
	i->source = view_str(line->source);
	i->target = view_str(line->target);
	return i;
}

static Hv__KeyValue *key_value(const struct option *o)
{
	Hv__KeyValue *kv = hv_xcalloc(1, sizeof(*kv));

	hv__key_value__init(kv);
	kv->key = view_str(o->key);
	kv->value = view_str(o->value);
	return kv;
}

Hv__FenceDeviceInfo *view_fence_info(const struct view *v, const struct node *n,
				     const struct fence_device *d)
{
	Hv__FenceDeviceInfo *i = hv_xcalloc(1, sizeof(*i));

	hv__fence_device_info__init(i);
	i->node = view_str(n->name);
	i->device = view_str(d->name);
	i->level = d->level;
	i->agent = view_str(d->agent);
	i->timeout_s = d->timeout_s;
	i->tested = d->tested;
	i->test_rc = d->test_rc;
	i->test_text = view_str(d->test_text);
	i->test_wall_ms = d->test_wall_ms;
	i->options = hv_xcalloc(d->n_options, sizeof(*i->options));
	for (size_t k = 0; k < d->n_options; k++) {
		/* An option may be a secret that was not marked as one. */
		const struct option hidden = {d->options[k].key, (char *)"(hidden)"};

		i->options[i->n_options++] = key_value(v->role == ADMIN ? &d->options[k] : &hidden);
	}
	i->secret_names = hv_xcalloc(d->n_secrets, sizeof(*i->secret_names));
	for (size_t k = 0; k < d->n_secrets; k++)
		i->secret_names[i->n_secret_names++] = view_str(d->secrets[k].key);
	i->delay_s = d->delay_s;
	i->delay_random_s = d->delay_random_s;
	i->proof = view_str(d->waited ? "waited" : "seen");
	i->require = view_str(cluster_must_see(v->c, n, d->level) ? "seen" : "any");
	i->unfence = d->unfence;
	i->unfenced = d->unfenced;
	i->shared = d->shared;
	i->paths = hv_xcalloc(d->n_paths, sizeof(*i->paths));
	for (size_t k = 0; k < d->n_paths; k++)
		i->paths[i->n_paths++] = view_path_info(v, &d->paths[k]);
	return i;
}

bool view_add(struct view_budget *b, void *list, size_t *count, void *item)
{
	void ***array = list;
	size_t size = protobuf_c_message_get_packed_size(item) + 8;

	if (size > b->left) {
		b->left = 0;
		protobuf_c_message_free_unpacked(item, NULL);
		return false;
	}
	b->left -= size;
	/* The array doubles whenever the count is a power of two, so no capacity is stored. */
	if ((*count & (*count - 1)) == 0)
		*array = hv_xrealloc(*array, *count ? 2 * *count : 1, sizeof(void *));
	(*array)[(*count)++] = item;
	return true;
}

void view_events_of(const struct view *v, struct view_budget *b, const char *object, size_t limit,
		    Hv__EventInfo ***ret_list, size_t *ret_count)
{
	uint64_t first = cluster_journal_first(v->c), id = cluster_journal_next(v->c);
	const struct journal_line *found[64];
	size_t n = 0;

	while (id > first && n < limit && n < ARRAY_SIZE(found)) {
		const struct journal_line *line = cluster_journal(v->c, --id);

		if (line && strcmp(line->object, object) == 0)
			found[n++] = line;
	}
	while (n > 0 && view_add(b, ret_list, ret_count, view_event_info(found[n - 1])))
		n--;
}

void view_devices_of(const struct view *v, const struct node *n, struct view_budget *b,
		     Hv__FenceDeviceInfo ***list, size_t *count)
{
	for (size_t i = 0; i < n->n_devices; i++) {
		if (!view_add(b, list, count, view_fence_info(v, n, n->devices[i])))
			return;
	}
}

void view_take_strings(char **strings, size_t n, char ***ret_list, size_t *ret_count)
{
	for (size_t i = 0; i < n; i++) {
		if (strings[i][0] == '\0') {
			free(strings[i]);
			strings[i] = (char *)protobuf_c_empty_string;
		}
	}
	*ret_list = strings;
	*ret_count = n;
}
