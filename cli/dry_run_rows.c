/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rows that change something, and the few of them that have no dry run. */
#include "cli/access/gate.h"
#include "cli/dry_run.h"
#include "cli/parse/commands.h"

#define NO_CLUSTER "it works on this host's own files and services, outside of any cluster"
#define IN_GUEST "only the guest knows what it would do with that"

/* clang-format off */
static const struct {
	enum hv_rc (*run)(struct cli *cli);
	const char *why;
} without_dry_run[] = {
	{cmd_init,            NO_CLUSTER},
	{cmd_join,            NO_CLUSTER},
	{cmd_node_replace,    NO_CLUSTER},
	{cmd_pki_init,        NO_CLUSTER},
	{cmd_pki_issue,       NO_CLUSTER},
	{cmd_pki_install,     NO_CLUSTER},
	{cmd_site_pair,       "the other site uses its token up when it is asked"},
	{cmd_quorum_force,    "it is for a host without a quorum, which cannot know what the others do"},
	{cmd_upgrade_restart, "it only restarts this host's services; 'hvcluster upgrade' says whether that is due"},
	{cmd_vm_console,      IN_GUEST},
	{cmd_vm_display,      IN_GUEST},
	{cmd_vm_send_keys,    IN_GUEST},
	{cmd_vm_exec,         IN_GUEST},
	{cmd_vm_time,         IN_GUEST},
};
/* clang-format on */

const char *command_lacks_dry_run(const struct command *c)
{
	for (size_t i = 0; i < ARRAY_SIZE(without_dry_run); i++)
		if (without_dry_run[i].run == c->run)
			return without_dry_run[i].why;
	return NULL;
}

bool command_changes(const struct command *c)
{
	/* These only look, but need root or go through the log. */
	if (c->run == cmd_pki_show || c->run == cmd_replay || c->run == cmd_debug_bundle ||
	    c->run == cmd_host_power_status)
		return false;
	return gate_changes(&c->sends) || command_lacks_dry_run(c);
}
