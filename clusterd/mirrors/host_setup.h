/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_setup.h - what hypervisord says of its host's configuration: kept, and compared with what
 * the cluster knows.
 */
#ifndef HV_CLUSTERD_MIRRORS_HOST_SETUP_H
#define HV_CLUSTERD_MIRRORS_HOST_SETUP_H

#include "resource/brain.h"

/* Every sentence on one line and short enough for an event. hv__host_setup__free_unpacked() frees.
 */
Hv__HostSetup *host_setup_copy(const Hv__HostSetup *from);
/* Does the state have the same? `said` NULL: nothing was reported, so there is no difference. */
bool host_setup_same(const struct cluster *c, const Hv__HostSetup *said,
		     const struct host_setup *known);
/* Does `said` name a VM as uncopied that the state does not? */
bool host_setup_more_uncopied(const Hv__HostSetup *said, const struct host_setup *known);

#endif
