/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks a definition from elsewhere, whose guest must not get at the host. */
#include "hypervisor/vm_files/vm_files.h"

#include <string.h>

#define PORT_CHILDREN "target address alias"
#define PORT_TYPES "pty null vc spicevmc qemu-vdagent"

/* The children and types that an element may have. NULL: any. */
static const struct {
	const char *parent, *element, *children, *types;
} rules[] = {
    {"", "domain",
     "name uuid genid title description metadata memory currentMemory maxMemory vcpu vcpus cpu "
     "cputune numatune memtune blkiotune memoryBacking iothreads os sysinfo features clock pm "
     "on_poweroff on_reboot on_crash devices",
     NULL},
    {"domain", "os", "type boot bootmenu bios smbios firmware loader nvram", NULL},
    {"domain", "sysinfo", NULL, "smbios"},
    {"domain", "cputune", "shares period quota global_period global_quota vcpupin emulatorpin",
     NULL},
    {"domain", "blkiotune", "weight", NULL},
    {"domain", "devices",
     "disk controller interface serial console channel input graphics video sound audio "
     "watchdog memballoon rng panic redirdev hub tpm",
     NULL},
    {"devices", "disk",
     "driver source target readonly transient boot serial wwn iotune blockio address alias",
     "file"},
    {"devices", "interface",
     "mac source model driver link mtu vlan virtualport bandwidth boot rom address alias",
     "bridge network"},
    {"devices", "serial", PORT_CHILDREN, PORT_TYPES},
    {"devices", "console", PORT_CHILDREN, PORT_TYPES},
    {"devices", "channel", PORT_CHILDREN, PORT_TYPES " unix"},
    {"devices", "redirdev", PORT_CHILDREN, "spicevmc"},
    {"devices", "input", "address alias", "tablet mouse keyboard"},
    {"devices", "graphics", "listen image", "vnc spice"},
    {"graphics", "listen", "", "none socket address"},
    {"devices", "video", "model address alias", NULL},
    {"devices", "audio", "", "none spice"},
    {"tpm", "backend", "active_pcr_banks", "emulator"},
};

static bool in_list(const char *list, const char *word)
{
	_cleanup_free_ char *all = hv_xasprintf(" %s ", list), *one = hv_xasprintf(" %s ", word);

	return *word && !strchr(word, ' ') && strstr(all, one);
}

static const char *name_of(xmlNodePtr n)
{
	return n->type == XML_ELEMENT_NODE ? (const char *)n->name : "";
}

static _noreturn_ void refuse(void *advice, xmlNodePtr n)
{
	fail(HV_REFUSED, "<%.40s> in <%.40s> may give the guest access to the host: %s", name_of(n),
	     name_of(n->parent), (const char *)advice);
}

static bool is_firmware(const char *path)
{
	return !*path ||
	       (strncmp(path, "/usr/share/", strlen("/usr/share/")) == 0 && !strstr(path, ".."));
}

static bool attribute_is_safe(xmlNodePtr n, const char *name)
{
	const char *value = tree_get(n, NULL, name);

	if (tree_is_element(n, "source") && tree_is_element(n->parent, "disk"))
		return true; /* portable_list() has written it */
	if (strcmp(name, "template") == 0)
		return is_firmware(value);
	if (in_list("graphics listen", name_of(n)) && in_list("listen address", name))
		return in_list("127.0.0.1 ::1", value);
	return !in_list("file path dir socket tty rendernode", name);
}

static bool content_is_safe(xmlNodePtr n)
{
	if (tree_is_element(n, "loader"))
		return is_firmware(xml_content(n)) &&
		       (!*xml_content(n) || tree_is(n, NULL, "readonly", "yes"));
	if (tree_is_element(n, "backend") && tree_is_element(n->parent, "rng"))
		return tree_is(n, NULL, "model", "builtin") ||
		       (tree_is(n, NULL, "model", "random") &&
			in_list("/dev/urandom /dev/random", xml_content(n)));
	/* libvirt reads all elements of these names, portable_list() only the first. */
	return !in_list("os devices nvram driver", name_of(n)) || !tree_next(n->next, name_of(n));
}

/* *ret_children stays NULL if it may have any. */
static bool element_is_safe(xmlNodePtr n, const char **ret_children)
{
	if (n->ns || !content_is_safe(n))
		return false;
	for (xmlAttrPtr a = n->properties; a; a = a->next)
		if (a->ns || !attribute_is_safe(n, (const char *)a->name))
			return false;
	for (size_t i = 0; i < ARRAY_SIZE(rules); i++) {
		if (!tree_is_element(n, rules[i].element) ||
		    strcmp(name_of(n->parent), rules[i].parent) != 0)
			continue;
		if (rules[i].types && !in_list(rules[i].types, tree_get(n, NULL, "type")))
			return false;
		*ret_children = rules[i].children;
	}
	return true;
}

static void check_element(xmlNodePtr n, void (*found)(void *user, xmlNodePtr n), void *user)
{
	const char *children = NULL;

	if (!element_is_safe(n, &children)) {
		found(user, n);
		return;
	}
	TREE_EACH (child, n)
		if (children && !in_list(children, name_of(child)))
			found(user, child);
		else if (!tree_is_element(child, "metadata"))
			check_element(child, found, user);
}

void untrusted_find(xmlDocPtr doc, void (*found)(void *user, xmlNodePtr n), void *user)
{
	check_element(xmlDocGetRootElement(doc), found, user);
}

void untrusted_check_xml(xmlDocPtr doc, const char *advice)
{
	untrusted_find(doc, refuse, (void *)advice);
}
