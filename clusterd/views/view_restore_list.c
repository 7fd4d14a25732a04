/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A restore of many VMs: its items, and the words of its operation. */
#include "clusterd/views/view_items.h"

enum hv_rc view_restore_list(const struct view *v, const Hv__RestoreListRequest *req,
			     Hv__ControlResponse *r)
{
	return view_fail(r, HV_REFUSED, NULL, "this is not available yet");
}
