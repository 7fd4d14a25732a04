/* SPDX-License-Identifier: GPL-2.0-or-later */
/* overlay_line.h - reads what overlay_scan() prints (hypervisor/programs/overlay_scan.h). */
#ifndef HV_HYPERVISOR_STORAGE_OVERLAY_LINE_H
#define HV_HYPERVISOR_STORAGE_OVERLAY_LINE_H

#include "base/base.h"
#include "proto/log.pb-c.h"

#include <string.h>

/* Changes the line, which has no newline. NULL: it is malformed. */
static inline Hv__Overlay *overlay_of_line(char *line)
{
	char *path = strchr(line, '\t'), *base = path ? strchr(path + 1, '\t') : NULL, *at = line;
	Hv__Overlay *o;

	if (!base)
		return NULL;
	*path++ = '\0';
	*base++ = '\0';
	o = hv_xcalloc(1, sizeof(*o));
	hv__overlay__init(o);
	o->written_us = strtoull(at, &at, 10);
	o->created_us = strtoull(at, &at, 10);
	o->base_written_us = strtoull(at, &at, 10);
	o->has_data = strtoul(at, &at, 10);
	o->base_is_device = strtoul(at, &at, 10);
	o->path = hv_xstrdup(path);
	o->lies_on = hv_xstrdup(base);
	return o;
}

#endif
