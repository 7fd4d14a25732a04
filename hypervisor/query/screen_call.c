/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/query/screen_call.h"

#include "hypervisor/xml/live_xml.h"
#include "hypervisor/xml/tree.h"

static enum hv_rc refuse_for_now(struct query *q)
{
	return query_fail(q, HV_TRY_AGAIN, SAME_COMMAND " when that has ended",
			  "vm %s is changing hosts, stopping, or saving its memory", q->head->vm);
}

/* A backup is the one long job that lets other calls through. The target of a migration gives an error. */
static bool has_blocking_job(virDomainPtr d)
{
	virTypedParameterPtr stats = NULL;
	int type, count = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;

	if (virDomainGetJobStats(d, &type, &stats, &count, 0) != 0)
		return true;
	virTypedParamsGetInt(stats, count, VIR_DOMAIN_JOB_OPERATION, &operation);
	virTypedParamsFree(stats, count);
	return type != VIR_DOMAIN_JOB_NONE && operation != VIR_DOMAIN_JOB_OPERATION_BACKUP;
}

static enum hv_rc find_vnc(struct query *q, xmlNodePtr devices, unsigned *ret)
{
	unsigned index = 0;

	TREE_NAMED (graphics, devices, "graphics") {
		if (tree_is(graphics, NULL, "type", "vnc")) {
			*ret = index;
			return HV_OK;
		}
		index++;
	}
	return query_fail(
	    q, HV_REFUSED,
	    "add <graphics type='vnc'><listen type='none'/></graphics> with " QUOTED_CMD(
		"hvcluster vm edit") ", then stop and start the VM",
	    "vm %s has a screen, but no VNC server for it", q->head->vm);
}

enum hv_rc screen_call_failed(struct query *q)
{
	_cleanup_free_ char *why = hv_xstrdup(conn_error());

	if (virDomainIsActive(q->domain) != 1 || has_blocking_job(q->domain))
		return refuse_for_now(q);
	return query_fail(q, HV_HYPERVISOR, NULL, "vm %s: %s", q->head->vm, why);
}

enum hv_rc screen_call_check(struct query *q, unsigned *ret_vnc)
{
	_cleanup_free_ char *xml = live_xml(q->domain, 0);
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	xmlNodePtr devices = doc ? tree_section(doc, "devices") : NULL;
	xmlNodePtr video = tree_child(devices, "video");
	enum hv_rc rc;

	if (!doc)
		return screen_call_failed(q);
	if (!video || tree_is(video, "model", "type", "none"))
		return query_fail(
		    q, HV_REFUSED,
		    QUOTED_CMD("hvcluster vm console") " for its serial console" OR_ELSE
						       "add <video> and <graphics type='vnc'> "
						       "with " QUOTED_CMD("hvcluster vm edit"),
		    "vm %s has no screen", q->head->vm);
	rc = ret_vnc ? find_vnc(q, devices, ret_vnc) : HV_OK;
	return rc == HV_OK && has_blocking_job(q->domain) ? refuse_for_now(q) : rc;
}
