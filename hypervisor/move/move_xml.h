/* SPDX-License-Identifier: GPL-2.0-or-later */
/* move_xml.h - puts a device of a definition on the volume that it has moved to. */
#ifndef HV_HYPERVISOR_MOVE_MOVE_XML_H
#define HV_HYPERVISOR_MOVE_MOVE_XML_H

#include "hypervisor/xml/tree.h"
#include "proto/diskmove.pb-c.h"

/* False: the VM does not have the old volume there. */
bool move_xml_switch(xmlDocPtr doc, const Hv__MovedVolume *v);
/*
 * Gives the <disk> of a mirror's target the chain of the running disk, with the layers' new names.
 * False: QEMU has other files open than the list says.
 */
bool move_xml_put_on_layers(xmlNodePtr target, xmlNodePtr live, const Hv__MovedVolume *v);

#endif
