/* SPDX-License-Identifier: GPL-2.0-or-later */
/* bmc_agent.h - which fence agents talk to a BMC, which is part of the machine. PURE. */
#ifndef HV_FENCE_BMC_AGENT_H
#define HV_FENCE_BMC_AGENT_H

#include <stdbool.h>

bool fence_agent_is_bmc(const char *agent);
/* False also for an unknown agent, whose "off" may be that of a port. The brain decides by this list. */
bool fence_agent_switches_power(const char *agent);
/* Does it only cut the host off from a storage, as fence_scsi does? */
bool fence_agent_cuts_storage(const char *agent);
/* For a new device: "seen" or "waited". */
const char *fence_agent_usual_proof(const char *agent);

#endif
