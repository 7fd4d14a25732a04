/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lun.h - what other commands need of storages on shared LUNs. */
#ifndef HV_CLI_LUN_LUN_H
#define HV_CLI_LUN_LUN_H

#include "cli/cli.h"
#include "proto/lunlist.pb-c.h"

/* `kind` is a storage's. */
bool lun_is_kind(const char *kind);
/* The folder in which hosts show the storage of that name. Malloc'ed. */
char *lun_place_of(const char *storage);
/* The storage of that name on these LUNs, for all hosts. The caller frees. */
Hv__StorageAdd *lun_storage_on(const char *name, const char *wwids);
/* `storage add --lun`. `add` has the name, hosts and zone of the command line. */
enum hv_rc lun_storage_add(struct cli *cli, Hv__StorageAdd *add);
/* Says what thin volumes depend on, or what full-size ones cost. */
void lun_tell_of_volumes(struct cli *cli, const Hv__StorageAdd *add);
/* Before a storage gets full-size volumes: says what its disks will take, and refuses that if it does not fit. */
enum hv_rc lun_check_full_size(struct cli *cli, const Hv__StorageAdd *add);
/* Says how a storage that was only recorded gets its LUN. */
void lun_tell_of_untouched(struct cli *cli, const Hv__StorageAdd *add);

/* Adds the findings about all such storages, and about one host's paths to a LUN. */
void lun_check(struct cli *cli, Hv__CheckReport *r);
void lun_judge_paths(const char *node, const Hv__SeenLun *lun, Hv__CheckReport *r);

#endif
