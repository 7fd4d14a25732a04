/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_move.h - the options that `disk move` and `storage drain` share. */
#ifndef HV_CLI_VM_DISK_MOVE_H
#define HV_CLI_VM_DISK_MOVE_H

#include "cli/cli.h"
#include "proto/diskmove.pb-c.h"

/* `to` without a slash is a storage's name. A failure is reported. */
enum hv_rc disk_move_read_options(struct cli *cli, const char *to, Hv__DiskMove *move);

#endif
