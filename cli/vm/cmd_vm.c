/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Commands that change VMs; cmd_vm_show.c shows them. */
#include "cli/cli.h"
#include "cli/apply/origin.h"
#include "cli/backups/restore_sites.h"
#include "cli/file.h"
#include "cli/parse/path_word.h"
#include "cli/access/projects.h"
#include "cli/query.h"
#include "cli/trash/trash.h"
#include "cli/vm/disk_host.h"
#include "cli/vm/labels.h"
#include "cli/vm/libvirt_check.h"
#include "cli/vm/write_check.h"
#include "cli/vm/move_plan.h"
#include "cli/vm/task.h"
#include "proto/message.h"
#include "resource/state/overlay_list.h"

#include <string.h>

static bool is_from_export(const char *xml)
{
	return origin_is_marked(xml) && strstr(xml, "<uuid>");
}

enum hv_rc cmd_vm_add(struct cli *cli)
{
	const char *path = cli->args[0], *name = cli->options.name;
	_cleanup_free_ char *xml = NULL, *why = NULL, *host = NULL;
	struct request_words words = {name ? name : path, "added", "hvcluster vm list", NULL, NULL};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;
	_cleanup_labels_ struct labels labels = {0};
	_cleanup_message_ Hv__DiskTotal *disks = NULL;
	enum hv_rc rc = name ? cli_check_name(cli, "VM", name) : HV_OK;

	if (rc != HV_OK)
		return rc;
	rc = file_read_xml(path, cli->in, &xml, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, "hvcluster help vm add", "%s", why);
	if (cli->options.stopped) {
		words.accepted = "added";
		words.failed = "added, but it is not known whether it runs already";
	} else {
		words.done = "added and started";
		words.accepted = "added; it is started now, unless it runs already";
		words.failed = "added, but not started";
	}
	add.xml = xml;
	add.name = (char *)(name ? name : "");
	add.priority = cli->options.priority;
	add.started = !cli->options.stopped;
	add.stop_timeout_s = cli->options.stop_timeout_s;
	add.live_migration =
	    (char *)(cli->options.live_migration ? cli->options.live_migration : "");
	command.body_case = HV__COMMAND__BODY_VM_ADD;
	command.vm_add = &add;
	rc = labels_for_new_vm(cli, NULL, NULL, &labels, &add);
	if (rc == HV_OK)
		rc = write_check_add(cli, &add, is_from_export(xml) ? ADDED_AGAIN : ADDED_NEW);
	if (rc == HV_OK)
		rc = libvirt_check_add(cli, xml);
	if (rc == HV_OK)
		add.disk_host = host = host_of_local_disks(cli, NULL, xml);
	if (rc == HV_OK && cli->options.project)
		add.disks = disks = project_measure(cli, NULL, xml, host);
	return rc == HV_OK ? cli_command(cli, &command, &words) : rc;
}

enum hv_rc cmd_vm_start(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmStart start = HV__VM_START__INIT;
	const char *node = NULL;
	enum hv_rc rc = cli_node(cli, 1, cli->options.on, &node);

	if (rc == HV_OK)
		rc = write_check_start(cli, cli->args[0], NULL);
	if (rc == HV_OK)
		rc = restore_sites_check_start(cli, cli->args[0]);
	if (rc != HV_OK)
		return rc;
	start.name = (char *)cli->args[0];
	start.node = (char *)(node ? node : "");
	start.force = cli->options.force;
	command.body_case = HV__COMMAND__BODY_VM_START;
	command.vm_start = &start;
	return cli_change(cli, &command, "explain", "started");
}

enum hv_rc cmd_vm_overlay(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmOverlay overlay = HV__VM_OVERLAY__INIT;
	char *latest[] = {(char *)OVERLAY_LATEST};
	enum hv_rc rc = HV_OK;

	overlay.name = (char *)cli->args[0];
	if (cli->n_args == 2 && strcmp(cli->args[1], "latest") == 0) {
		overlay.files = latest;
		overlay.n_files = 1;
	} else if (strcmp(cli->args[1], "none") != 0) {
		path_words_resolve(cli, 1);
		overlay.files = (char **)cli->args + 1;
		overlay.n_files = cli->n_args - 1;
		rc = write_check_overlay(cli, &overlay);
	}
	command.body_case = HV__COMMAND__BODY_VM_OVERLAY;
	command.vm_overlay = &overlay;
	return rc == HV_OK ? cli_change(cli, &command, "explain", "released") : rc;
}

enum hv_rc cmd_vm_stop(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmStop stop = HV__VM_STOP__INIT;

	if (cli->options.force && cli->options.given[OPT_GRACE])
		return cli_fail(cli, HV_USAGE, "hvcluster help vm stop",
				OPT("--force") " does not wait, so it takes neither " OPT(
				    "--grace") " nor " OPT("--timeout"));
	stop.name = (char *)cli->args[0];
	if (cli->options.reason)
		stop.reason = (char *)cli->options.reason;
	stop.force = cli->options.force;
	stop.timeout_s = cli->options.grace_s;
	command.body_case = HV__COMMAND__BODY_VM_STOP;
	command.vm_stop = &stop;
	return cli_change(cli, &command, "explain", "stopped");
}

enum hv_rc cmd_vm_restart(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmRestart restart = HV__VM_RESTART__INIT;

	restart.name = (char *)cli->args[0];
	restart.timeout_s = cli->options.grace_s;
	command.body_case = HV__COMMAND__BODY_VM_RESTART;
	command.vm_restart = &restart;
	return cli_change(cli, &command, "explain", "restarted");
}

enum hv_rc cmd_vm_discard(struct cli *cli)
{
	Hv__VmTask task = HV__VM_TASK__INIT;

	task.name = (char *)cli->args[0];
	task.kind = (char *)"discard";
	task.summary = (char *)"discard saved memory";
	return cli_task(cli, &task, NULL, "cleared of its saved memory");
}

enum hv_rc cmd_vm_migrate(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmMigrate migrate = HV__VM_MIGRATE__INIT;
	const char *node = NULL;
	enum hv_rc rc = cli_node(cli, 1, cli->options.to, &node);

	if (rc != HV_OK)
		return rc;
	if (cli->options.force && !node)
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster vm migrate VM HOST --force",
				OPT("--force") " needs the name of a host");
	if (hv_name_valid(cli->args[0]))
		trash_warn_of_migration(cli, cli->args[0]);
	migrate.save = cli->options.save;
	migrate.force = cli->options.force;
	migrate.name = (char *)cli->args[0];
	migrate.node = (char *)(node ? node : "");
	command.body_case = HV__COMMAND__BODY_VM_MIGRATE;
	command.vm_migrate = &migrate;
	if (cli->options.dry_run)
		return migrate_dry_run(cli, &command);
	return cli_change(cli, &command, "explain", "migrated");
}
