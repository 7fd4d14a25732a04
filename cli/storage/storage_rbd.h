/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storage_rbd.h - `storage add NAME rbd`. */
#ifndef HV_CLI_STORAGE_STORAGE_RBD_H
#define HV_CLI_STORAGE_STORAGE_RBD_H

#include "cli/cli.h"

bool storage_rbd_is_meant(const struct cli *cli);
/* Completes `add`, which has its hosts, and lets them try the pool. A failure is reported. */
enum hv_rc storage_rbd_read(struct cli *cli, Hv__StorageAdd *add);
/* Changes the fields of a stored `add` that options name, and lets the hosts try the pool. */
enum hv_rc storage_rbd_change(struct cli *cli, Hv__StorageAdd *add);

#endif
