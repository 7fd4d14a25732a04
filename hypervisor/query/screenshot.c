/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm screenshot`. */
#include "hypervisor/guest/screen.h"
#include "hypervisor/query/guest_call.h"
#include "hypervisor/snapshot/merge_apparmor.h"

enum hv_rc query_screenshot(struct query *q, const Hv__NoArguments *request _unused_,
			    Hv__Screenshot *reply)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc;

	if (merge_apparmor_under_way(q->domain, q->head->uuid))
		return query_fail(
		    q, HV_BUSY, SAME_COMMAND " when the merge has ended",
		    "vm %s: a screenshot would make AppArmor stop the merge of its disk",
		    q->head->vm);
	rc = guest_call_begin(q);
	if (rc != HV_OK)
		return rc;
	rc = screen_capture(q->domain, reply, &why);
	guest_call_end(q);
	if (rc == HV_OK)
		return rc;
	return query_fail(q, rc,
			  rc == HV_REFUSED     ? "add a <video> device to its XML"
			  : rc == HV_TOO_LARGE ? "a lower resolution in the guest"
					       : NULL,
			  "vm %s: %s", q->head->vm, why);
}
