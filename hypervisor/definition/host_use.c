/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/host_use.h"

#include "proto/tags.h"

#include <string.h>

/* A pty, or a socket on which QEMU listens, leads to nothing else on the host. */
static bool uses_host(xmlNodePtr n)
{
	static const char *const always[] = {"hostdev", "filesystem", "shmem", "smartcard",
					     "vsock"};

	for (size_t i = 0; i < ARRAY_SIZE(always); i++)
		if (tree_is_element(n, always[i]))
			return true;
	if (tree_is(n, NULL, "type", "pty") ||
	    (tree_is(n, NULL, "type", "unix") &&
	     (!*tree_get(n, "source", "path") || tree_is(n, "source", "mode", "bind"))))
		return false;
	return tree_child(n, "source") || tree_is(n, "backend", "type", "passthrough");
}

static bool leads_to_same(xmlNodePtr a, xmlNodePtr b)
{
	static const char *const parts[] = {"source",	 "backend", "vlan",
					    "filterref", "port",    "readonly"};

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		if (!tree_child_equal(a, b, parts[i]))
			return false;
	return tree_is(a, NULL, "type", tree_get(b, NULL, "type")) &&
	       tree_is(a, NULL, "name", tree_get(b, NULL, "name"));
}

bool host_use_in_model(xmlDocPtr model, xmlNodePtr device)
{
	TREE_NAMED (n, tree_section(model, "devices"), (const char *)device->name)
		if (leads_to_same(n, device))
			return true;
	return false;
}

const char *host_use_bridge(xmlNodePtr nic)
{
	return tree_is(nic, NULL, "type", "bridge") && !tree_child(nic, "vlan")
		   ? tree_get(nic, "source", "bridge")
		   : "";
}

/* The address or libvirt network of a screen's TCP port. NULL: it has no such port. */
static const char *screen_address(xmlNodePtr screen)
{
	const char *const places[] = {tree_get(screen, "listen", "network"),
				      tree_get(screen, "listen", "address"),
				      tree_get(screen, NULL, "listen")};

	if (!tags_have("vnc,spice,rdp", tree_get(screen, NULL, "type")) ||
	    tags_have("socket,none", tree_get(screen, "listen", "type")) ||
	    *tree_get(screen, NULL, "socket"))
		return NULL;
	for (size_t i = 0; i < ARRAY_SIZE(places); i++)
		if (*places[i])
			return places[i];
	return "127.0.0.1";
}

static bool keeps(xmlNodePtr allowed, xmlNodePtr screen, const char *attribute)
{
	const char *value = tree_get(allowed, NULL, attribute);

	return !*value || tree_is(screen, NULL, attribute, value);
}

static bool is_as_open(xmlDocPtr model, xmlNodePtr screen)
{
	TREE_NAMED (n, tree_section(model, "devices"), "graphics")
		if (screen_address(n) && strcmp(screen_address(n), screen_address(screen)) == 0 &&
		    keeps(n, screen, "passwd") && keeps(n, screen, "passwdValidTo"))
			return true;
	return false;
}

bool host_use_opens_screen(xmlDocPtr model, xmlDocPtr doc)
{
	TREE_NAMED (n, tree_section(doc, "devices"), "graphics")
		if (model && screen_address(n) && !is_as_open(model, n))
			return true;
	return false;
}

static bool has_section(xmlDocPtr doc, xmlNodePtr section)
{
	TREE_EACH (n, xmlDocGetRootElement(doc))
		if (tree_equal(n, section))
			return true;
	return false;
}

char *host_use_added(xmlDocPtr model, xmlDocPtr doc)
{
	static const char *const boot_files[] = {"kernel", "initrd", "dtb"};
	xmlNodePtr os = tree_section(doc, "os");

	TREE_EACH (n, tree_section(doc, "devices"))
		if (!tree_is_element(n, "disk") && !tree_is_element(n, "interface") &&
		    uses_host(n) && !host_use_in_model(model, n))
			return hv_xasprintf("a device of the host (%s)", (const char *)n->name);
	if (host_use_opens_screen(model, doc))
		return hv_xstrdup(FORMER_SCREEN);
	for (size_t i = 0; i < ARRAY_SIZE(boot_files); i++)
		if (tree_child(os, boot_files[i]) &&
		    !tree_child_equal(os, tree_section(model, "os"), boot_files[i]))
			return hv_xasprintf("a file of the host (%s)", boot_files[i]);
	/* An element such as <qemu:commandline> may name anything. */
	TREE_EACH (n, xmlDocGetRootElement(doc))
		if (n->ns && !has_section(model, n))
			return hv_xstrdup("options for QEMU");
	return NULL;
}
