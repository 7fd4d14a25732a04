/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_devices.h - may a VM have the devices that this host has at the addresses in its definition?
 *
 * libvirt takes whatever is at an address, even the host's own network adapter. So a device must be of
 * the model that the VM has run with, and neither the host nor another guest may use it or a member of
 * its IOMMU group. A model is learned from the start that gives the device, or from a guest that has it;
 * until then DeviceTerms decides. A missing device is left to other needs, because a hook of libvirt
 * may make it.
 *
 * Terms may be NULL: then any model will do. Obstacles are malloc'ed, or NULL. Blocks.
 */
#ifndef HV_HYPERVISOR_COMPAT_HOST_DEVICES_H
#define HV_HYPERVISOR_COMPAT_HOST_DEVICES_H

#include "hypervisor/compat/device_users.h"
#include "hypervisor/compat/needs.h"

/*
 * Adds one NEED_PASSED for all such devices; false: there are none. Its value has their models
 * (proto/device_models.h), with an empty one where it is unknown. Its use is "UNKNOWN UUID".
 */
bool host_devices_need(xmlDocPtr doc, const Hv__DeviceTerms *terms, struct need_list *list);
/* Also sets n->models. */
char *host_devices_lack(struct device_users *users, struct need *n);
/*
 * For the moment before each start: a verdict may be old, and unfit hosts are tried, too. Without an
 * obstacle, *ret_models is replaced by the models that the VM gets, if any. `ret_models` may be NULL.
 */
char *host_devices_forbid_start(virConnectPtr v, const char *xml, const Hv__DeviceTerms *terms,
				char **ret_models);
/* Terms that ask another host for the models that this one has; NULL: the VM has no such device. */
Hv__DeviceTerms *host_devices_as_here(const char *xml);

#endif
