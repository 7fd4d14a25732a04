/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Views of other sites and of replicated VMs. */
#include "clusterd/requests/views.h"

enum hv_rc view_site_list(const struct view *v, const Hv__SiteListRequest *req, Hv__ControlResponse *r)
{
	return HV_REFUSED;
}

enum hv_rc view_replica_list(const struct view *v, const Hv__ReplicaListRequest *req, Hv__ControlResponse *r)
{
	return HV_REFUSED;
}

