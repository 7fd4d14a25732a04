/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands `nic` in the domain XML. */
#include "hypervisor/change/plan.h"

#include "hypervisor/definition/hardware.h"
#include "proto/network_name.h"

#include <ctype.h>
#include <string.h>

#define NO_MAC                                                                                     \
	"an interface without a MAC address in the definition cannot be changed while the VM "     \
	"runs: stop the VM first"

/* By its MAC address, or by its number in `nic list`. */
static xmlNodePtr named_nic(struct plan *p)
{
	xmlNodePtr by_mac = device_find(p->doc, p->change->device);
	int64_t number = 0;

	hv_parse_number(p->change->device, 1, INT32_MAX, &number);
	TREE_EACH (n, tree_section(p->doc, "devices")) {
		if (tree_is_element(n, "interface") && (n == by_mac || --number == 0))
			return n;
	}
	plan_refuse(p, HV_NOT_FOUND, "VM %s has no interface " SUBJECT_CUT(64), p->vm,
		    p->change->device);
	return NULL;
}

bool mac_is_unicast(const char *mac)
{
	for (size_t i = 0; i < 17; i++)
		if (i % 3 == 2 ? mac[i] != ':' : !isxdigit((unsigned char)mac[i]))
			return false;
	return !mac[17] && strtoul(mac, NULL, 16) % 2 == 0;
}

void plan_give_mac(xmlNodePtr nic)
{
	uint32_t bits = plan_random24();
	_cleanup_free_ char *mac =
	    hv_xasprintf("52:54:00:%02x:%02x:%02x", bits >> 16, bits >> 8 & 0xff, bits & 0xff);

	tree_set(nic, "mac", "address", mac);
}

static bool connect_to(struct plan *p, xmlNodePtr nic, const char *source)
{
	const char *type = network_is_bridge(source) ? "bridge" : "network";
	const char *name = network_bare_name(source);

	if (!hv_name_valid(name))
		return plan_refuse(p, HV_BAD_INPUT, SUBJECT_CUT(64) " is not the name of a %s",
				   name, type);
	tree_drop(tree_child(nic, "source"));
	tree_set(nic, NULL, "type", type);
	tree_set(nic, "source", type, name);
	return true;
}

static bool set_bandwidth(struct plan *p, xmlNodePtr nic, const char *direction)
{
	_cleanup_free_ char *kib = NULL;
	uint64_t bytes = 0;

	if (!change_setting(p->change, direction))
		return true;
	if (!plan_rate(p, direction, &bytes))
		return false;
	kib = hv_xasprintf("%llu", (unsigned long long)(bytes + 1023) / 1024);
	tree_set_tuning(nic, "bandwidth", direction, 0);
	if (bytes)
		tree_set(tree_ensure(nic, "bandwidth"), direction, "average", kib);
	return true;
}

static bool set_link(struct plan *p, xmlNodePtr nic)
{
	const char *state = NULL;

	if (!plan_word(p, "link", "up down", &state))
		return false;
	if (state)
		tree_set(nic, "link", "state", state);
	return set_bandwidth(p, nic, "inbound") && set_bandwidth(p, nic, "outbound");
}

/* A guest with an interface of virtio has that driver, whatever its system. */
static const char *usual_model(xmlDocPtr doc)
{
	TREE_NAMED (n, tree_section(doc, "devices"), "interface") {
		if (tree_is(n, "model", "type", "virtio"))
			return "virtio";
	}
	return guest_os_find(hardware_of(doc).os)->nic_model;
}

bool plan_nic_add(struct plan *p)
{
	xmlNodePtr nic = plan_add_device(p, "interface");
	const char *mac = change_setting(p->change, "mac"), *model = usual_model(p->doc);

	if (mac && !mac_is_unicast(mac))
		return plan_refuse(p, HV_BAD_INPUT, MAC_FAULT, mac);
	if (!plan_word(p, "model", GUEST_NIC_MODELS, &model))
		return false;
	if (mac)
		tree_set(nic, "mac", "address", mac);
	else
		plan_give_mac(nic);
	tree_set(nic, "model", "type", model);
	plan_note(p, "%s is on %s", device_key(nic), p->change->source);
	return connect_to(p, nic, p->change->source) && set_link(p, nic);
}

bool plan_nic_remove(struct plan *p)
{
	xmlNodePtr nic = named_nic(p);

	if (!nic)
		return false;
	tree_drop(nic);
	return true;
}

static bool change_model(struct plan *p, xmlNodePtr nic)
{
	const char *model = NULL;

	if (!plan_word(p, "model", GUEST_NIC_MODELS, &model))
		return false;
	if (!model || tree_is(nic, "model", "type", model))
		return true;
	if (p->running)
		return plan_refuse(p, HV_REFUSED,
				   "the model cannot change while the VM runs: stop the VM first");
	tree_set(nic, "model", "type", model);
	tree_drop_all(nic, "driver"); /* its settings are virtio's */
	return true;
}

bool plan_nic_set(struct plan *p)
{
	xmlNodePtr nic = named_nic(p);
	const char *bridge = change_setting(p->change, "bridge");

	return nic && (!bridge || connect_to(p, nic, bridge)) && set_link(p, nic) &&
	       change_model(p, nic);
}

/* _private marks the interfaces that are paired with an old one. */
static bool lacks_mac(xmlNodePtr n)
{
	return tree_is_element(n, "interface") && !*device_key(n) && !n->_private;
}

static bool pair_unchanged(const struct plan *p, xmlNodePtr old)
{
	TREE_EACH (n, tree_section(p->doc, "devices")) {
		if (lacks_mac(n) && tree_equal(n, old)) {
			n->_private = old;
			return true;
		}
	}
	return false;
}

bool plan_nic_addresses(struct plan *p, xmlDocPtr old)
{
	TREE_EACH (n, tree_section(old, "devices")) {
		if (p->running && lacks_mac(n) && !pair_unchanged(p, n))
			return plan_refuse(p, HV_REFUSED, NO_MAC);
	}
	TREE_EACH (n, tree_section(p->doc, "devices")) {
		if (lacks_mac(n))
			plan_give_mac(n);
	}
	return true;
}
