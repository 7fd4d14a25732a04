/* SPDX-License-Identifier: GPL-2.0-or-later */
/* init --local: a first cluster that keeps its VMs on the hosts' own disks. */
#include "cli/output/notice.h"
#include "cli/members/setting_up.h"
#include "proto/message.h"
#include "proto/storage_kind.h"
#include "setup/check/gather.h"

#define NAME "local"
#define FOLDER "/var/lib/libvirt/images" /* libvirt's package makes it on each host */
#define ADD "hvcluster storage add " NAME " " FOLDER " --local"
#define SET "hvcluster settings set vm_folder " FOLDER

const char init_local_steps[] = "'" ADD "', '" SET "' and 'hvcluster token'";

static bool has_shared_mount(void)
{
	_cleanup_message_ Hv__CheckPlan *plan = MESSAGE_NEW(check_plan);

	gather_plan_add_mounts(plan);
	return plan->n_storage;
}

void init_describe_storage(struct cli *cli)
{
	if (cli->options.local)
		setup_line(cli, "storage", FOLDER ", on each host's own disk");
	else if (!has_shared_mount())
		setup_line(cli, "storage",
			   "no shared one is mounted; --local uses the hosts' disks");
}

static enum hv_rc send_quietly(struct cli *cli, Hv__Command *command)
{
	static const struct request_words words = {
	    .subject = "storage " NAME, .done = "added", .look = "hvcluster storage list"};
	_cleanup_response_ Hv__ControlResponse *response = NULL;

	return cli_send(cli, command, &words, &response);
}

enum hv_rc init_add_local_storage(struct cli *cli)
{
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;
	Hv__SettingSet set = HV__SETTING_SET__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc;

	add.name = (char *)NAME;
	add.kind = (char *)storage_kind_name(STORAGE_KIND_LOCAL);
	add.place = set.value = (char *)FOLDER;
	set.key = (char *)"vm_folder";
	command.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	command.storage_add = &add;
	rc = send_quietly(cli, &command);
	command.body_case = HV__COMMAND__BODY_SETTING_SET;
	command.setting_set = &set;
	if (rc == HV_OK)
		rc = send_quietly(cli, &command);
	if (rc != HV_OK)
		cli_notice(cli, NOTICE_PARTLY_DONE, "the cluster works; go on with %s",
			   init_local_steps);
	return rc;
}

void init_offer_local_storage(struct cli *cli)
{
	if (!cli->options.local && has_shared_mount())
		return;
	if (!cli->options.local)
		out_printf(&cli->out, PLAIN,
			   "Without shared storage, keep the VMs on the hosts' own disks:\n"
			   "  " ADD "\n  " SET "\n");
	out_printf(&cli->out, PLAIN,
		   "A VM on local disks survives its host if it has a replica on another one:\n"
		   "  hvcluster replica add VM HOST --max-loss 3m\n");
}
