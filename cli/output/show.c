/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tables that several commands show, and the words for operations. */
#include "cli/output/show.h"

#include "cli/backups/status.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/replica/status.h"
#include "cli/output/show_protection.h"
#include "cli/stats/figures.h"
#include "cli/vm/labels.h"
#include "proto/phrases.h"
#include "proto/tags.h"
#include "resource/state/op_kind.h"
#include "proto/event_object.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

void show_stale(struct cli *cli, const Hv__ControlResponse *response)
{
	char age[FORMAT_LEN];
	bool dated = response->state_age_ms >= 1000;

	if (response->stale)
		cli_notice(cli, NOTICE_STALE,
			   "%s is not part of an active cluster now: this may be old%s%s",
			   *response->node ? response->node : "this host",
			   dated ? ", by up to " : "",
			   dated ? format_duration(age, response->state_age_ms / 1000 * 1000) : "");
}

static const char *state_word(const char *state)
{
	return strcmp(state, "manager-down") == 0 ? "apart" : state;
}

const char *node_state_word(const Hv__NodeInfo *n)
{
	return n->apart ? "apart" : state_word(n->state);
}

static void node_load(struct table *t, const Hv__NodeInfo *n)
{
	char buf[FORMAT_LEN];

	if (n->vms || strcmp(n->state, "online") == 0)
		table_cell(t, PLAIN, "%u", n->vms);
	else
		table_cell(t, PLAIN, "-");
	if (!n->mem_mib) { /* the node has not reported its size */
		table_cell(t, PLAIN, "-");
		table_cell(t, PLAIN, "-");
		return;
	}
	table_cell(t, PLAIN, "%s", format_mib_of(buf, n->mem_used_mib, n->mem_mib));
	table_cell(t, PLAIN, "%u/%u", n->vcpus_used, n->cpus);
}

static bool hypervisor_is_down(const Hv__NodeInfo *n)
{
	return strcmp(n->state, "online") == 0 && !n->hypervisor_ok;
}

char *node_remark(const Hv__NodeInfo *n)
{
	bool online = strcmp(n->state, "online") == 0;
	bool down = hypervisor_is_down(n);
	const char *health = !down ? "" : *n->health ? n->health : "libvirt does not answer";
	const char *reason = n->quarantined				 ? "gets no VMs"
			     : n->log_lost				 ? "cannot write the log"
			     : n->unfencing				 ? "not unfenced yet"
			     : online && strcmp(n->admin, "active") == 0 ? ""
									 : n->reason;

	return hv_xasprintf("%s%s%s", health, *health && *reason ? "; " : "", reason);
}

/* Is an upgrade under way? */
static bool versions_differ(Hv__NodeInfo *const *nodes, size_t n)
{
	for (size_t i = 1; i < n; i++)
		if (strcmp(nodes[i]->version, nodes[0]->version) != 0)
			return true;
	return false;
}

static bool any_drilled(Hv__NodeInfo *const *nodes, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (nodes[i]->drill_wall_ms)
			return true;
	return false;
}

static bool any_zone(Hv__NodeInfo *const *nodes, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (*nodes[i]->zone)
			return true;
	return false;
}

#define NODE_COLUMNS "HOST|STATE|>VMS|>MEMORY|>VCPUS|FENCING|SINCE|"

/* A host that has left in order has stopped its watchdog, and has no VM to lose. */
static void fencing_cell(struct table *t, const Hv__NodeInfo *n)
{
	bool able = strcmp(n->fencing, "ready") == 0 || strcmp(n->fencing, "watchdog") == 0;

	if (strcmp(n->fencing, "none") == 0 && strcmp(n->state, "online") != 0 &&
	    strcmp(n->admin, "maintenance") == 0 && !n->vms)
		table_cell(t, DIM, "-");
	else
		table_cell(t, able ? PLAIN : RED, "%s", n->fencing);
}

