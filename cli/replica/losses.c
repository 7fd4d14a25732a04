/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The data that `replica failover` and `replica discard` lose (cli/confirm.h). Each text has at least a line. */
#include "cli/backups/lookup.h"
#include "cli/confirm.h"
#include "cli/output/format.h"
#include "cli/replica/replicas.h"
#include "cli/replica/switch.h"

struct chosen {
	Hv__ControlResponse *replicas, *sites;
	struct lookup lookup;
	const Hv__ReplicaInfo **vms;
	size_t count;
};

static void chosen_done(struct chosen *c)
{
	response_freep(&c->replicas);
	response_freep(&c->sites);
	lookup_done(&c->lookup);
	free(c->vms);
}

/* The VMs that a command applies to, and the refusal for the others. */
struct wanted {
	bool (*fits)(const Hv__ReplicaInfo *r);
	const char *what, *hint;
};

static enum hv_rc choose_of_site(struct cli *cli, const struct wanted *w, struct chosen *c)
{
	const Hv__ReplicaListResponse *list = c->replicas->replica_list;
	const char *site = cli->options.site;

	for (size_t i = 0; i < list->n_vms; i++)
		if (strcmp(list->vms[i]->site, site) == 0 && w->fits(list->vms[i]))
			c->vms[c->count++] = list->vms[i];
	if (c->count)
		return HV_OK;
	if (!replica_site_named(c->sites->site_list, site))
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster site list",
				"there is no site " SUBJECT, site);
	return cli_fail(cli, HV_REFUSED, w->hint, "no VM that is replicated with site %s is %s",
			site, w->what);
}

static enum hv_rc choose(struct cli *cli, const struct wanted *w, struct chosen *c)
{
	enum hv_rc rc = replica_check_switch(cli);

	if (rc == HV_OK)
		rc = replicas_ask(cli, NULL, &c->replicas);
	if (rc == HV_OK)
		rc = replicas_ask_sites(cli, &c->sites);
	if (rc != HV_OK)
		return rc;
	c->vms = hv_xcalloc(c->replicas->replica_list->n_vms + cli->n_args + 1, sizeof(void *));
	for (size_t i = 0; i < cli->n_args; i++) {
		const Hv__ReplicaInfo *r = replica_named(c->replicas->replica_list, cli->args[i]);

		if (!r)
			return replica_fail_missing(cli, cli->args[i]);
		if (!replica_is_on_host(r) && !w->fits(r))
			return cli_fail(cli, HV_REFUSED, w->hint,
					"VM %s is not %s: its role at this site is %s", r->name,
					w->what, r->role);
		c->vms[c->count++] = r;
	}
	return cli->options.site ? choose_of_site(cli, w, c) : HV_OK;
}

/* ---- failover */

static bool is_copy(const Hv__ReplicaInfo *r)
{
	return replica_has_role(r, "copy") || replica_has_role(r, "taking-over");
}

/* The brain decides. This check spares the question, and serves --dry-run. */
static enum hv_rc check_doubts(struct cli *cli, const struct chosen *c)
{
	for (size_t i = 0; !cli->options.force && !cli->options.site && i < c->count; i++)
		if (c->vms[i]->in_doubt)
			return cli_fail(
			    cli, HV_REFUSED,
			    SAME_WITH("--force") ", if the files were only copied or touched",
			    "VM %s: %s", c->vms[i]->name, c->vms[i]->text);
	return HV_OK;
}

static void add_lacking_disks(struct loss *loss, const Hv__ReplicaInfo *r)
{
	_cleanup_free_ char *disks = replica_lacking_disks(r);

	if (*disks)
		loss_add(loss, "    not replicated: %s", disks);
}

static void add_age(struct loss *loss, const Hv__ReplicaInfo *r, const Hv__VmInfo *vm, bool forced)
{
	bool taken = r->whole || (forced && r->in_doubt);
	char age[FORMAT_LEN], moment[FORMAT_LEN];

	if (taken)
		loss_add(loss, "  %s: its replica is %s old (%s)", r->name,
			 replica_age(age, r->behind_ms),
			 format_moment(moment, r->point_wall_ms, format_now_ms()));
	else
		loss_add(loss, "  %s: has no complete replica, and cannot be taken over", r->name);
	if (r->in_doubt)
		loss_add(loss, "    %s", r->text);
	add_lacking_disks(loss, r);
	if (taken && !r->started)
		loss_add(loss, "    it was stopped at site %s, and stays stopped", r->site);
	if (replica_has_state(r, "ended"))
		loss_add(
		    loss,
		    "    its replication has ended: NOTHING STOPS IT at site %s, so there may be "
		    "two VMs with the same addresses for good",
		    r->site);
	if (vm && vm->backup_wall_ms)
		loss_add(loss, "    older restore points, for --point: hvcluster backups list %s",
			 r->name);
}

