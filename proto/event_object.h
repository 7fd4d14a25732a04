/* SPDX-License-Identifier: GPL-2.0-or-later */
/* event_object.h - an event's object as people read it. Programs match the stored "node host2". */
#ifndef HV_PROTO_EVENT_OBJECT_H
#define HV_PROTO_EVENT_OBJECT_H

#include "base/base.h"

#include <string.h>

/* "host host2". The caller frees. */
static inline char *event_object_shown(const char *object)
{
	const size_t len = strlen("node ");

	if (strncmp(object, "node ", len) == 0 && !strchr(object + len, ' '))
		return hv_xasprintf("host %s", object + len);
	return hv_xstrdup(object);
}

#endif
