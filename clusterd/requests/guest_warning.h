/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guest_warning.h - what a command does inside of guests, where the cluster can neither see nor mend it. */
#ifndef HV_CLUSTERD_REQUESTS_GUEST_WARNING_H
#define HV_CLUSTERD_REQUESTS_GUEST_WARNING_H

#include "clusterd/requests/command.h"

void warn_of_guests(const struct cluster *c, const Hv__Command *cmd, struct command_plan *plan);

#endif
