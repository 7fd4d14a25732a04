/* SPDX-License-Identifier: GPL-2.0-or-later */
/* zones.h - the labels of zones: setting them, and whether the cluster outlives each. */
#ifndef HV_CLI_HOST_ZONES_H
#define HV_CLI_HOST_ZONES_H

#include "cli/cli.h"

/* Checks a typed label, which may be NULL. *ret is borrowed, and "" for none. */
enum hv_rc zones_read_label(struct cli *cli, const char *typed, char **ret);
/* `host` NULL: the witness. */
enum hv_rc zones_set(struct cli *cli, const char *host, const char *typed);
/* After a change: warns if the cluster would not outlive the zone; NULL: any zone. */
void zones_warn(struct cli *cli, const char *zone);
void zones_show(const struct out *o, const Hv__StatusResponse *s);
/* Also refuses a cluster without zones: its clusterd would ignore the name. */
enum hv_rc zones_check_name(struct cli *cli, const char *zone);

#endif
