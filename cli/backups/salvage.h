/* SPDX-License-Identifier: GPL-2.0-or-later */
/* salvage.h - the parts of `vm restore --salvage`. */
#ifndef HV_CLI_BACKUPS_SALVAGE_H
#define HV_CLI_BACKUPS_SALVAGE_H

#include "cli/backups/lookup.h"

enum hv_rc salvage_check_words(struct cli *cli);
/* Asks all targets but `source` for backups of the VM, and warns of those that cannot be read. On the heap. */
Hv__SalvageOrder *salvage_order(struct cli *cli, const struct lookup *l, const char *source,
				const char *vm);
/* After the restore. `vm` may be NULL. */
void salvage_tell(struct cli *cli, const char *name, const Hv__VmBackupStatus *vm);
void salvage_show(const struct out *o, const Hv__Salvage *s);

#endif
