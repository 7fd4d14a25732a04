/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bulk.h - a command for several VMs: named ones, --all or --tag. Its row has MANY().
 *
 * The command's own function runs once for each VM, and a refusal does not stop the others. With --wait
 * the waiting begins when all requests are sent, so that the cluster works on them side by side.
 */
#ifndef HV_CLI_VM_BULK_H
#define HV_CLI_VM_BULK_H

#include "cli/cli.h"

/* May ask clusterd: of two words the second may be a node. */
bool bulk_is_wanted(struct cli *cli);
/* Returns the first failure. */
enum hv_rc bulk_run(struct cli *cli);
/* The same for a command that chooses its VMs itself. `run` finds each as the first word. */
enum hv_rc bulk_run_each(struct cli *cli, char *const *vms, size_t count, const char *done,
			 enum hv_rc (*run)(struct cli *cli));
/* `replica handover --tag` and `failover --tag`, which run once with all of their VMs. */
enum hv_rc bulk_run_switch(struct cli *cli);

/* list.c: the VMs that --tag and --state select, on that node or, with NULL, anywhere. */
enum hv_rc vm_list_selected(struct cli *cli, const char *node, Hv__ControlResponse **ret);

#endif
