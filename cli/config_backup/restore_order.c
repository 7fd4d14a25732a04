/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A backup has the projects and their own networks after the VMs. But a VM keeps an address, and a group a network,
 * only if that network exists. If one needs it, the projects and their networks move before the VMs. So do the
 * templates and targets, which a project lists; a template on such a network loses its address.
 */
#include "cli/config_backup/restore_order.h"

#include "base/text.h"

#define IS(BODY) (cmd->body_case == HV__COMMAND__BODY_##BODY)

enum turn { BEFORE_PROJECTS, PROJECTS, GROUPS, THE_REST, TURNS };

static bool is_own_network(const Hv__Command *cmd)
{
	return IS(NETWORK_ADD) && *cmd->network_add->project;
}

static bool names_own_network(const Hv__Backup *b, const Hv__Command *cmd)
{
	const Hv__FirewallParts *parts = IS(FIREWALL_SET) ? cmd->firewall_set->added : NULL;

	for (size_t i = 0; parts && parts->n_networks && i < b->n_commands; i++)
		if (is_own_network(b->commands[i]) && texts_have(parts->networks, parts->n_networks,
								 b->commands[i]->network_add->name))
			return true;
	return false;
}

static bool needs_own_networks(const Hv__Backup *b)
{
	for (size_t i = 0; i < b->n_commands; i++)
		if (is_own_network(b->commands[i]) ? b->commands[i]->network_add->subnets != NULL
						   : names_own_network(b, b->commands[i]))
			return true;
	return false;
}

/* `is_early`: no VM or project precedes it in the backup. */
static enum turn turn_of(const Hv__Backup *b, const Hv__Command *cmd, bool is_early)
{
	if (IS(FIREWALL_SET))
		return is_early && !names_own_network(b, cmd) ? BEFORE_PROJECTS : GROUPS;
	if (is_early)
		return BEFORE_PROJECTS;
	return (IS(VM_ADD) && cmd->vm_add->is_template) || IS(BACKUP_TARGET_ADD) ||
		       IS(PROJECT_SET) || is_own_network(cmd)
		   ? PROJECTS
		   : THE_REST;
}

Hv__Command **restore_order(const Hv__Backup *b)
{
	Hv__Command **order = hv_xcalloc(b->n_commands + 1, sizeof(void *));
	const bool moves = needs_own_networks(b);
	size_t count = 0;

	for (enum turn turn = 0; turn < TURNS; turn++) {
		bool is_early = true;

		for (size_t i = 0; i < b->n_commands; i++) {
			Hv__Command *cmd = b->commands[i];

			is_early &= !IS(VM_ADD) && !IS(PROJECT_SET);
			if ((moves ? turn_of(b, cmd, is_early) : THE_REST) == turn)
				order[count++] = cmd;
		}
	}
	return order;
}
