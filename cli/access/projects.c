/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/access/projects.h"

#include "base/text.h"
#include "cli/access/caller.h"
#include "cli/output/notice.h"
#include "cli/query.h"
#include "proto/message.h"
#include "proto/storage_kind.h"

#define ALL_PROJECTS "hvcluster project list"

static enum hv_rc ask(struct cli *cli, const char *name, bool checks_limits,
		      Hv__ControlResponse **ret)
{
	Hv__ProjectListRequest query = HV__PROJECT_LIST_REQUEST__INIT;
	enum hv_rc rc = cli_check_name(cli, "project", name);

	query.name = (char *)name;
	query.checks_limits = checks_limits;
	if (rc == HV_OK)
		rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_PROJECT_LIST, &query.base, ret);
	if (rc != HV_OK || (*ret)->project_list->n_projects)
		return rc;
	cli_fail(cli, HV_NOT_FOUND, ALL_PROJECTS, "there is no project " SUBJECT, name);
	return HV_NOT_FOUND;
}

enum hv_rc project_ask(struct cli *cli, const char *name, Hv__ControlResponse **ret)
{
	return ask(cli, name, false, ret);
}

enum hv_rc project_ask_with_limits(struct cli *cli, const char *name, Hv__ControlResponse **ret)
{
	return ask(cli, name, true, ret);
}

/* ---- defaults */

bool project_binds_caller(const struct cli *cli)
{
	return cli->caller && cli->caller->role != ADMIN;
}

/* "": it has none, or is not in the cluster. The caller frees. */
static char *project_of_vm(struct cli *cli, const char *name)
{
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	query.name = (char *)name;
	if (!name ||
	    cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base, &r) !=
		HV_OK ||
	    !r->vm_show->vm)
		return hv_xstrdup("");
	return hv_xstrdup(r->vm_show->vm->project);
}

static enum hv_rc choose_own(struct cli *cli, const char *original, struct project_choice *ret)
{
	Hv__ProjectListRequest query = HV__PROJECT_LIST_REQUEST__INIT;
	_cleanup_free_ char *its = project_of_vm(cli, original);
	_cleanup_buffer_ struct buffer names = {0};
	enum hv_rc rc =
	    cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_PROJECT_LIST, &query.base, &ret->response);
	size_t owned = 0;

	for (size_t i = 0; rc == HV_OK && i < ret->response->project_list->n_projects; i++) {
		const Hv__ProjectInfo *p = ret->response->project_list->projects[i];

		if (role_named(p->role) < OWNER)
			continue;
		ret->project = p;
		if (strcmp(p->name, its) == 0)
			return HV_OK;
		buffer_join(&names, ", ", "%s", p->name);
		owned++;
	}
	if (rc != HV_OK || owned == 1)
		return rc;
	if (!owned)
		return cli_fail(cli, HV_NOT_PERMITTED, ALL_PROJECTS,
				"a new VM needs a project that you own, and you own none");
	return cli_fail(cli, HV_USAGE, SAME_WITH("--project"),
			"the new VM needs one of your projects: %s", names.data);
}

enum hv_rc project_choose(struct cli *cli, const char *original, struct project_choice *ret)
{
	struct options *o = &cli->options;
	enum hv_rc rc = HV_OK;

	ret->options = o;
	if (o->project) {
		rc = project_ask(cli, o->project, &ret->response);
		ret->project = rc == HV_OK ? ret->response->project_list->projects[0] : NULL;
	} else if (project_binds_caller(cli)) {
		rc = choose_own(cli, original, ret);
	}
	if (rc != HV_OK || !ret->project)
		return rc;
	ret->sets_project = !o->project;
	ret->sets_storage = !o->new_storage && !o->folder && ret->project->n_storages;
	if (ret->sets_project)
		o->project = ret->project->name;
	if (ret->sets_storage)
		o->new_storage = ret->project->storages[0];
	if (!ret->project->n_storages && project_binds_caller(cli))
		return cli_fail(cli, HV_NOT_PERMITTED, "ask an administrator",
				"project " SUBJECT " has no storage for new VMs", o->project);
	return HV_OK;
}

void project_choice_done(struct project_choice *choice)
{
	if (choice->sets_project)
		choice->options->project = NULL;
	if (choice->sets_storage)
		choice->options->new_storage = NULL;
	response_freep(&choice->response);
}

bool project_prefer_storage(struct cli *cli, const struct project_choice *choice,
			    bool (*fits)(const char *place, const void *user), const void *user)
{
	Hv__StorageListRequest any = HV__STORAGE_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	if (!choice->sets_storage ||
	    cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STORAGE_LIST, &any.base, &r) !=
		HV_OK)
		return false;
	for (size_t i = 0; i < choice->project->n_storages; i++)
		for (size_t k = 0; k < r->storage_list->n_storages; k++) {
			const Hv__StorageItem *s = r->storage_list->storages[k];

			if (strcmp(s->name, choice->project->storages[i]) != 0 ||
			    !(fits ? fits(s->place, user) : storage_at_has(s->place, CAN_FOLDERS)))
				continue;
			cli->options.new_storage = choice->project->storages[i];
			return true;
		}
	return false;
}

char *project_only_target(struct cli *cli, const char *vm)
{
	_cleanup_free_ char *its = project_binds_caller(cli) ? project_of_vm(cli, vm) : NULL;
	Hv__ProjectListRequest query = HV__PROJECT_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	query.name = its;
	if (!its || !*its ||
	    cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_PROJECT_LIST, &query.base, &r) !=
		HV_OK ||
	    !r->project_list->n_projects || r->project_list->projects[0]->n_backup_targets != 1)
		return NULL;
	return hv_xstrdup(r->project_list->projects[0]->backup_targets[0]);
}

/* ---- the request */

enum hv_rc project_for_new_vm(struct cli *cli, Hv__VmAdd *add)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	if (!cli->options.project)
		return HV_OK;
	add->project = (char *)cli->options.project;
	/* A cluster of an earlier level would ignore the field. */
	return project_ask(cli, cli->options.project, &r);
}

Hv__DiskTotal *project_measure(struct cli *cli, const char *vm, const char *xml, const char *node)
{
	Hv__DiskTotalQuery request = HV__DISK_TOTAL_QUERY__INIT;
	const struct host_query query = {HV_QUERY_DISK_TOTAL, &request.base, .vm = vm,
					 .node = node && *node ? node : NULL, .quiet = true};
	_cleanup_replies_ struct host_replies hosts = {0};
	Hv__DiskTotal *total;
	enum hv_rc rc;

	if (!vm)
		request.xml = (char *)xml;
	rc = cli_query_one(cli, &query, &hosts);
	total = rc == HV_OK ? message_copy(hosts.at[0].body) : MESSAGE_NEW(disk_total);
	if (!total->complete && rc != HV_NOT_FOUND)
		cli_notice(
		    cli, NOTICE_NOT_CHECKED,
		    "a disk of %s could not be measured for the quota: run " QUOTED_CMD(
			"hvcluster project assign") " for it when its host and storage answer",
		    vm ? vm : "the VM");
	return total;
}