/* A disk that is not replicated is this site's own, and may be in the point too. */
static enum hv_rc add_disks(struct cli *cli, struct loss *loss)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_DISK_LIST, &r);

	loss_add(loss, "Each of these disks that the restore point has is deleted:");
	for (size_t i = 0; rc == HV_OK && i < r->disk_list->n_disks; i++) {
		const Hv__DiskInfo *d = r->disk_list->disks[i];

		if (d->own_file)
			loss_add(loss, "  %s: %s", d->target, d->source);
	}
	return rc;
}

/* The point is looked up before the VM is taken over, which cannot be undone. */
static enum hv_rc add_point(struct cli *cli, struct loss *loss, struct chosen *c)
{
	const char *name = cli->args[0];
	const struct found_point *f = NULL;
	enum hv_rc rc = lookup_point(cli, name, cli->options.point, &c->lookup, &f);
	const Hv__VmInfo *vm = lookup_vm(&c->lookup, name);
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster backups list %s", name);
	char moment[FORMAT_LEN], ago[FORMAT_LEN];

	if (rc != HV_OK)
		return rc;
	if (f->point->damaged)
		return cli_fail(cli, HV_CORRUPT, hint, "restore point %s is damaged", f->point->id);
	if (!vm || strcmp(vm->uuid, f->point->uuid) != 0)
		return cli_fail(cli, HV_REFUSED, hint,
				"restore point %s is of a former VM called %s", f->point->id, name);
	loss_add(loss,
		 "That replica is deleted for good, and replaced by restore point %s of %s (%s).",
		 f->point->id, format_moment(moment, point_wall_ms(f->point), format_now_ms()),
		 format_ago(ago, point_wall_ms(f->point), format_now_ms()));
	return add_disks(cli, loss);
}

static void add_site(struct loss *loss, const Hv__SiteInfo *s)
{
	char ago[FORMAT_LEN];

	if (strcmp(s->state, "connected") == 0) {
		loss_add(
		    loss,
		    "Site %s has answered within the last minute. If it still works, run "
		    "'hvcluster replica handover' there instead, which loses nothing. If only "
		    "the line has failed since, the VMs run at both sites until they talk again.",
		    s->name);
		return;
	}
	loss_add(loss, "Site %s does not answer (since %s)%s%s.", s->name,
		 format_ago(ago, s->since_wall_ms, format_now_ms()), *s->problem ? ": " : "",
		 s->problem);
	loss_add(loss,
		 "Nothing can fence a site. If %s is only cut off, the VMs run at both sites "
		 "until the sites talk again, and clients may write to either. Make sure that "
		 "they are off there, or that no client reaches them.",
		 s->name);
}

/* Of a VM that is still replicated; `s` NULL: any site. */
static bool is_of_chosen(const struct chosen *c, const Hv__SiteInfo *s)
{
	for (size_t i = 0; i < c->count; i++)
		if (!replica_has_state(c->vms[i], "ended") &&
		    (!s || strcmp(c->vms[i]->site, s->name) == 0))
			return true;
	return false;
}

static enum hv_rc loss_on_host(struct cli *cli, struct loss *loss, const struct chosen *c)
{
	char age[FORMAT_LEN], moment[FORMAT_LEN];

	if (cli->options.point)
		return cli_fail(cli, HV_USAGE, "hvcluster vm restore",
				OPT("--point") " is for a replica at another site");
	for (size_t i = 0; i < c->count; i++) {
		const Hv__ReplicaInfo *r = c->vms[i];

		if ((!r->whole && !r->in_doubt) || !*r->copy_host)
			return cli_fail(cli, HV_REFUSED, "hvcluster replica list",
					"VM %s has no complete replica on a host", r->name);
		loss_add(
		    loss,
		    "%s goes on with its replica on %s (%s), which lacks the writes of up to %s.",
		    r->name, r->copy_host, format_moment(moment, r->point_wall_ms, format_now_ms()),
		    replica_age(age, r->loss_ms));
		if (r->lacked_snapshots)
			loss_add(loss,
				 "  It loses its snapshots (%u), which 'hvcluster vm migrate' "
				 "would take along.",
				 r->lacked_snapshots);
		if (*r->text)
			loss_add(loss, "  %s", r->text);
		add_lacking_disks(loss, r);
	}
	loss_add(loss,
		 "The former host keeps the old disks until you run 'hvcluster replica discard'.");
	return HV_OK;
}

