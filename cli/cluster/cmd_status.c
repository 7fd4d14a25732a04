/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/plural.h"
#include "cli/backups/status.h"
#include "cli/cli.h"
#include "cli/output/format.h"
#include "cli/access/permitted.h"
#include "cli/replica/status.h"
#include "cli/output/show_protection.h"
#include "cli/host/zones.h"

#include <jansson.h>
#include <string.h>

static bool knows_nothing(const Hv__StatusResponse *s)
{
	return !s->active && !s->n_nodes;
}

static void show_cluster(const struct out *o, const Hv__ControlResponse *response,
			 const Hv__StatusResponse *s)
{
	out_printf(o, BOLD, "Cluster %s: ", s->cluster);
	if (s->quorate)
		out_printf(o, GREEN, "quorate");
	else
		out_printf(o, RED, "NOT QUORATE");
	out_printf(o, PLAIN, " (%u of %u vote%s", s->votes, s->votes_total, plural(s->votes_total));
	if (s->quorate || s->votes < s->votes_needed)
		out_printf(o, PLAIN, ", %u needed", s->votes_needed);
	fputc(')', o->file);
	if (*s->coordinator)
		out_printf(o, PLAIN, ", coordinator %s", s->coordinator);
	if (s->quorate && s->active && *s->may_lose_text)
		out_printf(o, s->may_lose ? PLAIN : YELLOW, "; %s", s->may_lose_text);
	fputc('\n', o->file);
	out_printf(o, PLAIN, "Asked %s: ", *response->node ? response->node : "this host");
	if (s->active)
		out_printf(o, PLAIN, "%s", response->stale ? "catching up" : "up to date");
	else
		out_printf(o, RED, "not active%s%s", *s->local_reason ? ": " : "", s->local_reason);
	fputc('\n', o->file);
	if (knows_nothing(s))
		out_printf(o, YELLOW,
			   "This host has not been part of a quorum since clusterd started, so it "
			   "does not know the cluster's hosts and VMs yet.\n");
	else if (s->state_age_ms >= 1000)
		out_printf(o, YELLOW,
			   "What this host cannot see by itself is %s old, and may have changed.\n",
			   format_duration((char[FORMAT_LEN]){0}, s->state_age_ms / 1000 * 1000));
	else if (!s->active || response->stale)
		out_printf(o, YELLOW, "What follows is what this host knew last; it may be old.\n");
}

static void show_health(const struct out *o, const Hv__Health *h)
{
	enum colour colour = strcmp(h->severity, "error") == 0 ? RED : YELLOW;
	const char *step = h->step ? h->step->text : h->command;

	out_printf(o, PLAIN, "Health: ");
	out_printf(o, strcmp(h->severity, "ok") == 0 ? GREEN : colour, "%s\n", h->text);
	if (*step)
		out_printf(o, PLAIN, "  try: %s\n", step);
}

static void show_failovers(const struct out *o, const Hv__StatusResponse *s)
{
	char moment[FORMAT_LEN];

	for (size_t i = 0; i < s->n_unacknowledged_failovers; i++) {
		const Hv__FailoverNote *f = s->unacknowledged_failovers[i];

		out_printf(o, PLAIN, "Failover %llu: ", (unsigned long long)f->id);
		out_printf(o, strcmp(f->severity, "error") == 0 ? RED : YELLOW,
			   "%s failed at %s; %s\n", f->node,
			   format_moment(moment, f->wall_ms, format_now_ms()), f->text);
	}
	if (s->unacknowledged_earlier)
		out_printf(o, YELLOW, "Earlier failovers, whose reports are no longer kept: %u\n",
			   s->unacknowledged_earlier);
	if (s->n_unacknowledged_failovers || s->unacknowledged_earlier)
		out_printf(
		    o, DIM,
		    "  details: hvcluster report failover; hide: hvcluster report acknowledge\n");
}

static void show_count(const struct out *o, uint32_t count, const char *state, bool *first)
{
	if (!count)
		return;
	out_printf(o, PLAIN, "%s%u ", *first ? ": " : ", ", count);
	out_text(o, colour_of_state(state), state);
	*first = false;
}

static void show_counts(const struct out *o, const Hv__StatusResponse *s)
{
	bool first = true;

	out_printf(o, BOLD, "%u VM%s", s->vms, s->vms == 1 ? "" : "s");
	for (size_t i = 0; i < s->n_vm_states; i++) {
		const Hv__Count *c = s->vm_states[i];
		uint32_t saved = strcmp(c->name, "stopped") == 0 ? s->vms_saved : 0;
		uint32_t templates = strcmp(c->name, "stopped") == 0 ? s->vms_templates : 0;

		show_count(o, c->count - saved - templates, c->name, &first);
		show_count(o, saved, "saved", &first);
		show_count(o, templates, templates == 1 ? "template" : "templates", &first);
	}
	fputc('\n', o->file);
}