void show_nodes(struct cli *cli, Hv__NodeInfo *const *nodes, size_t n, unsigned indent)
{
	_cleanup_(table_done) struct table t = {0};
	uint64_t now = format_now_ms();
	bool differ = versions_differ(nodes, n), drilled = any_drilled(nodes, n);
	bool zoned = any_zone(nodes, n);
	_cleanup_free_ char *columns =
	    hv_xasprintf(NODE_COLUMNS "%s%s%sREMARK", zoned ? "ZONE|" : "", drilled ? "DRILL|" : "",
			 differ ? "VERSION|" : "");
	char buf[FORMAT_LEN];

	table_init(&t, indent, columns);
	for (size_t i = 0; i < n; i++) {
		const Hv__NodeInfo *node = nodes[i];
		bool active = strcmp(node->admin, "active") == 0 || !*node->admin;
		_cleanup_free_ char *remark = node_remark(node);

		table_cell(&t, node->self ? BOLD : PLAIN, "%s%s", node->name,
			   node->coordinator ? " *" : "");
		table_cell(&t,
			   node->quarantined || node->log_lost ? RED
			   : active && !*node->leaving ? colour_of_state(node_state_word(node))
						       : YELLOW,
			   "%s%s%s%s%s%s%s", node_state_word(node), active ? "" : ", ",
			   active ? "" : node->admin, *node->leaving ? ", " : "", node->leaving,
			   node->quarantined ? ", quarantined" : "",
			   strcmp(node->list_change, "join") == 0    ? ", joins"
			   : strcmp(node->list_change, "leave") == 0 ? ", is being removed"
								     : "");
		node_load(&t, node);
		fencing_cell(&t, node);
		table_cell(&t, DIM, "%s", format_ago(buf, node->since_wall_ms, now));
		if (zoned)
			table_cell(&t, PLAIN, "%s", *node->zone ? node->zone : "-");
		if (drilled)
			table_cell(&t, PLAIN, "%s%s", format_ago(buf, node->drill_wall_ms, now),
				   node->drill_failed ? ", failed" : "");
		if (differ)
			table_cell(&t, PLAIN, "%s", *node->version ? node->version : "-");
		table_cell(&t, hypervisor_is_down(node) ? RED : PLAIN, "%s", remark);
	}
	table_print(&t, &cli->out);
}

/* Is the VM in the state that its administrator wants? Then the reason is left out. */
static bool is_as_meant(const Hv__VmInfo *vm)
{
	if (strcmp(vm->state, "saved") == 0 || strcmp(vm->state, "template") == 0)
		return strcmp(vm->intent, "stopped") == 0;
	return strcmp(vm->state, strcmp(vm->intent, "started") == 0 ? "running" : "stopped") == 0;
}

static void vm_why(struct table *t, const Hv__VmInfo *vm)
{
	if (*vm->guest_text && is_as_meant(vm) && strcmp(vm->protection, "unprotected") == 0 &&
	    *vm->protection_reason)
		table_cell(t, YELLOW, "%s; %s", vm->guest_text, vm->protection_reason);
	else if (*vm->guest_text)
		table_cell(t, YELLOW, "%s", vm->guest_text);
	else if (is_as_meant(vm) && *vm->stopped_by)
		table_cell(t, PLAIN, "by %s%s%s", vm->stopped_by, *vm->stop_reason ? ": " : "",
			   vm->stop_reason);
	else if (!is_as_meant(vm) && strcmp(vm->protection, "unprotected") == 0 &&
		 *vm->protection_reason)
		table_cell(t, PLAIN, "%s (now: %s)", vm->protection_reason, vm->reason);
	else
		table_cell(t, PLAIN, "%s", is_as_meant(vm) ? vm->protection_reason : vm->reason);
}

