/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/machine.h"

#include <string.h>

#define TRIES 8

const char *machine_of(xmlDocPtr doc)
{
	return tree_get(tree_section(doc, "os"), "type", "machine");
}

const char *machine_unversioned(xmlDocPtr doc)
{
	xmlNodePtr type = tree_child(tree_section(doc, "os"), "type");
	const char *arch = tree_get(type, NULL, "arch"), *machine = machine_of(doc);

	if (!type || (*arch && strcmp(arch, "x86_64") != 0 && strcmp(arch, "i686") != 0))
		return NULL;
	if (strcmp(machine, "q35") == 0)
		return MACHINE_Q35;
	return !*machine || strcmp(machine, "pc") == 0 ? MACHINE_PC : NULL;
}

/* The word may also occur in a comment or a description, so each result is read again. */
char *machine_set(const char *xml, const char *machine)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	size_t len = strlen(machine_of(doc));
	const char *word = len ? "machine=" : "<type", *at = xml;

	for (int i = 0; i < TRIES && (at = strstr(at, word)); i++) {
		_cleanup_free_ char *text = NULL;
		_cleanup_doc_ xmlDocPtr changed = NULL;

		at += strlen(word);
		if (!len)
			text =
			    hv_xasprintf("%.*s machine='%s'%s", (int)(at - xml), xml, machine, at);
		else if (*at && strncmp(at + 1, machine_of(doc), len) == 0)
			text = hv_xasprintf("%.*s%s%s", (int)(at + 1 - xml), xml, machine,
					    at + 1 + len);
		changed = tree_read(text);
		if (changed && strcmp(machine_of(changed), machine) == 0)
			return steal_ptr(text);
	}
	return NULL;
}
