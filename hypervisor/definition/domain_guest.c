/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/domain_guest.h"

#include <string.h>

/* ---- devices */

xmlNodePtr domain_agent_channel(xmlNodePtr devices)
{
	/* libvirt talks to the agent only if the other end is its own socket */
	TREE_NAMED (n, devices, "channel")
		if (tree_is(n, NULL, "type", "unix") && tree_is(n, "target", "type", "virtio") &&
		    tree_is(n, "target", "name", DOMAIN_AGENT_CHANNEL))
			return n;
	return NULL;
}

/* Every model counts, also "hyperv", to which Linux guests report nothing. */
static bool has_panic(xmlNodePtr devices)
{
	return tree_child(devices, "panic") != NULL;
}

/* libvirt's default action is "reset". QEMU has one action for all watchdogs, the first one's. */
static enum domain_watchdog watchdog(xmlNodePtr devices)
{
	xmlNodePtr n = tree_child(devices, "watchdog");

	if (!n)
		return DOMAIN_WATCHDOG_NONE;
	return tree_is(n, NULL, "action", "none") || tree_is(n, NULL, "action", "pause")
		   ? DOMAIN_WATCHDOG_TELLS
		   : DOMAIN_WATCHDOG_ACTS;
}

static bool has_pinned_memory(xmlNodePtr root, xmlNodePtr devices)
{
	for (xmlNodePtr n = devices ? devices->children : NULL; n; n = n->next)
		if ((tree_is_element(n, "hostdev") &&
		     (tree_is(n, NULL, "type", "pci") || tree_is(n, NULL, "type", "mdev"))) ||
		    (tree_is_element(n, "interface") && tree_is(n, NULL, "type", "hostdev")))
			return true;
	return tree_child(tree_child(root, "memoryBacking"), "locked") != NULL;
}

void domain_guest_note(xmlNodePtr root, struct domain_info *info)
{
	xmlNodePtr devices = tree_child(root, "devices");
	xmlNodePtr balloon = tree_child(devices, "memballoon");

	info->agent = domain_agent_channel(devices) != NULL;
	info->panic = has_panic(devices);
	info->watchdog = watchdog(devices);
	info->autodeflate =
	    !tree_is(balloon, NULL, "model", "none") && tree_is(balloon, NULL, "autodeflate", "on");
	info->pinned_memory = has_pinned_memory(root, devices);
}

const char *domain_guest_missing(const struct domain_info *info, enum domain_guest_need need)
{
	switch (need) {
	case DOMAIN_NEEDS_AGENT:
		if (info->agent)
			return NULL;
		return "its XML has no channel for the guest's agent: add <channel type='unix'>"
		       "<target type='virtio' name='" DOMAIN_AGENT_CHANNEL "'/></channel> to "
		       "<devices>, and run qemu-guest-agent in the guest";
	case DOMAIN_NEEDS_PANIC:
		if (info->panic)
			return NULL;
		return "its XML has no panic device: add <panic model='isa'/> to <devices>, and "
		       "<on_crash>preserve</on_crash> to <domain>";
	case DOMAIN_NEEDS_BALLOON:
		if (info->huge_pages || info->pinned_memory)
			return "a balloon frees nothing in a VM with huge pages, locked memory or "
			       "a PCI device of the host";
		if (info->autodeflate)
			return NULL;
		return "its XML has no balloon that deflates by itself: put <memballoon "
		       "model='virtio' autodeflate='on'/> into <devices>";
	case DOMAIN_NEEDS_WATCHDOG:
		if (info->watchdog == DOMAIN_WATCHDOG_TELLS)
			return NULL;
		if (info->watchdog == DOMAIN_WATCHDOG_ACTS)
			return "the watchdog in its XML acts by itself: write action='none' (or "
			       "'pause') in <watchdog>, so that the cluster is left to act";
		return "its XML has no watchdog: add <watchdog model='i6300esb' action='none'/> to "
		       "<devices>, and feed it in the guest";
	}
	hv_assert(false); /* a need that is not known */
	return NULL;
}

/* ---- the serial port */

static char *kept_in(xmlNodePtr port)
{
	const char *path = tree_get(port, "log", "file");

	if (!*path && tree_is(port, NULL, "type", "file"))
		path = tree_get(port, "source", "path");
	return *path ? hv_xstrdup(path) : NULL;
}

char *domain_guest_serial(const void *xml, size_t len)
{
	static const char *const ports[] = {"serial", "console"};
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr doc = domain_doc_read(xml, len, &v);
	xmlNodePtr devices = doc ? tree_child(xmlDocGetRootElement(doc), "devices") : NULL;
	char *path = NULL;

	for (size_t i = 0; i < ARRAY_SIZE(ports); i++) {
		xmlNodePtr n = tree_child(devices, ports[i]);

		for (; n && !path; n = tree_next(n->next, ports[i]))
			path = kept_in(n);
	}
	free(v.why);
	return path;
}
