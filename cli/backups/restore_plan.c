/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the target of a restore, has this host plan the VM from a point, and checks that plan. */
#include "cli/backups/restore.h"

#include "cli/backups/salvage.h"
#include "cli/output/format.h"
#include "cli/access/projects.h"
#include "cli/vm/new_vm.h"
#include "cli/vm/write_check.h"
#include "proto/new_files.h"
#include "proto/storage_kind.h"

/* `word`: a name or UUID that the restored VM would have. */
static enum hv_rc check_unused(struct cli *cli, const struct lookup *l, const char *word)
{
	const Hv__VmInfo *vm = lookup_vm(l, word);
	_cleanup_free_ char *hint = NULL;

	if (!vm)
		return HV_OK;
	if (cli->options.name)
		return cli_fail(cli, HV_EXISTS, "another name after " OPT("--as"),
				"there is a VM " SUBJECT " already", vm->name);
	hint = hv_xasprintf(SAME_WITH("--as NAME") ", for a new VM" OR_ELSE QUOTED_CMD(
				"hvcluster vm restore %s --replace") ", which puts that VM back to "
								     "a restore point of its own",
			    vm->name);
	return cli_fail(cli, HV_EXISTS, hint, "the cluster has VM %s with that name or UUID",
			vm->name);
}

/* A name may have been another VM's. `uuid` stays empty if the host is to say what is missing. */
static enum hv_rc choose_vm(struct cli *cli, struct lookup *l, char uuid[HV_UUID_LEN + 1])
{
	const char *word = cli->args[0], *id = cli->args[1], *found = NULL;
	enum hv_rc rc;

	if (cli->options.replace || hv_uuid_valid(word))
		return HV_OK;
	rc = lookup_points(cli, word, l);
	if (rc == HV_OK && !id)
		rc = lookup_choose_vm(cli, word, l, &found);
	for (size_t i = 0; rc == HV_OK && id && i < l->n_points; i++) {
		const Hv__BackupPoint *p = l->points[i].point;

		if (strncasecmp(p->id, id, strlen(id)) != 0)
			continue;
		if (found && strcmp(found, p->uuid) != 0)
			return lookup_choose_vm(cli, word, l, &found);
		found = p->uuid;
	}
	snprintf(uuid, HV_UUID_LEN + 1, "%s", found ? found : "");
	return rc;
}

/* Of several targets, the one with the point. An older point is never restored on a guess. */
static enum hv_rc choose_target(struct cli *cli, struct lookup *l, const Hv__BackupTargetInfo **ret,
				char uuid[HV_UUID_LEN + 1])
{
	_cleanup_lookup_ struct lookup all = {.hurries = cli->args[1] != NULL};
	const struct found_point *f = NULL;
	enum hv_rc rc = lookup_targets(cli, l);

	if (rc != HV_OK)
		return rc;
	if (!lookup_has_choice(cli, l)) {
		rc = lookup_target(cli, l, ret);
		return rc == HV_OK ? choose_vm(cli, &all, uuid) : rc;
	}
	rc = lookup_point(cli, cli->args[0], cli->args[1], &all, &f);
	if (rc != HV_OK)
		return rc;
	if (!cli->options.replace)
		snprintf(uuid, HV_UUID_LEN + 1, "%s", f->point->uuid);
	*ret = lookup_target_named(l, f->target);
	if (!cli->args[1] && all.n_unreadable) {
		_cleanup_free_ char *hint = hv_xasprintf(SAME_WITH("--target") " %s", f->target);

		return cli_fail(cli, HV_FAILED, hint,
				"there may be newer restore points than those on %s: %s", f->target,
				all.unreadable[0]);
	}
	return *ret ? HV_OK
		    : cli_fail(cli, HV_TRY_AGAIN, SAME_COMMAND " again",
			       "the backup targets have changed");
}

/* The cluster's status says nothing about a point or a disk that is missing or does not fit. */
static enum hv_rc report_no_plan(struct cli *cli, const struct host_replies *replies)
{
	_cleanup_free_ char *list = hv_xasprintf("hvcluster backups list %s", cli->args[0]);
	const struct host_reply *r = &replies->at[0];

	if (!replies->count || *r->envelope->hint)
		return cli_query_report(cli, replies);
	if (r->rc == HV_NOT_FOUND || r->rc == HV_CORRUPT)
		return cli_fail(cli, r->rc, list, "%s", r->text);
	if (r->rc == HV_REFUSED || r->rc == HV_USAGE || r->rc == HV_BAD_INPUT ||
	    r->rc == HV_BAD_XML)
		return cli_fail(cli, r->rc, "hvcluster help vm restore", "%s", r->text);
	return cli_query_report(cli, replies);
}

