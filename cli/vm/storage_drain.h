/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storage_drain.h - shows the results of a storage's drain. */
#ifndef HV_CLI_VM_STORAGE_DRAIN_H
#define HV_CLI_VM_STORAGE_DRAIN_H

#include "cli/cli.h"

/* A line for each VM that keeps files in the storage. */
void storage_drain_show_staying(struct cli *cli, const Hv__StorageDrainInfo *drain);
/* For an operation of any kind that is shown: the cluster itself does not know of backing files. */
void storage_drain_warn_of_rest(struct cli *cli, const Hv__OpInfo *op);

#endif
