/* SPDX-License-Identifier: GPL-2.0-or-later */
/* former_data.h - whoever has pruned a VM or a disk by mistake applies the former file, and gets blank disks. */
#ifndef HV_CLI_APPLY_FORMER_DATA_H
#define HV_CLI_APPLY_FORMER_DATA_H

#include "cli/apply/plan.h"

/* Names the data that the plan's new VMs and disks had before, with the command for it. */
void former_data_tell(const struct plan *plan);

#endif