static void warn_of_folder(const struct lookup *l, const char *folder, Hv__BackupPlan *answer)
{
	const Hv__BackupTargetsResponse *list = l->targets->backup_targets;

	for (size_t i = 0; i < list->n_targets; i++)
		if (*list->targets[i]->location &&
		    storage_lies_in(folder, list->targets[i]->location))
			MESSAGE_APPEND(
			    answer, warnings,
			    hv_xasprintf(
				"%s is in backup target %s, so the VM's disks and those "
				"backups can be lost together; --folder names another place",
				folder, list->targets[i]->name));
}

/* The setting vm_storage moves no VM that the cluster has, and --instant needs a folder. */
static enum hv_rc read_storage(struct cli *cli, Hv__VmSpec *spec)
{
	const struct options *o = &cli->options;

	spec->keeps_pools = !o->new_storage && !o->folder && !o->instant;
	return o->new_storage || !(o->replace || o->instant) ? new_vm_storage(cli, spec) : HV_OK;
}

static enum hv_rc ask_for_plan(struct cli *cli, const struct restore_shared *s,
			       const struct lookup *l, const char *target, Hv__VmSpec *spec,
			       const char *template_id, struct restore *r)
{
	struct host_replies *ret = &r->planned;
	Hv__BackupQuery request = r->found ? *r->found : (Hv__BackupQuery)HV__BACKUP_QUERY__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_BACKUP_PLAN, .request = &request.base, .quiet = true};
	const Hv__VmInfo *vm = lookup_vm(l, cli->args[0]);
	_cleanup_message_ Hv__SalvageOrder *salvage = NULL;
	Hv__BackupPlan *answer;
	enum hv_rc rc;

	request.target = (char *)target;
	request.vm = *r->uuid ? r->uuid : vm ? vm->uuid : (char *)cli->args[0];
	request.point = (char *)(cli->args[1] ? cli->args[1] : "");
	request.spec = spec;
	request.places = s->places;
	if (cli->options.salvage)
		request.salvage = salvage = salvage_order(cli, l, target, request.vm);
	request.template_id = (char *)template_id;
	request.any_template = *template_id && cli->options.force;
	/* A fill takes long, and another VM could get the image meanwhile. */
	request.drops_images = !cli->options.instant;
	request.disks = (char **)cli->options.disks.items;
	request.n_disks = cli->options.disks.count;
	rc = cli_query_one(cli, &query, ret);
	if (rc != HV_OK)
		return report_no_plan(cli, ret);
	answer = ret->at[0].body;
	if (!answer->point || !answer->plan || !answer->plan->files ||
	    (cli->options.replace && !answer->plan->files->replacement))
		return cli_fail(cli, HV_PROTOCOL, "hvcluster upgrade",
				"the host's answer has no plan in it");
	for (size_t i = 0; cli->options.instant && i < answer->plan->files->n_files; i++)
		if (*answer->plan->files->files[i]->image)
			return cli_fail(
			    cli, HV_REFUSED,
			    LEAVE_OUT_OPT("--instant") OR_ELSE ADD_OPT(
				"--folder") ", and later use " QUOTED_CMD("hvcluster disk move"),
			    OPT("--instant") " makes files, and cannot restore into Ceph");
	for (size_t i = 0; new_folder_at(answer->plan->files, i); i++)
		warn_of_folder(l, new_folder_at(answer->plan->files, i), answer);
	r->answer = answer;
	return HV_OK;
}

/* Also without --start, because any operator can start a VM that the cluster has. */
static enum hv_rc check_other_cluster(struct cli *cli, const Hv__BackupPoint *foreign)
{
	_cleanup_free_ char *cluster =
	    format_clean(*foreign->cluster ? foreign->cluster : "unknown", false);
	_cleanup_free_ char *hint =
	    hv_xasprintf("make sure that its hosts are off and stay off, and " ADD_OPT(
			     "--off") " %s" OR_ELSE OPT("--as NAME") ", for a new VM",
			 cluster);

	if (cli->options.off_elsewhere || restore_is_said_off(cli, cluster))
		return HV_OK;
	return cli_fail(
	    cli, HV_REFUSED, hint,
	    "restore point %s of this VM is from a cluster " SUBJECT
	    " that is not known to be this one, and that may still run the VM; nothing was changed",
	    foreign->id, cluster);
}

