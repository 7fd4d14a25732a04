/* SPDX-License-Identifier: GPL-2.0-or-later */
/* site.h - what the `site` commands share. Failures are reported. */
#ifndef HV_CLI_REPLICA_SITE_H
#define HV_CLI_REPLICA_SITE_H

#include "cli/cli.h"
#include "proto/message.h"

/* Replaces what --storage, --quota and --bridge name in `grant`, a message on the heap. */
enum hv_rc site_read_grant(struct cli *cli, Hv__SiteGrant *grant);
/* Replaces a list on the heap by that of --address, if it is given. */
enum hv_rc site_read_addresses(struct cli *cli, char ***list, size_t *count);

#endif
