/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm screenshot`: the first screen, in the format that QEMU chooses. */
#include "hypervisor/query/guest_call.h"
#include "hypervisor/snapshot/merge_apparmor.h"

#include <libvirt/virterror.h>

static enum hv_rc capture(struct query *q, virStreamPtr stream, Hv__Screenshot *reply)
{
	char *type = virDomainScreenshot(q->domain, stream, 0, 0);
	ProtobufCBinaryData *image = &reply->image;

	if (!type && virGetLastErrorCode() == VIR_ERR_OPERATION_INVALID)
		return query_fail(q, HV_REFUSED, "add a <video> device to its XML", "vm %s: %s",
				  q->head->vm, conn_error());
	if (!type)
		return query_fail(q, HV_HYPERVISOR, NULL, "vm %s: %s", q->head->vm, conn_error());
	reply->mime_type = type;
	image->data = hv_xcalloc(1, HV_HV_FRAME_MAX);
	while (image->len < HV_HV_FRAME_MAX) {
		int n = virStreamRecv(stream, (char *)image->data + image->len,
				      HV_HV_FRAME_MAX - image->len);

		if (n == 0 && virStreamFinish(stream) == 0)
			return HV_OK;
		if (n <= 0)
			return query_fail(q, HV_HYPERVISOR, NULL, "vm %s: %s", q->head->vm,
					  conn_error());
		image->len += (size_t)n;
	}
	return query_fail(q, HV_TOO_LARGE, "a lower resolution in the guest",
			  "the screenshot is larger than %u MiB", HV_HV_FRAME_MAX >> 20);
}

enum hv_rc query_screenshot(struct query *q, const Hv__NoArguments *request _unused_,
			    Hv__Screenshot *reply)
{
	virStreamPtr stream;
	enum hv_rc rc;

	if (merge_apparmor_under_way(q->domain, q->head->uuid))
		return query_fail(
		    q, HV_BUSY, "the same command when the merge has ended",
		    "vm %s: a screenshot would make AppArmor stop the merge of its disk",
		    q->head->vm);
	stream = virStreamNew(query_libvirt(q), 0);
	if (!stream)
		return HV_HYPERVISOR;
	rc = guest_call_begin(q);
	if (rc == HV_OK) {
		rc = capture(q, stream, reply);
		guest_call_end(q);
	}
	if (rc != HV_OK && reply->image.data)
		virStreamAbort(stream);
	virStreamFree(stream);
	return rc;
}