enum hv_rc loss_of_failover(struct cli *cli, struct loss *loss)
{
	static const struct wanted copies = {
	    is_copy, "a replica",
	    "this command at the other site, or 'hvcluster replica handover'"};
	_cleanup_(chosen_done) struct chosen c = {0};
	enum hv_rc rc = choose(cli, &copies, &c);

	if (rc == HV_OK)
		rc = check_doubts(cli, &c);
	if (rc == HV_OK && replica_is_on_host(c.vms[0]))
		return loss_on_host(cli, loss, &c);
	if (rc == HV_OK)
		rc = lookup_vms(cli, &c.lookup);
	if (rc != HV_OK)
		return rc;
	loss_add(loss, "This site takes over. What the guests wrote after these moments is "
		       "missing here:");
	for (size_t i = 0; i < c.count; i++)
		add_age(loss, c.vms[i], lookup_vm(&c.lookup, c.vms[i]->name), cli->options.force);
	if (cli->options.point)
		rc = add_point(cli, loss, &c);
	for (size_t i = 0; i < c.sites->site_list->n_sites; i++)
		if (is_of_chosen(&c, c.sites->site_list->sites[i]))
			add_site(loss, c.sites->site_list->sites[i]);
	if (is_of_chosen(&c, NULL))
		loss_add(loss,
			 "Both sites keep their disks, and nothing is replicated, until you run "
			 "'hvcluster replica discard' at one of them.");
	return rc;
}

/* ---- discard */

static bool has_diverged(const Hv__ReplicaInfo *r)
{
	return replica_has_role(r, "taken-over") || replica_has_role(r, "superseded");
}

static bool is_member(const Hv__StatusResponse *s, const char *host)
{
	for (size_t i = 0; i < s->n_nodes; i++)
		if (strcmp(s->nodes[i]->name, host) == 0)
			return strcmp(s->nodes[i]->state, "online") == 0 ||
			       strcmp(s->nodes[i]->state, "joining") == 0;
	return false;
}

/* A host that is away keeps its old disks. It is named even so, because it may return before the answer. */
static enum hv_rc loss_of_old_disks(struct cli *cli, struct loss *loss, const struct chosen *c)
{
	_cleanup_response_ Hv__ControlResponse *status = NULL;
	Hv__StatusRequest query = HV__STATUS_REQUEST__INIT;
	enum hv_rc rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_STATUS, &query.base, &status);

	if (rc != HV_OK)
		return rc;
	loss_add(loss, "The old disks are deleted, with the writes that a failover has lost:");
	for (size_t i = 0; i < c->count; i++) {
		const Hv__ReplicaInfo *r = c->vms[i];
		bool any = false;

		for (size_t k = 0; k < r->n_old_disks; k++) {
			bool there = is_member(status->status, r->old_disks[k]);

			loss_add(loss, "  %s on %s%s", r->name, r->old_disks[k],
				 there ? "" : ", only if that host is back");
			any |= there;
		}
		if (!any)
			return cli_fail(cli, HV_REFUSED, "hvcluster replica list",
					"no host that is online has old disks of VM " SUBJECT,
					r->name);
	}
	return HV_OK;
}

enum hv_rc loss_of_discard(struct cli *cli, struct loss *loss)
{
	static const struct wanted diverged = {has_diverged,
					       "waiting for a decision after an unplanned failover",
					       "hvcluster replica list"};
	_cleanup_(chosen_done) struct chosen c = {0};
	enum hv_rc rc = choose(cli, &diverged, &c);

	if (rc != HV_OK)
		return rc;
	loss->word = "discard";
	if (replica_is_on_host(c.vms[0]))
		return loss_of_old_disks(cli, loss, &c);
	loss_add(loss, "This site's disks are overwritten with the other site's. Lost for good:");
	for (size_t i = 0; i < c.count; i++)
		loss_add(loss,
			 replica_has_role(c.vms[i], "taken-over")
			     ? "  %s: ALL that the guest has written here since it was taken over "
			       "from site %s"
			     : "  %s: what the guest wrote here after the last sync that reached "
			       "site %s; or, after a failover with --point, ALL since that restore "
			       "point",
			 c.vms[i]->name, c.vms[i]->site);
	loss_add(loss, "To keep that data, first run 'hvcluster vm clone VM NAME --wait' or "
		       "'hvcluster vm backup VM --wait'.");
	return HV_OK;
}
