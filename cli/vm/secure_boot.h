/* SPDX-License-Identifier: GPL-2.0-or-later */
/* secure_boot.h - finds out which certificates for Secure Boot the cluster and its VMs lack. */
#ifndef HV_CLI_VM_SECURE_BOOT_H
#define HV_CLI_VM_SECURE_BOOT_H

#include "cli/cli.h"

/* All pages of the view. `vm` is a name, "" for all VMs, or NULL for none. */
enum hv_rc secure_boot_view(struct cli *cli, const char *vm, bool quiet, Hv__ControlResponse **ret);
/* Asks this host about new VMs, and the hosts of the view's VMs about those. */
enum hv_rc secure_boot_survey(struct cli *cli, const Hv__SecureBootResponse *view, bool quiet,
			      Hv__BootFindings **ret);
/* Warns if a new VM on `node` (NULL: this host) lacks certificates. */
void secure_boot_warn(struct cli *cli, const char *node);
/* For `check`. A cluster without such VMs has no finding. */
void secure_boot_check(struct cli *cli, Hv__CheckReport *report);

#endif
