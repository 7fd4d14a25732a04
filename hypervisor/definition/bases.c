/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/bases.h"

static xmlNodePtr note_of(xmlDocPtr doc)
{
	TREE_EACH (n, doc ? tree_section(doc, "metadata") : NULL) {
		if (n->ns && xmlStrEqual(n->ns->href, BAD_CAST BASES_NAMESPACE))
			return n;
	}
	return NULL;
}

static bool counts_for(xmlNodePtr base, xmlNodePtr disk)
{
	return *device_source(disk) && tree_is(base, NULL, "overlay", device_source(disk));
}

xmlNodePtr bases_next(xmlNodePtr disk, xmlNodePtr after)
{
	xmlNodePtr n =
	    after ? tree_next(after->next, "base") : tree_child(note_of(disk->doc), "base");

	while (n && !counts_for(n, disk))
		n = tree_next(n->next, "base");
	return n;
}

const char *bases_source(xmlNodePtr base)
{
	return tree_get(base, NULL, *tree_get(base, NULL, "image") ? "image" : "file");
}

xmlNodePtr bases_add(xmlDocPtr doc, const char *overlay, const char *source, const char *format)
{
	xmlNodePtr note = note_of(doc), base;

	if (!note) {
		note = tree_add(tree_ensure(xmlDocGetRootElement(doc), "metadata"), "bases");
		xmlSetNs(note, xmlNewNs(note, BAD_CAST BASES_NAMESPACE, BAD_CAST "hvcluster"));
	}
	base = xmlAddChild(note, xmlNewDocNode(doc, NULL, BAD_CAST "base", NULL));
	tree_set(base, NULL, "overlay", overlay);
	tree_set(base, NULL, *source == '/' ? "file" : "image", source);
	tree_set(base, NULL, "format", format);
	return base;
}

void bases_follow(xmlNodePtr disk, const char *path)
{
	for (xmlNodePtr n = NULL; (n = bases_next(disk, n));)
		tree_set(n, NULL, "overlay", path);
}

static void drop_note(xmlNodePtr note)
{
	tree_drop(xmlChildElementCount(note->parent) == 1 ? note->parent : note);
}

bool bases_forget(xmlNodePtr disk)
{
	xmlNodePtr note = note_of(disk->doc);

	if (!bases_next(disk, NULL) && !tree_child(tree_child(disk, "backingStore"), "source"))
		return false;
	tree_drop_all(disk, "backingStore");
	while (bases_next(disk, NULL))
		tree_drop(bases_next(disk, NULL));
	if (note && !tree_child(note, "base"))
		drop_note(note);
	return true;
}

static xmlNodePtr copy_base(xmlDocPtr doc, xmlNodePtr base)
{
	xmlNodePtr copy = bases_add(doc, tree_get(base, NULL, "overlay"), bases_source(base), "");

	for (xmlAttrPtr a = base->properties; a; a = a->next)
		tree_set(copy, NULL, (const char *)a->name,
			 tree_get(base, NULL, (const char *)a->name));
	return copy;
}

void bases_copy(xmlNodePtr disk, xmlNodePtr from)
{
	if (bases_next(disk, NULL))
		return;
	for (xmlNodePtr n = NULL; (n = bases_next(from, n));) {
		xmlNodePtr copy = copy_base(disk->doc, n);

		tree_set(copy, NULL, "overlay", device_source(disk));
	}
}

void bases_take(xmlDocPtr doc, xmlDocPtr from)
{
	while (note_of(doc))
		drop_note(note_of(doc));
	TREE_NAMED (base, note_of(from), "base") {
		TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
			if (counts_for(base, disk))
				copy_base(doc, base);
		}
	}
}
