/* SPDX-License-Identifier: GPL-2.0-or-later */
/* project_limits.h - a project's limits, as hypervisor/definition/limits.h takes them. `p` may be NULL. */
#ifndef HV_CLUSTERD_REQUESTS_PROJECT_LIMITS_H
#define HV_CLUSTERD_REQUESTS_PROJECT_LIMITS_H

#include "resource/state/cluster.h"

/* NULL: the cluster's level has no limits. The caller frees. */
Hv__ProjectLimits *project_limits_of(const struct cluster *c, const struct project *p);
/* Would `project enforce` change this definition? */
bool project_limits_differ(const struct cluster *c, const struct project *p, const char *xml);
/* For a definition that an administrator gives. Malloc'ed; NULL: it has the limits. */
char *project_limits_warning(const struct cluster *c, const struct project *p, const char *xml);

#endif