static void wide_cells(struct table *t, const json_t *more, uint32_t vcpus)
{
	const json_t *cpu = json_object_get(more, "cpu_permille");
	const char *address =
	    json_string_value(json_array_get(json_object_get(more, "addresses"), 0));
	uint64_t permille = json_is_integer(cpu) ? (uint64_t)json_integer_value(cpu) : FORMAT_NEVER;
	char buf[FORMAT_LEN];

	table_cell(t, PLAIN, "%s",
		   more ? figure_text(buf, figure_share(permille, vcpus), UNIT_PERMILLE) : "");
	table_cell(t, PLAIN, "%s", address ? address : more ? "-" : "");
}

void show_vms(struct cli *cli, Hv__VmInfo *const *vms, size_t n, unsigned indent)
{
	show_vms_with(cli, vms, n, indent, NULL);
}

void show_vms_with(struct cli *cli, Hv__VmInfo *const *vms, size_t n, unsigned indent,
		   const json_t *more)
{
	struct remedies remedies = {0};
	_cleanup_(table_done) struct table t = {0};
	uint64_t now = format_now_ms();
	char buf[FORMAT_LEN];

	table_init(&t, indent,
		   "VM|STATE|HOST|>MEMORY|>VCPUS|>CPU|ADDRESS|>PRIORITY|SINCE|PROTECTED|BACKUP|"
		   "REPLICA|PROJECT|TAGS|WHY");
	for (size_t i = 0; i < n; i++) {
		const Hv__VmInfo *vm = vms[i];
		_cleanup_free_ char *tags = labels_tags_of(vm->tags, vm->n_tags);

		table_cell(&t, PLAIN, "%s", vm->name);
		table_cell(&t, colour_of_state(vm->state), "%s", vm->state);
		table_cell(&t, PLAIN, "%s%s%s", *vm->node ? vm->node : "-",
			   *vm->target ? " > " : "", vm->target);
		table_cell(&t, PLAIN, "%s", format_mib(buf, vm->mem_mib));
		table_cell(&t, PLAIN, "%u", vm->vcpus);
		wide_cells(&t, json_array_get(more, i), vm->vcpus);
		if (vm->priority)
			table_cell(&t, PLAIN, "%d", vm->priority);
		else
			table_cell(&t, PLAIN, "%s", "");
		table_cell(&t, DIM, "%s", format_ago(buf, vm->since_wall_ms, now));
		protection_cell(&t, vm);
		backups_cell(&t, vm);
		replica_cell(&t, vm);
		table_cell(&t, PLAIN, "%s", vm->project);
		table_cell(&t, CYAN, "%s", tags);
		vm_why(&t, vm);
		remedies_add(&remedies, vm->name, vm->protection_remedy);
	}
	table_print(&t, &cli->out);
	remedies_show(&remedies, &cli->out);
}

char *op_title(const Hv__OpInfo *op)
{
	const char *object = *op->vm	   ? op->vm
			     : *op->victim ? op->victim
			     : *op->target ? op->target
					   : op->node;
	const char *target = *op->vm ? op->target : "";

	if (strcmp(op->kind, "vm-task") == 0 && *op->vm && *op->summary)
		return hv_xasprintf("%s: %s", op->vm, op->summary);
	if ((tags_have("prune,restore,storage-drain", op->kind) || *op->victim) && *op->summary)
		return hv_xstrdup(op->summary);
	return hv_xasprintf("%s%s%s%s%s", op_kind_words(op->kind), *object ? " of " : "", object,
			    *target ? " to " : "", target);
}

static bool has_succeeded_with(const Hv__OpInfo *op, enum code code)
{
	return op->ended && op->rc == HV_OK && codes_among(op->codes, code, op->text);
}

bool op_warns(const Hv__OpInfo *op)
{
	return (op->ended && op->switched_off) || has_succeeded_with(op, CODE_WARNS);
}

bool op_is_unchanged(const Hv__OpInfo *op)
{
	return has_succeeded_with(op, CODE_UNCHANGED);
}

