/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/replica/status.h"

#include "base/plural.h"
#include "cli/backups/lookup.h"
#include "cli/output/format.h"
#include "cli/replica/replicas.h"
#include "cli/output/show.h"
#include "cli/output/show_protection.h"
#include "cli/stats/figures.h"
#include "proto/host_copy.h"

static enum colour colour_of(const char *state)
{
	if (strcmp(state, "ok") == 0)
		return GREEN;
	return strcmp(state, "first-copy") == 0 || strcmp(state, "paused") == 0 ? YELLOW : RED;
}

static const char *size(char buf[FORMAT_LEN], uint64_t bytes)
{
	return figure_text(buf, bytes, UNIT_BYTES_PER_S);
}

static const char *tested(char buf[FORMAT_LEN], const Hv__ReplicaInfo *r)
{
	return r->tested_wall_ms ? format_ago(buf, r->tested_wall_ms, format_now_ms()) : "never";
}

void replica_cell(struct table *t, const Hv__VmInfo *vm)
{
	const char *role = vm->replica_role;
	enum colour colour = colour_of(vm->replica);
	char age[FORMAT_LEN];

	if (!*role)
		table_cell(t, PLAIN, "%s", "");
	else if (strcmp(vm->replica, "ok") == 0 || strcmp(vm->replica, "behind") == 0)
		table_cell(t, colour, "%s, %s%s", role, replica_age(age, vm->replica_behind_ms),
			   colour == GREEN ? "" : " behind");
	else
		table_cell(t, colour, "%s, %s", role, vm->replica);
}

static bool show_states(const struct out *o, const Hv__ReplicaSummary *s)
{
	const struct shown_count states[] = {
	    {s->ok, GREEN, "ok"},
	    {s->behind, RED, "behind"},
	    {s->first_copy, YELLOW, "in their first sync"},
	    {s->paused, YELLOW, "paused"},
	    {s->refused, RED, "refused"},
	    {s->ended, RED, "ended"},
	    {s->waiting, RED, "waiting for the other site"},
	    {s->decide, RED, "waiting for your decision"},
	};

	return show_counts(o, " ", states, ARRAY_SIZE(states));
}

void replica_show_summary(const struct out *o, const Hv__ReplicaSummary *s)
{
	char age[FORMAT_LEN];

	if (!s)
		return;
	out_text(o, PLAIN, "replicas:");
	if (!show_states(o, s))
		out_text(o, PLAIN, " none");
	else
		out_printf(o, PLAIN, " (%u sent, %u kept here)", s->sources, s->copies);
	if (s->most_behind_ms)
		out_printf(o, PLAIN, "; at most %s behind", replica_age(age, s->most_behind_ms));
	if (s->unreachable_sites)
		out_printf(o, RED, "; %u of %u site%s unreachable", s->unreachable_sites, s->sites,
			   plural(s->sites));
	out_text(o, PLAIN, "\n");
}

/* ---- one VM */

static void show_map(const struct out *o, const char *what, Hv__ReplicaMap *const *map, size_t n)
{
	for (size_t i = 0; i < n; i++)
		out_printf(o, PLAIN, "  %s %s is %s at the replica\n", what, map[i]->from,
			   map[i]->to);
}

static void show_pace(const struct out *o, const Hv__ReplicaSettings *s)
{
	char buf[FORMAT_LEN];

	out_printf(o, PLAIN, "  a sync every %s", format_duration(buf, s->interval_s * 1000ULL));
	if (s->bytes_per_s)
		out_printf(o, PLAIN, ", at most %s a second", size(buf, s->bytes_per_s));
}

static void show_host_copy(const struct out *o, const Hv__ReplicaInfo *r)
{
	char buf[FORMAT_LEN];

	show_pace(o, r->settings);
	out_printf(o, PLAIN, "; accepted loss: %s; failover: %s\n",
		   r->settings->max_loss_s ? format_duration(buf, r->settings->max_loss_s * 1000ULL)
					   : "none",
		   r->automatic ? "automatic" : "on request");
	if (r->whole)
		out_printf(o, PLAIN, "  the replica lacks the writes of up to %s\n",
			   replica_age(buf, r->loss_ms));
	if (r->lacked_snapshots)
		out_printf(o, YELLOW, "  a failover loses the VM's snapshots (%u)\n",
			   r->lacked_snapshots);
	if (*r->former_host)
		out_printf(o, PLAIN,
			   "  %s keeps the former replica until the new one is complete\n",
			   r->former_host);
	for (size_t i = 0; i < r->n_old_disks; i++)
		out_printf(o, YELLOW,
			   "  %s keeps old disks, in " OLD_DISKS_FOLDER "* of its local storage\n",
			   r->old_disks[i]);
}