static void show_snapshots(const struct out *o, const Hv__StatusResponse *s)
{
	char ago[FORMAT_LEN];

	if (s->snapshots)
		out_printf(o, PLAIN, "snapshots: %u, the oldest taken %s (VM %s)\n", s->snapshots,
			   format_ago(ago, s->oldest_snapshot_wall_ms, format_now_ms()),
			   s->oldest_snapshot_vm);
}

/* "fencing: 3 of 3 hosts can be fenced, checked 4 min ago" */
static void show_fencing(const struct out *o, const Hv__StatusResponse *s)
{
	bool all = s->fence_able == s->fence_hosts;
	char ago[FORMAT_LEN];

	if (!s->fence_hosts)
		return;
	out_printf(o, PLAIN, "fencing: ");
	out_printf(o, all ? GREEN : RED, "%u of %u host%s can be fenced", s->fence_able,
		   s->fence_hosts, plural(s->fence_hosts));
	if (s->fence_waited)
		out_printf(o, YELLOW, ", %u of them without being seen off", s->fence_waited);
	if (s->fence_by_watchdog)
		out_printf(o, PLAIN, ", %u of them by their watchdog alone", s->fence_by_watchdog);
	if (s->fence_able && s->fence_by_watchdog == s->fence_able)
		out_printf(o, PLAIN, "\n");
	else if (s->fence_checked_wall_ms)
		out_printf(o, PLAIN, ", checked %s\n",
			   format_ago(ago, s->fence_checked_wall_ms, format_now_ms()));
	else
		out_printf(o, YELLOW, ", never checked: hvcluster fence test --all\n");
}

/* A shorter table than that of `vm list`: it only shows what is wrong, and why. */
static void show_attention(struct cli *cli, const Hv__StatusResponse *s)
{
	_cleanup_(table_done) struct table t = {0};
	uint64_t now = format_now_ms();
	char buf[FORMAT_LEN];

	if (!s->n_attention)
		return;
	out_printf(&cli->out, BOLD, "\nNeeds attention\n");
	table_init(&t, 2, "VM|STATE|HOST|SINCE|WHY");
	for (size_t i = 0; i < s->n_attention; i++) {
		const Hv__VmInfo *vm = s->attention[i];

		table_cell(&t, PLAIN, "%s", vm->name);
		table_cell(&t, colour_of_state(vm->state), "%s", vm->state);
		table_cell(&t, PLAIN, "%s", vm->node);
		table_cell(&t, DIM, "%s", format_ago(buf, vm->since_wall_ms, now));
		table_cell(&t, PLAIN, "%s", vm->reason);
	}
	table_print(&t, &cli->out);
	if (s->attention_total > s->n_attention)
		out_printf(&cli->out, DIM, "  and %zu more: hvcluster vm list\n",
			   s->attention_total - s->n_attention);
}

static const Hv__OpInfo *op_by_id(const Hv__StatusResponse *s, uint64_t id)
{
	for (size_t i = 0; i < s->n_ops; i++) {
		if (s->ops[i]->id == id)
			return s->ops[i];
	}
	return NULL;
}

static bool has_parts(const Hv__StatusResponse *s, uint64_t id)
{
	for (size_t i = 0; i < s->n_ops; i++) {
		if (s->ops[i]->parent == id)
			return true;
	}
	return false;
}

/*
 * A drain counts its migrations, so these are left out. In place of a request the operation that
 * works for it is shown, because it says more. `op list` has all of them.
 */
static bool tells(const Hv__StatusResponse *s, const Hv__OpInfo *op)
{
	const Hv__OpInfo *parent = op->parent ? op_by_id(s, op->parent) : NULL;

	if (strcmp(op->kind, "vm-request") == 0 && has_parts(s, op->id))
		return false;
	return !parent || strcmp(parent->kind, "vm-request") == 0;
}

/* A backup job's run is shown as one line, in place of its VMs' operations. */
static bool is_of_job_run(const Hv__StatusResponse *s, const Hv__OpInfo *op)
{
	for (size_t i = 0; s->backups && i < s->backups->n_job_runs; i++)
		if (strcmp(s->backups->job_runs[i]->job, op->job) == 0)
			return true;
	return false;
}

static void show_running(struct cli *cli, const Hv__StatusResponse *s)
{
	_cleanup_free_ Hv__OpInfo **ops = hv_xcalloc(s->n_ops, sizeof(Hv__OpInfo *));
	size_t n = 0, jobs = s->backups ? s->backups->n_job_runs : 0;

	for (size_t i = 0; i < s->n_ops; i++) {
		if (tells(s, s->ops[i]) && !is_of_job_run(s, s->ops[i]))
			ops[n++] = s->ops[i];
	}
	if (!n && !jobs)
		return;
	out_printf(&cli->out, BOLD, "\nIn progress\n");
	for (size_t i = 0; i < jobs; i++)
		out_printf(&cli->out, PLAIN, "  backup job %s: %s\n", s->backups->job_runs[i]->job,
			   s->backups->job_runs[i]->text);
	show_ops(cli, ops, n, 2);
}

