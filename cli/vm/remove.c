/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm remove. The definition is put beside the disks first, because the cluster has the only one. */
#include "cli/confirm.h"
#include "cli/dry_run.h"
#include "cli/output/fault.h"
#include "cli/output/notice.h"
#include "cli/query.h"
#include "cli/trash/trash.h"
#include "cli/vm/write_check.h"

#include <string.h>

static enum hv_rc ask_host(struct cli *cli, const Hv__LeaveDefinition *request,
			   struct host_replies *ret)
{
	const struct host_query query = {.kind = HV_QUERY_LEAVE_DEFINITION,
					 .request = &request->base,
					 .vm = cli->args[0],
					 .quiet = true};

	return cli_query_one(cli, &query, ret);
}

static enum hv_rc send_removal(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmRemove remove = HV__VM_REMOVE__INIT;

	remove.name = (char *)cli->args[0];
	remove.stop_first = cli->options.stop_first;
	command.body_case = HV__COMMAND__BODY_VM_REMOVE;
	command.vm_remove = &remove;
	return cli_change(cli, &command, "explain", "removed");
}

/* After other failures the VM may still go. */
static bool is_refusal(enum hv_rc rc)
{
	return rc == HV_REFUSED || rc == HV_BUSY || rc == HV_LIMIT || rc == HV_NO_QUORUM;
}

static enum hv_rc remove_and_print(struct cli *cli, const char *cause)
{
	_cleanup_response_ Hv__ControlResponse *shown = NULL;
	enum hv_rc rc = cli_ask_vm(cli, true, false, &shown);

	if (rc != HV_OK)
		return rc;
	rc = send_removal(cli);
	if (is_refusal(rc))
		return rc;
	cli_notice(cli, NOTICE_DEFINITION_LOST,
		   "the definition could not be stored (%s). Keep this XML, for " QUOTED_CMD(
		       "hvcluster vm add") ":",
		   cause);
	fprintf(cli->err.file, "%s\n", shown->vm_show->xml);
	return rc;
}

/* clusterd does not know the query between a package's installation and 'upgrade restart'. */
static enum hv_rc remove_unstored(struct cli *cli, const struct host_replies *stored)
{
	if (stored->count)
		return remove_and_print(cli, stored->at[0].text);
	if (stored->result == CLIENT_ANSWERED && stored->response->rc == HV_PROTOCOL)
		return remove_and_print(cli, "this host's clusterd is of an earlier release");
	return cli_query_report(cli, stored);
}

/* For a shell, within a sentence's single quotes. Malloc'ed. */
static char *as_typed(const char *path)
{
	char *word = hv_xcalloc(2, strlen(path) + 1), *to = word;

	for (; *path; *to++ = *path++)
		if (strchr(" \t!\"#$&'()*;<>?[\\]`{|}", *path))
			*to++ = '\\';
	return word;
}

static enum hv_rc remove_with_loss(struct cli *cli)
{
	/* A whole VM is too much to lose by a slip in a script. */
	if (!cli->options.yes && !cli->agreed && !confirm_is_possible(cli))
		return cli_fail(cli, HV_USAGE, SAME_WITH("--yes"),
				NO_TERMINAL "nothing was deleted");
	return cli_delete_vm(cli);
}

/*
 * The lasting obstacles come from the VM's view, because viewers may not try a task, and the brain names
 * only a task's first obstacle. False: the VM has no such obstacle.
 */
