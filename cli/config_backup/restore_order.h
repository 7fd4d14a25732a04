/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore_order.h - the order in which a backup's commands are restored. */
#ifndef HV_CLI_CONFIG_BACKUP_RESTORE_ORDER_H
#define HV_CLI_CONFIG_BACKUP_RESTORE_ORDER_H

#include "proto/backup.pb-c.h"

/* The caller frees the array; the commands are the backup's. */
Hv__Command **restore_order(const Hv__Backup *b);

#endif