static void show_settings(const struct out *o, const Hv__ReplicaSettings *s)
{
	show_pace(o, s);
	out_printf(o, PLAIN, "; after an outage of its site it %s\n",
		   s->starts_unasked ? "starts at once" : "waits for the other site");
	show_map(o, "storage", s->storages, s->n_storages);
	show_map(o, "bridge", s->bridges, s->n_bridges);
}

static void show_details(const struct out *o, const Hv__ReplicaInfo *r)
{
	_cleanup_free_ char *disks = replica_lacking_disks(r);
	char a[FORMAT_LEN], b[FORMAT_LEN];

	out_printf(o, colour_of(r->state), "  %s", r->state);
	out_printf(o, PLAIN, "; role here: %s%s%s; %s: %s%s\n", r->role, *r->node ? ", on " : "",
		   r->node, replica_is_on_host(r) ? "the replica's host" : "other site", r->site,
		   r->copy_host);
	if (*r->text)
		out_wrapped(o, 2, r->text);
	if (*r->remedy)
		out_printf(o, PLAIN, "  try: %s\n", r->remedy);
	if (r->whole)
		out_printf(o, PLAIN, "  the replica is %s behind (%s)\n",
			   replica_age(a, r->behind_ms),
			   format_moment(b, r->point_wall_ms, format_now_ms()));
	if (r->comparing || replica_has_state(r, "first-copy"))
		out_printf(o, PLAIN, "  %s: %u %%\n", r->comparing ? "comparing" : "first sync",
			   r->permille / 10);
	if (r->disk_bytes)
		out_printf(o, PLAIN, "  disks of %s; the latest sync sent %s\n",
			   size(a, r->disk_bytes), size(b, r->sent_bytes));
	if (*disks)
		out_printf(o, YELLOW, "  not replicated: %s\n", disks);
	if (r->settings && replica_is_on_host(r)) {
		show_host_copy(o, r);
		return;
	}
	if (r->settings)
		show_settings(o, r->settings);
	out_printf(o, r->tested_wall_ms ? PLAIN : YELLOW, "  last test failover: %s%s%s\n",
		   tested(a, r), *r->test_vm ? "; being tested as VM " : "", r->test_vm);
}

void replica_show_vm(const struct out *o, const Hv__ReplicaInfo *r)
{
	if (!r)
		return;
	out_printf(o, BOLD, "\nReplica\n");
	show_details(o, r);
}

/* ---- replica list */

static void vm_row(struct table *t, const Hv__ReplicaInfo *r)
{
	_cleanup_free_ char *disks = replica_lacking_disks(r);
	char buf[FORMAT_LEN];

	table_cell(t, PLAIN, "%s", r->name);
	table_cell(t, PLAIN, "%s", r->role);
	table_cell(t, PLAIN, "%s%s", *r->copy_host ? "host " : r->site, r->copy_host);
	if (r->comparing || replica_has_state(r, "first-copy"))
		table_cell(t, colour_of(r->state), "%s, %s%u %%", r->state,
			   r->comparing ? "comparing " : "", r->permille / 10);
	else
		table_cell(t, colour_of(r->state), "%s", r->state);
	table_cell(t, PLAIN, "%s", r->whole ? replica_age(buf, r->behind_ms) : "-");
	table_cell(t, DIM, "%s",
		   r->settings ? format_duration(buf, r->settings->interval_s * 1000ULL) : "");
	table_cell(t, PLAIN, "%s%s",
		   *r->test_vm		   ? "now, as "
		   : replica_is_on_host(r) ? "-"
					   : tested(buf, r),
		   r->test_vm);
	table_cell(t, PLAIN, "%s%s%s%s", r->text, *r->text && *disks ? "; " : "",
		   *disks ? "the replica lacks " : "", disks);
}

static void show_all(const struct out *o, const Hv__ReplicaListResponse *list)
{
	_cleanup_(table_done) struct table t = {0};
	struct remedies remedies = {0};

	table_init(&t, 0, "VM|ROLE|SITE|STATE|>BEHIND|>INTERVAL|TESTED|WHY");
	for (size_t i = 0; i < list->n_vms; i++) {
		vm_row(&t, list->vms[i]);
		remedies_add(&remedies, list->vms[i]->name, list->vms[i]->remedy);
	}
	table_print(&t, o);
	remedies_show(&remedies, o);
	if (!list->n_vms)
		out_printf(o, PLAIN, "No VM is replicated. Begin: hvcluster help replica add\n");
}

enum hv_rc cmd_replica_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = replicas_ask(cli, cli->args[0], &r);

	if (rc != HV_OK || !show_begin(cli, r))
		return rc;
	if (cli->args[0]) {
		out_printf(&cli->out, BOLD, "Replica of %s\n", cli->args[0]);
		show_details(&cli->out, r->replica_list->vms[0]);
	} else {
		show_all(&cli->out, r->replica_list);
	}
	return HV_OK;
}