/* "3 of 10", "45 %", or how it ended */
static void op_progress(struct table *t, const Hv__OpInfo *op)
{
	if (op->ended && op->rc == HV_NO_CAPACITY) /* on a host, a storage or a backup target */
		table_cell(t, RED, "%s", "not enough room");
	else if (op->ended)
		table_cell(t, op->rc ? RED : GREEN, "%s", op->rc ? hv_rc_text(op->rc) : "done");
	else if (op->total > 1)
		table_cell(t, PLAIN, "%u of %u", op->done, op->total);
	else if (op->permille)
		table_cell(t, PLAIN, "%u %%", op->permille / 10);
	else
		table_cell(t, PLAIN, "%s", "");
}

void show_ops(struct cli *cli, Hv__OpInfo *const *ops, size_t n, unsigned indent)
{
	_cleanup_(table_done) struct table t = {0};
	char buf[FORMAT_LEN];

	table_init(&t, indent, ">OPERATION|WHAT|HOST|>ATTEMPT|>PROGRESS|>FOR|ENDED|REMARK");
	for (size_t i = 0; i < n; i++) {
		const Hv__OpInfo *op = ops[i];
		_cleanup_free_ char *title = op_title(op);

		table_cell(&t, PLAIN, "%llu", (unsigned long long)op->id);
		table_cell(&t, PLAIN, "%s", title);
		table_cell(&t, PLAIN, "%s%s%s", op->node, *op->device ? " with " : "", op->device);
		if (op->attempt > 1)
			table_cell(&t, YELLOW, "%u", op->attempt);
		else
			table_cell(&t, PLAIN, "%s", "");
		op_progress(&t, op);
		table_cell(&t, DIM, "%s", format_duration(buf, op->age_ms));
		table_cell(&t, DIM, "%s",
			   op->ended ? format_date(buf, format_now_ms() - op->ended_ago_ms) : "");
		table_cell(&t, PLAIN, "%s%s%s", op->n_held_by ? "held by " : "",
			   op->n_held_by ? op->held_by[0] : "", op->n_held_by ? "" : op->text);
	}
	table_print(&t, &cli->out);
}

static enum colour severity_colour(const char *severity)
{
	return strcmp(severity, "error") == 0	  ? RED
	       : strcmp(severity, "warning") == 0 ? YELLOW
	       : strcmp(severity, "info") == 0	  ? DIM
						  : PLAIN;
}

#define OBJECT_WIDTH 14 /* "vm" and a short name; longer ones widen the column */
#define OBJECT_WIDTH_MAX 28

static void widen_column(struct cli *cli, Hv__EventInfo *const *events, size_t n)
{
	if (!cli->object_width)
		cli->object_width = OBJECT_WIDTH;
	for (size_t i = 0; i < n; i++) {
		size_t width = format_width(events[i]->object);

		if (width > cli->object_width && width <= OBJECT_WIDTH_MAX)
			cli->object_width = width;
	}
}

static void show_event(const struct out *o, const Hv__EventInfo *e, size_t column)
{
	_cleanup_free_ char *shown = event_object_shown(e->object);
	_cleanup_free_ char *object = format_clean(shown, false);
	_cleanup_free_ char *cause = format_clean(e->cause, false), *moved = NULL;
	size_t width = format_width(object);
	char moment[FORMAT_LEN];
	/* "started" is no state, but what a VM is meant to be. */
	bool intent = strncmp(object, "vm ", 3) == 0 &&
		      (strcmp(e->from, "started") == 0 || strcmp(e->to, "started") == 0);

	moved = *e->from && *e->to ? hv_xasprintf("%s%s -> %s", intent ? "goal: " : "",
						  state_word(e->from), state_word(e->to))
				   : hv_xasprintf("%s%s", state_word(e->from), state_word(e->to));
	out_printf(o, DIM, "%s", format_moment(moment, e->wall_ms, format_now_ms()));
	fprintf(o->file, "  %s%*s  ", object, width < column ? (int)(column - width) : 0, "");
	out_printf(o, severity_colour(e->severity), *cause ? "%-24s" : "%s", moved);
	fprintf(o->file, "%s%s\n", *cause ? "  " : "", cause);
}

