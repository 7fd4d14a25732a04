/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands `vm snapshot-*`. */
#include "cli/output/format.h"
#include "cli/output/show.h"
#include "cli/query.h"
#include "cli/vm/all_snapshots.h"
#include "cli/trash/trash.h"
#include "cli/vm/task.h"
#include "cli/vm/write_check.h"
#include "proto/snapshot.pb-c.h"

#include <string.h>

/* NULL: no host has told. The task asks again before it stops the VM, and then names any fault. */
static Hv__RevertNeeds *ask_for_needs(struct cli *cli, const Hv__SnapshotTask *revert,
				      struct host_replies *ret)
{
	const struct host_query query = {.kind = HV_QUERY_REVERT_NEEDS,
					 .request = &revert->base,
					 .vm = cli->args[0],
					 .quiet = true};

	return cli_query_one(cli, &query, ret) == HV_OK ? ret->at[0].body : NULL;
}

static enum hv_rc begin(struct cli *cli, Hv__SnapshotAction action, const char *verb,
			const char *done)
{
	const char *name = cli->args[1], *text = cli->options.description;
	_cleanup_free_ char *object =
	    name ? hv_xasprintf("snapshot %s", name) : hv_xstrdup("all snapshots");
	_cleanup_free_ char *summary = hv_xasprintf(
	    "%s %s", verb,
	    action == HV__SNAPSHOT_ACTION__SNAPSHOT_MERGE ? "deleted snapshots" : object);
	_cleanup_free_ char *description = format_clean(text ? text : "", false);
	_cleanup_replies_ struct host_replies asked = {0};
	Hv__SnapshotTask data = HV__SNAPSHOT_TASK__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	enum hv_rc rc = name ? cli_check_name(cli, "snapshot", name) : HV_OK;

	if (rc == HV_OK && action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE)
		rc = write_check_latest(cli, cli->args[0], done);
	if (rc != HV_OK)
		return rc;
	data.action = action;
	data.name = (char *)(name ? name : "");
	data.description = description;
	data.memory = action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT ? !cli->options.without_memory
								     : cli->options.with_memory;
	if (action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT)
		data.needs = ask_for_needs(cli, &data, &asked);
	task.name = (char *)cli->args[0];
	task.kind = (char *)"snapshot";
	task.summary = summary;
	return cli_task(cli, &task, &data.base, done);
}

enum hv_rc cmd_vm_snapshot_create(struct cli *cli)
{
	return begin(cli, HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE, "create", "snapshotted");
}

enum hv_rc cmd_vm_snapshot_revert(struct cli *cli)
{
	return begin(cli, HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT, "revert to", "reverted");
}

enum hv_rc cmd_vm_snapshot_delete(struct cli *cli)
{
	if (cli->options.all == (cli->args[1] != NULL))
		return cli_fail(cli, HV_USAGE, "hvcluster help vm snapshot remove",
				"give either a snapshot's name or " OPT("--all"));
	trash_warn_of_base(cli, cli->args[0], NULL, "if this merges a file that it lies on");
	return begin(cli,
		     cli->options.all ? HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE_ALL
				      : HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE,
		     "delete", "merged");
}

enum hv_rc cmd_vm_snapshot_merge(struct cli *cli)
{
	return begin(cli, HV__SNAPSHOT_ACTION__SNAPSHOT_MERGE, "merge", "merged");
}

/* ---- the tree */

static void add_details(struct table *t, const Hv__VmSnapshotInfo *s)
{
	char buf[FORMAT_LEN];

	table_cell(t, PLAIN, "%s", s ? format_moment(buf, s->wall_ms, format_now_ms()) : "");
	table_cell(t, DIM, "%s", s ? format_ago(buf, s->wall_ms, format_now_ms()) : "");
	table_cell(t, PLAIN, "%s%s", s ? s->consistency : "",
		   s && strcmp(s->consistency, "crash") == 0 ? "-consistent" : "");
	table_cell(t, PLAIN, "%s", s ? s->description : "");
}

static size_t next_child(const Hv__VmSnapshotsResponse *list, const char *parent, size_t from)
{
	while (from < list->n_snapshots && strcmp(list->snapshots[from]->parent, parent) != 0)
		from++;
	return from;
}

/* Children follow their parent in the list. The VM's present state is a last child. */
static void add_children(struct table *t, const Hv__VmSnapshotsResponse *list, const char *parent,
			 size_t from, const char *indent)
{
	bool has_now = strcmp(list->current, parent) == 0;

	for (size_t i = next_child(list, parent, from); i < list->n_snapshots;
	     i = next_child(list, parent, i + 1)) {
		const Hv__VmSnapshotInfo *s = list->snapshots[i];
		bool last = !has_now && next_child(list, parent, i + 1) == list->n_snapshots;
		_cleanup_free_ char *deeper = hv_xasprintf("%s%s", indent,
							   !*parent ? ""
							   : last   ? "  "
								    : "| ");

		table_cell(t, BOLD, "%s%s%s", indent, !*parent ? "" : last ? "`-" : "|-", s->name);
		add_details(t, s);
		add_children(t, list, s->name, i + 1, deeper);
	}
	if (has_now) {
		table_cell(t, GREEN, "%s%s(now)", indent, *parent ? "`-" : "");
		add_details(t, NULL);
	}
}

static void show_tree(const struct out *o, const char *vm, const Hv__VmSnapshotsResponse *list)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0, "SNAPSHOT|TAKEN|AGE|CONSISTENCY|DESCRIPTION");
	add_children(&t, list, "", 0, "");
	if (list->n_snapshots)
		table_print(&t, o);
	else
		out_printf(o, PLAIN, "VM %s has no snapshots.\n", vm);
	if (list->merge_due)
		out_printf(o, YELLOW, "A merge is not finished: hvcluster vm snapshot merge %s\n",
			   vm);
}

enum hv_rc cmd_vm_snapshot_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc;

	if (!cli->n_args)
		return all_snapshots_show(cli);
	rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_VM_SNAPSHOTS, &response);
	if (rc == HV_OK && show_begin(cli, response))
		show_tree(&cli->out, cli->args[0], response->vm_snapshots);
	return rc;
}
