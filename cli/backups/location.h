/* SPDX-License-Identifier: GPL-2.0-or-later */
/* location.h - the word LOCATION of `backups target add`. */
#ifndef HV_CLI_BACKUPS_LOCATION_H
#define HV_CLI_BACKUPS_LOCATION_H

#include "cli/cli.h"

/* Gives the location as the hosts take it, which the caller frees. A failure is reported. */
enum hv_rc location_read(struct cli *cli, const char *word, char **ret);
bool location_is_s3(const char *location);
/* Says why the location is at risk together with VMs; "" if it is not. The caller frees. */
char *location_warning(struct cli *cli, const char *location);
/* Refuses a storage that cannot keep backups, as the cluster would after the target is made. */
enum hv_rc location_check_storage(struct cli *cli, const char *location);

#endif
