/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/firewall/admit.h"

#include "base/clock.h"
#include "hypervisor/definition/filtered_nic.h"
#include "hypervisor/firewall/firewall.h"
#include "hypervisor/firewall/taps.h"
#include "hypervisor/xml/libvirt_doc.h"
#include "hypervisor/xml/xpath.h"
#include "proto/message.h"

#include <poll.h>

#define EXPECTED_US (120 * HV_US_PER_S) /* a later tap is closed until the survey finds it */
#define LAG_MS 3000			/* the source may hear of a new group first */
#define LOOK_MS 20

#define EACH_NIC(nic, top)                                                                         \
	for (xmlNodePtr nic = first_nic(top); nic;                                                 \
	     nic = nic == (top) ? NULL : tree_next(nic->next, "interface"))

static xmlNodePtr first_nic(xmlNodePtr top)
{
	return tree_is_element(top, "interface")
		   ? top
		   : tree_child(tree_child(top, "devices"), "interface");
}

static void name_taps(xmlNodePtr top, const char *uuid)
{
	EACH_NIC(nic, top)
	{
		tap_name(nic, uuid);
	}
}

static char *load(virConnectPtr v, xmlNodePtr top, const char *uuid)
{
	_cleanup_message_ Hv__FilterRecord *coming = MESSAGE_NEW(filter_record);
	char *why = NULL;

	EACH_NIC(nic, top)
	{
		Hv__FilterTap *tap = tap_of(v, nic, uuid, &why);

		if (!tap)
			return why;
		if (nic_is_filter_tap(tap->name))
			tap->expected_until_us = mono_us() + EXPECTED_US;
		else
			tap->index = tap_index(tap->name);
		MESSAGE_APPEND(coming, taps, tap);
	}
	firewall_put_taps(coming->taps, coming->n_taps);
	return coming->n_taps ? firewall_await() : NULL;
}

static bool load_for(struct job *j, virConnectPtr v, xmlNodePtr top)
{
	const char *before = atomic_exchange(&j->doing, "loading the firewall's rules");
	_cleanup_free_ char *why = load(v, top, j->uuid);

	atomic_store(&j->doing, before);
	if (why)
		job_finish(j, HV_HYPERVISOR, "%s", why);
	return !why;
}

bool admit_nics(struct job *j, virConnectPtr v, xmlNodePtr top)
{
	if (firewall_filters(j->uuid)) {
		name_taps(top, j->uuid);
		return load_for(j, v, top);
	}
	EACH_NIC(nic, top)
	{
		nic_drop_filter_tap(nic);
	}
	return true;
}

/* Returns the document with the names, or NULL for an unfiltered VM. */
static xmlDocPtr name_in_text(const char *uuid, char **xml)
{
	xmlDocPtr doc = firewall_filters(uuid) ? libvirt_doc_read(*xml) : NULL;

	if (doc) {
		name_taps(xmlDocGetRootElement(doc), uuid);
		free(*xml);
		*xml = tree_text(xmlDocGetRootElement(doc));
	}
	return doc;
}

bool admit_xml(struct job *j, virConnectPtr v, char **xml)
{
	_cleanup_doc_ xmlDocPtr doc = name_in_text(j->uuid, xml);

	if (!doc)
		nic_drop_filter_taps(xml);
	return !doc || load_for(j, v, xmlDocGetRootElement(doc));
}

bool admit_new_source(struct job *j, virConnectPtr v, xmlNodePtr nic)
{
	return !firewall_filters(j->uuid) || load_for(j, v, nic);
}

bool admit_name_for_target(const char *uuid, char **xml)
{
	_cleanup_doc_ xmlDocPtr doc = name_in_text(uuid, xml);

	return doc || nic_drop_filter_taps(xml);
}

char *admit_arrival(virConnectPtr v, const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = libvirt_doc_read(xml);
	_cleanup_free_ char *uuid = xpath_first(doc, "/domain/uuid");

	if (!uuid)
		return hv_xstrdup("the guest's XML cannot be read");
	for (int waited_ms = 0; !firewall_filters(uuid); waited_ms += LOOK_MS) {
		if (waited_ms >= LAG_MS)
			return hv_xstrdup("the VM's firewall groups or guards have just changed");
		poll(NULL, 0, LOOK_MS);
	}
	name_taps(xmlDocGetRootElement(doc), uuid);
	return load(v, xmlDocGetRootElement(doc), uuid);
}