/* Is this a host's lack of room, which the lines on protection have told already? */
static bool repeats_protection(const Hv__StatusResponse *s, const char *warning)
{
	for (size_t i = 0; i < s->n_nodes && s->fence_able == s->fence_hosts; i++)
		for (size_t k = 0; k < s->n_unprotected; k++)
			if (strcmp(s->nodes[i]->no_room, warning) == 0 &&
			    strcmp(s->nodes[i]->name, s->unprotected[k]->node) == 0)
				return true;
	return false;
}

static void show_warnings(const struct out *o, const Hv__StatusResponse *s)
{
	for (size_t i = 0, shown = 0; i < s->n_warnings; i++) {
		if (repeats_protection(s, s->warnings[i]))
			continue;
		if (!shown++)
			out_printf(o, BOLD, "\nWarnings\n");
		out_wrapped(o, 2, s->warnings[i]);
	}
}

static json_t *status_json(const Hv__StatusResponse *s)
{
	json_t *object = json_of(&s->base), *ops = json_object_get(object, "ops");

	for (size_t i = 0; i < s->n_ops; i++)
		json_object_set_new(json_array_get(ops, i), "headline",
				    json_boolean(tells(s, s->ops[i])));
	json_object_set_new(object, "permitted", permitted_commands(s));
	json_object_set_new(object, "by_grant", permitted_by_grant(s));
	return object;
}

static enum hv_rc ask_status(struct cli *cli, Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__StatusRequest status = HV__STATUS_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_STATUS;
	request.status = &status;
	return cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_STATUS, ret);
}

enum hv_rc cmd_status(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = ask_status(cli, &response);
	const Hv__StatusResponse *s;

	if (rc != HV_OK)
		return rc;
	s = response->status;
	if (cli->options.json) {
		json_show(cli, response, status_json(s), false);
		return HV_OK;
	}
	if (strcmp(s->role, role_name(NO_ROLE)) == 0) {
		out_printf(&cli->out, PLAIN, "Cluster %s. Your quotas: hvcluster project list\n",
			   s->cluster);
		show_counts(&cli->out, s);
		show_attention(cli, s);
		show_running(cli, s);
		return HV_OK;
	}
	show_cluster(&cli->out, response, s);
	if (s->health)
		show_health(&cli->out, s->health);
	show_failovers(&cli->out, s);
	if (knows_nothing(s)) {
		show_warnings(&cli->out, s);
		return HV_OK;
	}
	fputc('\n', cli->out.file);
	show_nodes(cli, s->nodes, s->n_nodes, 0);
	fputc('\n', cli->out.file);
	show_counts(&cli->out, s);
	show_snapshots(&cli->out, s);
	backups_show_summary(&cli->out, s->backups);
	replica_show_summary(&cli->out, s->replicas);
	if (s->no_receivers)
		out_printf(&cli->out, PLAIN,
			   "Alerts: nobody gets them; see 'hvcluster help alert add'\n");
	if (s->single_network)
		out_printf(&cli->out, PLAIN,
			   "Network: a switch's reboot would reset all hosts; add a second network "
			   "(migration_network), or set network_outage_s (0 accepts it)\n");
	show_fencing(&cli->out, s);
	show_protection(&cli->out, s);
	zones_show(&cli->out, s);
	show_attention(cli, s);
	show_running(cli, s);
	show_warnings(&cli->out, s);
	return HV_OK;
}

/* Shows one part of the status, in JSON under its own key. */
static enum hv_rc show_part(struct cli *cli, const char *key,
			    void (*show)(struct cli *cli, const Hv__StatusResponse *s))
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = ask_status(cli, &response);

	if (rc != HV_OK)
		return rc;
	if (cli->options.json) {
		json_t *status = status_json(response->status);

		if (cli->options.all)
			json_array_extend(json_object_get(status, "ops"),
					  json_object_get(status, "ended_ops"));
		json_show_part(cli, response, status, key);
		return HV_OK;
	}
	show_stale(cli, response);
	show(cli, response->status);
	return HV_OK;
}

static void show_all_nodes(struct cli *cli, const Hv__StatusResponse *s)
{
	show_nodes(cli, s->nodes, s->n_nodes, 0);
}

enum hv_rc cmd_node_list(struct cli *cli)
{
	return show_part(cli, "nodes", show_all_nodes);
}

static void show_all_ops(struct cli *cli, const Hv__StatusResponse *s)
{
	if (!s->n_ops)
		out_printf(&cli->out, PLAIN, "Nothing is in progress.\n");
	show_ops(cli, s->ops, s->n_ops, 0);
	if (s->ops_total > s->n_ops)
		out_printf(&cli->out, DIM, "and %zu more\n", s->ops_total - s->n_ops);
	if (!cli->options.all || !s->n_ended_ops)
		return;
	out_printf(&cli->out, BOLD, "\nEnded, newest first\n");
	show_ops(cli, s->ended_ops, s->n_ended_ops, 0);
}

enum hv_rc cmd_op_list(struct cli *cli)
{
	return show_part(cli, "ops", show_all_ops);
}
