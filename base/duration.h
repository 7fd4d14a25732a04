/* SPDX-License-Identifier: GPL-2.0-or-later */
/* duration.h - reads a length of time as users type it: "30s", "5m", "5min", "2h", "7d". */
#ifndef HV_BASE_DURATION_H
#define HV_BASE_DURATION_H

#include "base/base.h"

#define DAY_S 86400
#define DAY_MS (DAY_S * UINT64_C(1000))

/* A number without a unit counts in `plain_s` seconds, and is refused if that is 0. */
bool duration_parse(const char *text, uint32_t plain_s, uint64_t *ret_s);

#endif
