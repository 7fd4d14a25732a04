/* SPDX-License-Identifier: GPL-2.0-or-later */
/* write_check.h - asks this host whether another VM needs the files that a VM is about to write to. */
#ifndef HV_CLI_VM_WRITE_CHECK_H
#define HV_CLI_VM_WRITE_CHECK_H

#include "cli/cli.h"

/* A refusal is reported. A host that cannot tell gives a warning, and the command goes on. */
enum hv_rc write_check_add(struct cli *cli, const Hv__VmAdd *add, bool starts);
/* For the VM that was typed. */
enum hv_rc write_check_start(struct cli *cli);

#endif
