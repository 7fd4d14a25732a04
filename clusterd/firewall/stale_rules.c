/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A host that is out of reach runs its VMs on, behind the rules that it had when it left. */
#include "clusterd/firewall/prepare.h"
#include "resource/controller/firewall/firewall.h"
#include "resource/controller/vm/tagging.h"

#define IS(body) (cmd->body_case == HV__COMMAND__BODY_##body)

static bool is_out_of_reach(const struct node *n)
{
	return n && (n->state == NODE_MANAGER_DOWN || n->state == NODE_LOST);
}

const struct node *firewall_stale_host(const struct cluster *c, const struct vm *vm)
{
	const struct node *host = vm->node ? cluster_node(c, vm->node) : NULL;

	return is_out_of_reach(host) ? host : NULL;
}

/* Rules name other VMs by tag, project and group, so a change of any VM may concern any host. */
static bool concerns_rules(const struct cluster *c, const Hv__Command *cmd)
{
	const bool has_groups = cluster_firewall(c)->n_groups > 0;

	for (size_t i = 0; IS(VM_SET) && i < cmd->vm_set->n_attributes; i++) {
		const char *key = cmd->vm_set->attributes[i]->key;

		if (attribute_is_firewall(key) || (has_groups && attribute_is_tags(key)))
			return true;
	}
	return IS(FIREWALL_SET) || IS(FIREWALL_REMOVE) || IS(NIC_GUARD) ||
	       (has_groups && IS(PROJECT_ASSIGN));
}

void warn_of_stale_rules(const struct cluster *c, const Hv__Command *cmd, struct command_plan *plan)
{
	_cleanup_buffer_ struct buffer hosts = {0};

	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (is_out_of_reach(n) && cluster_node_vm_count(c, n->id))
			buffer_join(&hosts, ", ", "%s", n->name);
	}
	if (hosts.len && concerns_rules(c, cmd))
		command_plan_warn(plan,
				  hv_xasprintf("VMs on %s KEEP THEIR FORMER firewall rules and "
					       "guards while their host is out of reach",
					       hosts.data));
}
