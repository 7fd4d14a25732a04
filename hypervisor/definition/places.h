/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * places.h - the places of what a VM keeps: the folders, devices and pools that a host must have to
 * run it. Each belongs to a storage of the cluster (resource/state/storage.h).
 */
#ifndef HV_HYPERVISOR_DEFINITION_PLACES_H
#define HV_HYPERVISOR_DEFINITION_PLACES_H

#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/kept.h"

/* The caller frees. NULL: it is on the network but not on Ceph, or its path is relative. */
char *kept_place(const struct kept *k);
/* Sets info->storage, media_places and unwatched. Called by domain_xml_parse(). */
void places_note(xmlDocPtr doc, struct domain_info *info);

#endif