/* The VM may have moved to another cluster since the chosen point, so its newest one counts first. */
static enum hv_rc check_writers(struct cli *cli, struct lookup *l,
				const Hv__BackupTargetInfo *target, const Hv__BackupPoint *chosen)
{
	const char *typed = cli->options.target;
	const Hv__BackupPoint *newest = chosen;
	enum hv_rc rc;

	cli->options.target = target->name; /* its answer is needed, however slow, and no other */
	rc = lookup_points(cli, chosen->uuid, l);
	cli->options.target = typed;
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < l->n_points; i++)
		if (strcmp(l->points[i].target, target->name) == 0 &&
		    l->points[i].point->time_s > newest->time_s)
			newest = l->points[i].point;
	if (strcmp(newest->writer, target->writer) != 0)
		return check_other_cluster(cli, newest);
	return strcmp(chosen->writer, target->writer) != 0 ? check_other_cluster(cli, chosen)
							   : HV_OK;
}

/* Disks that are not in the point keep their files, which another VM may need by now. */
static enum hv_rc check_skipped_disks(struct cli *cli, const Hv__BackupPlan *answer)
{
	Hv__VmAdd add = HV__VM_ADD__INIT;

	add.xml = answer->plan->xml;
	add.started = cli->options.start;
	return answer->n_skipped_disks ? write_check_add(cli, &add, ADDED_AGAIN) : HV_OK;
}

static enum hv_rc check_identity(struct cli *cli, struct lookup *l,
				 const Hv__BackupTargetInfo *target, const Hv__BackupPlan *answer)
{
	enum hv_rc rc = check_unused(cli, l, answer->plan->name);

	if (rc == HV_OK)
		rc = check_unused(cli, l, answer->plan->uuid);
	if (rc == HV_OK)
		rc = check_writers(cli, l, target, answer->point);
	return rc == HV_OK ? check_skipped_disks(cli, answer) : rc;
}

/* ---- in place */

static enum hv_rc ask_for_definition(struct cli *cli, const char *name, Hv__VmSpec *spec,
				     Hv__ControlResponse **ret)
{
	const char *typed = cli->args[0];
	enum hv_rc rc;

	cli->args[0] = name; /* a UUID may have been typed */
	rc = cli_ask_vm(cli, true, false, ret);
	cli->args[0] = typed;
	if (rc == HV_OK)
		message_set(&spec->source_xml, (*ret)->vm_show->xml);
	return rc;
}

/* The plan gets the VM's present name, and its new definition. */
static enum hv_rc plan_in_place(struct cli *cli, const struct restore_shared *s,
				struct restore *ret)
{
	_cleanup_message_ Hv__VmSpec *spec = MESSAGE_NEW(vm_spec);
	_cleanup_lookup_ struct lookup l = {0};
	const Hv__BackupTargetInfo *target = NULL;
	_cleanup_response_ Hv__ControlResponse *shown = NULL;
	const Hv__VmInfo *vm;
	Hv__VmPlan *plan;
	enum hv_rc rc = choose_target(cli, &l, &target, ret->uuid);

	if (rc == HV_OK)
		rc = lookup_vms(cli, &l);
	if (rc != HV_OK)
		return rc;
	vm = lookup_vm(&l, cli->args[0]);
	if (!vm) {
		cli_fail(cli, HV_NOT_FOUND, SAME_WITHOUT("--replace"),
			 "the cluster has no VM " SUBJECT " to replace", cli->args[0]);
		return HV_NOT_FOUND;
	}
	for (size_t i = 0; i < cli->options.nets.count; i++)
		MESSAGE_APPEND(spec, networks, hv_xstrdup(cli->options.nets.items[i]));
	rc = new_vm_path(cli, cli->options.folder, &spec->parent_folder);
	if (rc == HV_OK)
		rc = read_storage(cli, spec);
	if (rc == HV_OK)
		rc = ask_for_definition(cli, vm->name, spec, &shown);
	if (rc == HV_OK)
		rc = ask_for_plan(cli, s, &l, target->name, spec, shown->vm_show->template_id, ret);
	if (rc == HV_OK)
		rc = restore_check_template(cli, s, shown->vm_show, ret->answer);
	if (rc != HV_OK)
		return rc;
	ret->runs_here = *vm->node;
	plan = ret->answer->plan;
	if (plan->files->replacement->keeps_disks)
		snprintf(ret->keeper, sizeof(ret->keeper), "%s", vm->disk_host);
	message_set(&plan->name, vm->name);
	message_set(&plan->xml, plan->files->replacement->xml);
	return HV_OK;
}

