/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/bases.h"

#include <string.h>

static xmlNodePtr note_of(xmlDocPtr doc)
{
	TREE_EACH (n, doc ? tree_section(doc, "metadata") : NULL) {
		if (n->ns && xmlStrEqual(n->ns->href, BAD_CAST BASES_NAMESPACE))
			return n;
	}
	return NULL;
}

/* A snapshot puts FOLDER/VM-ID.vda.qcow2 on FOLDER/vda.qcow2. */
static bool counts_for(xmlNodePtr base, xmlNodePtr disk)
{
	const char *overlay = tree_get(base, NULL, "overlay"), *name = strrchr(overlay, '/');
	const char *path = tree_get(disk, "source", "file"), *end;

	if (!name || strlen(path) < strlen(overlay) ||
	    strncmp(path, overlay, (size_t)(name + 1 - overlay)) != 0)
		return false;
	end = path + strlen(path) - strlen(name);
	return strcmp(path, overlay) == 0 || (*end == '.' && strcmp(end + 1, name + 1) == 0);
}

xmlNodePtr bases_next(xmlNodePtr disk, xmlNodePtr after)
{
	xmlNodePtr n =
	    after ? tree_next(after->next, "base") : tree_child(note_of(disk->doc), "base");

	while (n && !counts_for(n, disk))
		n = tree_next(n->next, "base");
	return n;
}

void bases_add(xmlDocPtr doc, const char *overlay, const char *file, const char *format)
{
	xmlNodePtr note = note_of(doc), base;

	if (!note) {
		note = tree_add(tree_ensure(xmlDocGetRootElement(doc), "metadata"), "bases");
		xmlSetNs(note, xmlNewNs(note, BAD_CAST BASES_NAMESPACE, BAD_CAST "hvcluster"));
	}
	base = xmlAddChild(note, xmlNewDocNode(doc, NULL, BAD_CAST "base", NULL));
	tree_set(base, NULL, "overlay", overlay);
	tree_set(base, NULL, "file", file);
	tree_set(base, NULL, "format", format);
}

void bases_take(xmlDocPtr doc, xmlDocPtr from)
{
	while (note_of(doc))
		tree_drop(xmlChildElementCount(note_of(doc)->parent) == 1 ? note_of(doc)->parent
									  : note_of(doc));
	TREE_NAMED (base, note_of(from), "base") {
		TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
			if (counts_for(base, disk))
				bases_add(doc, tree_get(base, NULL, "overlay"),
					  tree_get(base, NULL, "file"),
					  tree_get(base, NULL, "format"));
		}
	}
}
