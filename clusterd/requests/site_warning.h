/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * site_warning.h - the warnings of 'hvcluster shutdown' and 'startup'. None is a refusal, because
 * a UPS does not wait. NULL: there is nothing to say. The caller frees.
 */
#ifndef HV_CLUSTERD_REQUESTS_SITE_WARNING_H
#define HV_CLUSTERD_REQUESTS_SITE_WARNING_H

#include "resource/state/cluster.h"

char *site_warning_update(const struct cluster *c);
char *site_warning_locks(const struct cluster *c);
char *site_warning_unfit(const struct cluster *c);
char *site_warning_startup(const struct cluster *c);

#endif
