/* SPDX-License-Identifier: GPL-2.0-or-later */
/* replace_offer.h - what `host replace` says and asks beyond `join`. */
#ifndef HV_CLI_MEMBERS_REPLACE_OFFER_H
#define HV_CLI_MEMBERS_REPLACE_OFFER_H

#include "cli/cli.h"
#include "proto/join.pb-c.h"

/* Says what passes on from the old node, by the answer to a dry run, and offers its fence devices. */
enum hv_rc replace_offer(struct cli *cli, const Hv__JoinResponse *r, bool *ret_keep_devices);

#endif