/* ---- a new VM */

/* With `keeps_pools` the cluster needs no place for new VMs, as long as each disk has its own. */
static enum hv_rc complete_spec(struct cli *cli, const struct restore_shared *s, Hv__VmSpec *spec)
{
	bool keeps_pools = spec->keeps_pools;
	enum hv_rc rc;

	spec->keeps_pools |= s->places && s->places->keeps;
	rc = new_vm_complete(cli, spec);
	spec->keeps_pools = keeps_pools;
	return rc;
}

static enum hv_rc plan_new_vm(struct cli *cli, const struct restore_shared *s, struct restore *ret)
{
	_cleanup_message_ Hv__VmSpec *spec = MESSAGE_NEW(vm_spec);
	_cleanup_lookup_ struct lookup l = {0};
	const char *copy = cli->options.name;
	const Hv__BackupTargetInfo *target = NULL;
	enum hv_rc rc = choose_target(cli, &l, &target, ret->uuid);

	if (copy)
		message_set(&spec->name, copy);
	spec->link_down = cli->options.link_down;
	if (rc == HV_OK)
		rc = lookup_vms(cli, &l);
	if (rc == HV_OK)
		rc = check_unused(cli, &l, copy ? copy : cli->args[0]);
	if (rc == HV_OK)
		rc = read_storage(cli, spec);
	if (rc == HV_OK)
		rc = complete_spec(cli, s, spec);
	if (rc == HV_OK)
		rc = ask_for_plan(cli, s, &l, target->name, spec, "", ret);
	return rc != HV_OK || copy ? rc : check_identity(cli, &l, target, ret->answer);
}

/* ---- both */

static enum hv_rc ask_sites(struct cli *cli, struct restore_shared *s, struct restore *r)
{
	const Hv__VmPlan *plan = r->answer->plan;
	struct site_doubt doubt = {plan->name, plan->uuid, .runs_here = r->runs_here,
				   .warnings = r->answer->warnings,
				   .n_warnings = r->answer->n_warnings};
	enum hv_rc rc = restore_sites_ask(cli, &s->sites, &doubt);

	r->answer->warnings = doubt.warnings;
	r->answer->n_warnings = doubt.n_warnings;
	r->held = doubt.held;
	return rc;
}

static enum hv_rc plan_vm(struct cli *cli, const struct restore_shared *s, struct restore *r)
{
	_cleanup_message_ Hv__BackupQuery *found = MESSAGE_NEW(backup_query);
	enum hv_rc rc = (cli->options.replace ? plan_in_place : plan_new_vm)(cli, s, r);

	if (rc != HV_OK || r->found || !restore_find_lost_disks(cli, s, r->answer, found))
		return rc;
	host_replies_done(&r->planned);
	*r = (struct restore){.found = found};
	rc = (cli->options.replace ? plan_in_place : plan_new_vm)(cli, s, r);
	r->found = NULL;
	return rc;
}

static enum hv_rc plan_and_ask(struct cli *cli, struct restore_shared *s, struct restore *r)
{
	enum hv_rc rc = plan_vm(cli, s, r);

	if (rc != HV_OK)
		return rc;
	restore_name_storages(s, r->answer);
	if (r->answer->plan->files->backup)
		r->answer->plan->files->backup->bytes_per_s = s->bytes_per_s;
	/* An owner cannot ask the sites. clusterd refuses him a VM that one of them may run. */
	if (project_binds_caller(cli))
		return HV_OK;
	return cli->options.name ? HV_OK : ask_sites(cli, s, r);
}

enum hv_rc restore_prepare(struct cli *cli, struct restore_shared *s, struct restore *ret)
{
	enum hv_rc rc;

	restore_offer_storages(cli, s);
	rc = plan_and_ask(cli, s, ret);
	if (rc != HV_OK || !ret->held)
		return rc;
	cli->options.start = false;
	if (!cli->options.instant)
		return HV_OK;
	/* An instant restore always starts its VM, and has another plan. */
	cli->options.instant = false;
	host_replies_done(&ret->planned);
	*ret = (struct restore){0};
	return plan_and_ask(cli, s, ret);
}
