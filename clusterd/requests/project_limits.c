/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/project_limits.h"

#include "hypervisor/definition/limits.h"
#include "proto/message.h"
#include "proto/project_limits.h"
#include "resource/state/level.h"

Hv__ProjectLimits *project_limits_of(const struct cluster *c, const struct project *p)
{
	Hv__ProjectLimits *limits;

	if (!gate_open(c, GATE_PROJECT_LIMITS))
		return NULL;
	limits = MESSAGE_NEW(project_limits);
#define X(key, least, most) limits->key = p ? p->limits.key : 0;
	PROJECT_LIMITS(X)
#undef X
	return limits;
}

bool project_limits_differ(const struct cluster *c, const struct project *p, const char *xml)
{
	_cleanup_message_ Hv__ProjectLimits *limits = p ? project_limits_of(c, p) : NULL;
	_cleanup_doc_ xmlDocPtr doc = limits ? tree_read(xml) : NULL;

	return doc && limits_cap(doc, NULL, limits);
}

char *project_limits_warning(const struct cluster *c, const struct project *p, const char *xml)
{
	if (!p || !project_limits_differ(c, p, xml))
		return NULL;
	return hv_xasprintf("the VM does not have the limits of its project. An owner's next "
			    "change applies them, as does 'hvcluster project enforce %s'",
			    p->name);
}
