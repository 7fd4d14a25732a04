/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/domain_fixed.h"

#include "hypervisor/xml/domain_doc.h"

#include <stdio.h>
#include <string.h>

static bool is(xmlNodePtr n, const char *attribute, const char *value)
{
	_cleanup_xml_ char *text = n ? doc_attribute(n, attribute) : NULL;

	return text && strcmp(text, value) == 0;
}

/* QEMU unplugs a card with a failover partner for the time of a migration. */
static bool unplugs(xmlNodePtr device)
{
	return is(doc_child(device, "teaming"), "type", "transient");
}

/* ---- kinds of devices */

/* USB devices are attached again at the target. */
static bool hostdev(xmlNodePtr n)
{
	return !is(n, "type", "usb") && !unplugs(n);
}

static bool interface(xmlNodePtr n)
{
	return (is(n, "type", "hostdev") && !unplugs(n)) || is(n, "type", "vdpa");
}

static bool shmem(xmlNodePtr n)
{
	return !is(n, "role", "master");
}

/*
 * A folder of the host prevents migration only while the guest has mounted it, but it is there to
 * be mounted.
 */
static bool filesystem(xmlNodePtr n)
{
	return !is(n, "type", "ram") && !is(n, "type", "template");
}

static bool disk(xmlNodePtr n)
{
	return doc_child(n, "transient") != NULL;
}

static const struct {
	const char *element, *words;
	bool (*stays)(xmlNodePtr device);
} kinds[] = {
    {"hostdev", "a device of the host (<hostdev>)", hostdev},
    {"interface", "a network card of the host (<interface type='hostdev'> or 'vdpa')", interface},
    {"shmem", "memory that it shares with the host (<shmem>)", shmem},
    {"filesystem", "a folder of the host (<filesystem>)", filesystem},
    {"disk", "a disk that is <transient/>", disk},
};

static const char *fixed_device(xmlNodePtr devices)
{
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
		xmlNodePtr n = doc_child(devices, kinds[i].element);

		for (; n; n = doc_next_element(n->next, kinds[i].element))
			if (kinds[i].stays(n))
				return kinds[i].words;
	}
	return NULL;
}

/* ---- the processor */

/* Hosts' clocks run at different speeds, unless the guest's is set. */
static bool needs_this_clock(xmlNodePtr root)
{
	xmlNodePtr n = doc_child(doc_child(root, "cpu"), "feature");
	xmlNodePtr timer = doc_child(doc_child(root, "clock"), "timer");
	bool invariant = false;

	for (; n; n = doc_next_element(n->next, "feature"))
		invariant |= is(n, "name", "invtsc") && !is(n, "policy", "disable") &&
			     !is(n, "policy", "forbid");
	for (; invariant && timer; timer = doc_next_element(timer->next, "timer"))
		if (is(timer, "name", "tsc") && xmlHasProp(timer, (const xmlChar *)"frequency"))
			return false;
	return invariant;
}

void domain_fixed_note(xmlNodePtr root, struct domain_info *info)
{
	const char *words = fixed_device(doc_child(root, "devices"));

	if (!words && doc_child(root, "launchSecurity"))
		words = "encrypted memory (<launchSecurity>)";
	if (!words && needs_this_clock(root))
		words = "the CPU feature invtsc without a <timer name='tsc' frequency=...>";
	snprintf(info->fixed, sizeof(info->fixed), "%s", words ? words : "");
}