static bool tell_lasting_obstacles(struct cli *cli, const Hv__ControlResponse *r)
{
	const Hv__VmShowResponse *show = r->vm_show;
	bool runs = !cli->options.stop_first && strcmp(show->vm->state, "stopped") != 0 &&
		    (*show->vm->node || strcmp(show->vm->intent, "started") == 0);
	/* A text, and its hint in a second line. --abandon is for a VM that has such an obstacle. */
	_cleanup_free_ char *why = hv_xstrdup(cli->options.delete_disks ? show->why_not_deleted
					      : cli->options.abandon	? ""
									: show->why_not_removed);
	_cleanup_free_ char *ways = NULL;
	char *hint = strchrnul(why, '\n');

	if (runs)
		cli_obstacle(cli, SAME_WITH("--stop"), "VM %s is %s, not stopped", cli->args[0],
			     show->vm->state);
	if (*hint)
		*hint++ = '\0';
	ways = wording_hint(cli->options.delete_disks ? r->not_deleted : r->not_removed, hint);
	if (*why)
		cli_obstacle(cli, ways, "%s", why);
	if (!cli->options.delete_disks || !show->n_thin_clones)
		return runs || *why;
	cli_obstacle(cli, THIN_CLONE_HINT, THIN_CLONE_NEEDS, show->thin_clones[0], cli->args[0]);
	return true;
}

static enum hv_rc show_plan(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_free_ char *lost = NULL;
	enum hv_rc rc = cli_ask_vm(cli, false, false, &r);
	struct loss loss = {0};
	bool refused;

	if (rc == HV_OK)
		rc = loss_of_vm(cli, &loss);
	lost = loss.text;
	if (rc != HV_OK)
		return rc;
	if (lost)
		cli_notice(cli, NOTICE_LOSS, "%.*s", (int)strlen(lost) - 1, lost);
	refused = tell_lasting_obstacles(cli, r);
	rc = cli->options.delete_disks || cli->options.abandon ? cli_delete_vm(cli)
							       : send_removal(cli);
	if (rc != HV_TRIED)
		return rc;
	rc = dry_run_try(cli, NULL,
			 (struct plan_trial){.as_view = true, .tells_obstacles = !refused});
	return dry_run_close(cli, r, refused || rc != HV_OK ? HV_REFUSED : HV_OK);
}

enum hv_rc cmd_vm_remove(struct cli *cli)
{
	Hv__LeaveDefinition request = HV__LEAVE_DEFINITION__INIT;
	_cleanup_replies_ struct host_replies stored = {0};
	_cleanup_replies_ struct host_replies undone = {0};
	_cleanup_free_ char *path = NULL;
	const Hv__DefinitionLeft *left;
	enum hv_rc rc;

	if (cli->options.purge && !cli->options.delete_disks)
		return cli_fail(cli, HV_USAGE, "hvcluster help vm remove",
				OPT("--purge") " needs " OPT("--delete-disks"));
	if (!cli->options.delete_disks && !cli->options.abandon && hv_name_valid(cli->args[0]))
		trash_warn_of_former_template(cli, cli->args[0]);
	if (cli->options.dry_run)
		return show_plan(cli);
	if (cli->options.delete_disks || cli->options.abandon)
		return remove_with_loss(cli);
	rc = cli_check_name(cli, "VM", cli->args[0]);
	if (rc != HV_OK)
		return rc;
	if (dry_run_is_on())
		return send_removal(cli);
	if (ask_host(cli, &request, &stored) != HV_OK)
		return remove_unstored(cli, &stored);
	left = stored.at[0].body;
	path = as_typed(left->path);
	rc = send_removal(cli);
	request.undo = true;
	request.on_host = *left->trouble;
	if (is_refusal(rc) && !left->existed)
		ask_host(cli, &request, &undone);
	if (!is_refusal(rc) && *left->trouble)
		cli_notice(cli, NOTICE_DEFINITION_KEPT,
			   "the definition is kept on %s (%s): " QUOTED_CMD(
			       "hvcluster vm add %s") " there adds the VM again",
			   stored.at[0].node, left->trouble, path);
	else if (!is_refusal(rc))
		cli_notice(cli, NOTICE_DEFINITION_KEPT,
			   "the definition is kept beside the disks: " QUOTED_CMD(
			       "hvcluster vm add %s") " adds the VM again",
			   path);
	return rc;
}
