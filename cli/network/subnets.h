/* SPDX-License-Identifier: GPL-2.0-or-later */
/* subnets.h - a network's subnets in the commands `network`. */
#ifndef HV_CLI_NETWORK_SUBNETS_H
#define HV_CLI_NETWORK_SUBNETS_H

#include "cli/cli.h"

/* NULL: no option is about them. The caller frees. */
Hv__Subnets *subnets_of_options(const struct options *o);
/* For `network show`. */
void subnets_show(const struct out *o, const Hv__NetworkItem *net);

#endif