/* Not a table, because events are also printed one by one. */
void show_events(struct cli *cli, Hv__EventInfo *const *events, size_t n, unsigned indent)
{
	widen_column(cli, events, n);
	for (size_t i = 0; i < n; i++) {
		fprintf(cli->out.file, "%*s", (int)indent, "");
		show_event(&cli->out, events[i], cli->object_width);
	}
}

/* The remarks cell of a fence device: its delay, its proof, and the nodes from which it fails. */
static void device_words(struct table *t, const Hv__FenceDeviceInfo *d)
{
	char words[256] = "";
	size_t len = 0;

	if (d->delay_random_s)
		len += (size_t)snprintf(words + len, sizeof(words) - len, ", waits %u to %u s",
					d->delay_s, d->delay_s + d->delay_random_s);
	else if (d->delay_s)
		len +=
		    (size_t)snprintf(words + len, sizeof(words) - len, ", waits %u s", d->delay_s);
	if (strcmp(d->proof, "waited") == 0)
		len +=
		    (size_t)snprintf(words + len, sizeof(words) - len,
				     strcmp(d->require, "seen") == 0 ? ", only waits: no proof here"
								     : ", only waits");
	if (d->shared)
		len += (size_t)snprintf(words + len, sizeof(words) - len, ", shared");
	if (d->unfence)
		len += (size_t)snprintf(words + len, sizeof(words) - len, ", %s",
					d->unfenced ? "unfenced" : "to be unfenced");
	for (size_t i = 0; i < d->n_paths && len < sizeof(words); i++)
		if (!d->paths[i]->ok)
			len += (size_t)snprintf(words + len, sizeof(words) - len, ", fails from %s",
						d->paths[i]->node);
	table_cell(t, PLAIN, "%s", *words ? words + 2 : "");
}

void show_devices(struct cli *cli, Hv__FenceDeviceInfo *const *devices, size_t n, unsigned indent)
{
	_cleanup_(table_done) struct table t = {0};
	uint64_t now = format_now_ms();
	char buf[FORMAT_LEN];

	table_init(&t, indent, "HOST|DEVICE|>LEVEL|AGENT|TESTED|NOTE|OPTIONS");
	for (size_t i = 0; i < n; i++) {
		const Hv__FenceDeviceInfo *d = devices[i];
		_cleanup_free_ char *options = hv_xstrdup("");

		table_cell(&t, PLAIN, "%s", d->node);
		table_cell(&t, PLAIN, "%s", d->device);
		table_cell(&t, PLAIN, "%u", d->level);
		table_cell(&t, PLAIN, "%s", d->agent);
		if (!d->tested)
			table_cell(&t, YELLOW, "never");
		else if (d->test_rc)
			table_cell(&t, RED, "failed %s: %s", format_ago(buf, d->test_wall_ms, now),
				   d->test_text);
		else
			table_cell(&t, GREEN, "good %s", format_ago(buf, d->test_wall_ms, now));
		device_words(&t, d);
		for (size_t k = 0; k < d->n_options + d->n_secret_names; k++) {
			bool secret = k >= d->n_options;
			const char *key =
			    secret ? d->secret_names[k - d->n_options] : d->options[k]->key;
			char *longer = hv_xasprintf("%s%s%s=%s", options, k ? " " : "", key,
						    secret ? "(secret)" : d->options[k]->value);

			free(options);
			options = longer;
		}
		table_cell(&t, DIM, "%s", options);
	}
	table_print(&t, &cli->out);
}

bool show_begin(struct cli *cli, const Hv__ControlResponse *response)
{
	if (cli->options.json)
		json_show(cli, response, json_of(response_body(response)), false);
	else
		show_stale(cli, response);
	return !cli->options.json;
}

bool show_counts(const struct out *o, const char *before, const struct shown_count *rows, size_t n)
{
	bool any = false;

	for (size_t i = 0; i < n; i++) {
		out_count(o, rows[i].count, rows[i].colour, rows[i].what, &before);
		any = any || rows[i].count;
	}
	return any;
}
