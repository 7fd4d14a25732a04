/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * given_addresses.h - the note in <metadata> with the addresses that `--ip` has given to cloud-init:
 *
 *   <address mac='52:0a:1b:2c:3d:4e' ip='192.0.2.10' gateway='192.0.2.1'/>
 *
 * The note finds a VM without a guest agent by its address. An entry counts while the VM has an
 * interface with that MAC address, so a copy does not inherit it. Where the log gives the address that cloud-init
 * sets, the entry has auto='yes' in place of it.
 */
#ifndef HV_HYPERVISOR_DEFINITION_GIVEN_ADDRESSES_H
#define HV_HYPERVISOR_DEFINITION_GIVEN_ADDRESSES_H

#include "hypervisor/xml/xpath.h"

/* A NULL document has none. */
struct xpath_values given_addresses_of(xmlDocPtr doc);
/* The attribute "ip" or "gateway" of the entries for this MAC address, which must be well-formed. */
struct xpath_values given_addresses_of_nic(xmlDocPtr doc, const char *mac, const char *attribute);
bool given_addresses_exist(xmlDocPtr doc);
bool given_address_is_auto(xmlDocPtr doc, const char *mac);
/* `gateway` may be empty, and `ip` SEED_AUTO. */
void given_addresses_add(xmlDocPtr doc, const char *mac, const char *ip, const char *gateway);
void given_addresses_forget(xmlDocPtr doc);

#endif
