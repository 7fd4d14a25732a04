/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/domain_fixed.h"

#include "hypervisor/xml/tree.h"

#include <stdio.h>
#include <string.h>

/* QEMU unplugs a card with a failover partner for the time of a migration. */
static bool unplugs(xmlNodePtr device)
{
	return tree_is(device, "teaming", "type", "transient");
}

/* ---- kinds of devices */

/* USB devices are attached again at the target. */
static bool hostdev(xmlNodePtr n)
{
	return !tree_is(n, NULL, "type", "usb") && !unplugs(n);
}

static bool interface(xmlNodePtr n)
{
	return (tree_is(n, NULL, "type", "hostdev") && !unplugs(n)) ||
	       tree_is(n, NULL, "type", "vdpa");
}

static bool shmem(xmlNodePtr n)
{
	return !tree_is(n, NULL, "role", "master");
}

/*
 * A folder of the host prevents migration only while the guest has mounted it, but it is there to
 * be mounted.
 */
static bool filesystem(xmlNodePtr n)
{
	return !tree_is(n, NULL, "type", "ram") && !tree_is(n, NULL, "type", "template");
}

static bool disk(xmlNodePtr n)
{
	return tree_child(n, "transient") != NULL;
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
		xmlNodePtr n = tree_child(devices, kinds[i].element);

		for (; n; n = tree_next(n->next, kinds[i].element))
			if (kinds[i].stays(n))
				return kinds[i].words;
	}
	return NULL;
}

/* ---- the processor */

/* Hosts' clocks run at different speeds, unless the guest's is set. */
static bool needs_this_clock(xmlNodePtr root)
{
	xmlNodePtr n = tree_child(tree_child(root, "cpu"), "feature");
	xmlNodePtr timer = tree_child(tree_child(root, "clock"), "timer");
	bool invariant = false;

	for (; n; n = tree_next(n->next, "feature"))
		invariant |= tree_is(n, NULL, "name", "invtsc") &&
			     !tree_is(n, NULL, "policy", "disable") &&
			     !tree_is(n, NULL, "policy", "forbid");
	for (; invariant && timer; timer = tree_next(timer->next, "timer"))
		if (tree_is(timer, NULL, "name", "tsc") &&
		    xmlHasProp(timer, (const xmlChar *)"frequency"))
			return false;
	return invariant;
}

void domain_fixed_note(xmlNodePtr root, struct domain_info *info)
{
	const char *words = fixed_device(tree_child(root, "devices"));

	if (!words && tree_child(root, "launchSecurity"))
		words = "encrypted memory (<launchSecurity>)";
	if (!words && needs_this_clock(root))
		words = "the CPU feature invtsc without a <timer name='tsc' frequency=...>";
	snprintf(info->fixed, sizeof(info->fixed), "%s", words ? words : "");
}
