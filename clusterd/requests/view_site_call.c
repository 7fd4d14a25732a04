/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers another site. */
#include "clusterd/requests/views.h"

enum hv_rc view_site_call(const struct view *v, const Hv__SiteCallRequest *req, Hv__ControlResponse *r)
{
	return HV_REFUSED;
}
