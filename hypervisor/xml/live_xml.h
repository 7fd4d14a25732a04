/* SPDX-License-Identifier: GPL-2.0-or-later */
/* live_xml.h - the only way to a domain's XML from libvirt. It names files, as the VM's definition does. */
#ifndef HV_HYPERVISOR_XML_LIVE_XML_H
#define HV_HYPERVISOR_XML_LIVE_XML_H

#include "storage/guest_path.h"

#include <libvirt/libvirt.h>

/* Malloc'ed. NULL: see libvirt's error. */
static inline char *live_xml(virDomainPtr d, unsigned flags)
{
	return guest_xml_to_files(virDomainGetXMLDesc(d, flags));
}

/* The same from a file of saved memory. */
static inline char *live_xml_saved(virConnectPtr v, const char *path, unsigned flags)
{
	return guest_xml_to_files(virDomainSaveImageGetXMLDesc(v, path, flags));
}

#endif
