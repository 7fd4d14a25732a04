/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds a domain for `vm adopt`, and for the dry run of `vm add`. */
#include "hypervisor/compat/named_devices.h"
#include "hypervisor/definition/filtered_nic.h"
#include "hypervisor/migration/channels.h"
#include "hypervisor/query/query.h"
#include "hypervisor/xml/live_xml.h"

#include <libvirt/virterror.h>

static virDomainPtr look_up(virConnectPtr v, const Hv__DomainQuery *request)
{
	return *request->uuid ? virDomainLookupByUUIDString(v, request->uuid)
			      : virDomainLookupByName(v, request->name);
}

enum hv_rc query_find_domain(struct query *q, const Hv__DomainQuery *request,
			     Hv__DomainFound *reply)
{
	virConnectPtr v = query_libvirt(q);
	_cleanup_domain_ virDomainPtr domain = v ? look_up(v, request) : NULL;
	_cleanup_free_ char *xml = NULL;
	int state;

	if (!v)
		return HV_HYPERVISOR_DOWN;
	if (!domain && virGetLastErrorCode() == VIR_ERR_NO_DOMAIN)
		return HV_OK;
	/* The inactive XML is the next start's: it lacks the kernel of a running virt-install. */
	xml = domain ? live_xml(domain, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE) : NULL;
	if (!xml)
		return query_fail(q, HV_HYPERVISOR, NULL, "%s", conn_error());
	named_devices_strip(&xml);
	nic_drop_filter_taps(&xml);
	reply->xml = channels_target_xml(xml, "");
	if (!reply->xml)
		reply->xml = steal_ptr(xml);
	reply->running = virDomainIsActive(domain) == 1;
	reply->paused =
	    virDomainGetState(domain, &state, NULL, 0) == 0 && state == VIR_DOMAIN_PAUSED;
	reply->managed_save = virDomainHasManagedSaveImage(domain, 0) != 0;
	reply->snapshots = virDomainSnapshotNum(domain, 0) != 0;
	return HV_OK;
}
