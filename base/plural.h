/* SPDX-License-Identifier: GPL-2.0-or-later */
/* plural.h - "1 VM", "2 VMs". Pure. */
#ifndef HV_BASE_PLURAL_H
#define HV_BASE_PLURAL_H

#include <stdint.h>

static inline const char *plural(uint64_t count)
{
	return count == 1 ? "" : "s";
}

#endif
