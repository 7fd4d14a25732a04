/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_findings.h - asks the hosts what a dry run's trial cannot know from the cluster's state.
 *
 * Only a definite answer is a finding. A host that does not answer in time, or a caller who may not ask, gives none.
 */
#ifndef HV_CLI_HOST_FINDINGS_H
#define HV_CLI_HOST_FINDINGS_H

#include "cli/cli.h"

/* Adds the guests that these commands would add to the cluster, and that run already. */
void host_findings_add_guests(struct cli *cli, Hv__TryRequest *const *held, size_t count,
			      Hv__HostFindings *to);
/* Adds the hosts' obstacles for the VMs that boot among the commands' `effects`. False: there is none. */
bool host_findings_add_starts(struct cli *cli, Hv__TryRequest *const *held, size_t count,
			      const Hv__Effects *effects, Hv__HostFindings *to);

#endif
