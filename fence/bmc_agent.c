/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/bmc_agent.h"

#include "proto/base.h"

#include <string.h>

bool fence_agent_is_bmc(const char *agent)
{
	static const char *const prefixes[] = {
	    "fence_alom", "fence_amt",	   "fence_drac",    "fence_idrac", "fence_ilo",
	    "fence_imm",  "fence_ipmilan", "fence_redfish", "fence_rsa",   "fence_rsb"};

	if (strcmp(agent, "fence_ilo_moonshot") == 0) /* manages a chassis */
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(prefixes); i++)
		if (strncmp(agent, prefixes[i], strlen(prefixes[i])) == 0)
			return true;
	return false;
}
