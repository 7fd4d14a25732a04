/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/bmc_agent.h"

#include "base/base.h"

#include <string.h>

static bool has_prefix(const char *agent, const char *const *prefixes, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (strncmp(agent, prefixes[i], strlen(prefixes[i])) == 0)
			return true;
	return false;
}

bool fence_agent_is_bmc(const char *agent)
{
	static const char *const prefixes[] = {
	    "fence_alom", "fence_amt",	   "fence_drac",    "fence_idrac", "fence_ilo",
	    "fence_imm",  "fence_ipmilan", "fence_redfish", "fence_rsa",   "fence_rsb"};

	if (strcmp(agent, "fence_ilo_moonshot") == 0) /* manages a chassis */
		return false;
	return has_prefix(agent, prefixes, ARRAY_SIZE(prefixes));
}

bool fence_agent_switches_power(const char *agent)
{
	static const char *const prefixes[] = {
	    /* PDUs */
	    "fence_apc", "fence_cdu", "fence_cyberpower", "fence_eaton", "fence_emerson",
	    "fence_eps", "fence_ipdu", "fence_lindypdu", "fence_netio", "fence_powerman",
	    "fence_raritan", "fence_tripplite", "fence_wti",
	    /* chassis */
	    "fence_bladecenter", "fence_cisco_ucs", "fence_hds_cb", "fence_hpblade",
	    "fence_ibmblade", "fence_ilo_moonshot", "fence_intelmodular",
	    /* for hosts that are VMs themselves */
	    "fence_pve", "fence_rhevm", "fence_vbox", "fence_virsh", "fence_virt", "fence_vmware",
	    "fence_xenapi", "fence_xvm"};

	return fence_agent_is_bmc(agent) || has_prefix(agent, prefixes, ARRAY_SIZE(prefixes));
}

bool fence_agent_cuts_storage(const char *agent)
{
	static const char *const agents[] = {"fence_scsi", "fence_mpath", "fence_brocade",
					     "fence_cisco_mds", "fence_sanbox2"};

	for (size_t i = 0; i < ARRAY_SIZE(agents); i++)
		if (strcmp(agent, agents[i]) == 0)
			return true;
	return false;
}

const char *fence_agent_usual_proof(const char *agent)
{
	return strcmp(agent, "fence_sbd") == 0 || fence_agent_cuts_storage(agent) ? "waited"
										  : "seen";
}
