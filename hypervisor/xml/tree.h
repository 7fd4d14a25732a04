/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tree.h - reads and edits the tree of a domain XML. Functions that read accept NULL nodes. */
#ifndef HV_HYPERVISOR_XML_TREE_H
#define HV_HYPERVISOR_XML_TREE_H

#include "hypervisor/xml/domain_doc.h"

#define TREE_EACH(n, parent)                                                                       \
	for (xmlNodePtr n = xmlFirstElementChild(parent); n; n = xmlNextElementSibling(n))
#define TREE_NAMED(n, parent, name)                                                                \
	for (xmlNodePtr n = tree_child(parent, name); n; n = tree_next(n->next, name))

/* NULL: the text is NULL or no XML. */
xmlDocPtr tree_read(const char *xml);
/* The element, indented afresh. Malloc'ed. */
char *tree_text(xmlNodePtr n);

/* Elements without a namespace, by name. */
bool tree_is_element(const xmlNode *n, const char *name);
xmlNodePtr tree_next(xmlNodePtr n, const char *name);	    /* n itself, or after it */
xmlNodePtr tree_child(xmlNodePtr parent, const char *name); /* the first */
/* NULL when there is none; more than one is refused: readers could disagree on which one counts. */
xmlNodePtr tree_only_child(xmlNodePtr parent, const char *name, struct verdict *v);
/* A child of <domain>, or NULL. */
xmlNodePtr tree_section(xmlDocPtr doc, const char *name);

/* An attribute of the first child `child` (NULL: of `n` itself). Borrowed; "" if it is missing. */
const char *tree_get(xmlNodePtr n, const char *child, const char *attribute);
bool tree_is(xmlNodePtr n, const char *child, const char *attribute, const char *value);
/* The element's text, for _cleanup_xml_. NULL: it holds more than text. */
char *tree_content(xmlNodePtr n);
/* The element's text as a number; 0 if it is missing or negative. */
uint64_t tree_number(xmlNodePtr n);
/* Blanks, comments and the order of attributes do not count. */
bool tree_equal(xmlNodePtr a, xmlNodePtr b);
bool tree_child_equal(xmlNodePtr a, xmlNodePtr b, const char *child);

xmlNodePtr tree_add(xmlNodePtr parent, const char *name);
/* The first child of that name, which is added if there is none. */
xmlNodePtr tree_ensure(xmlNodePtr parent, const char *name);
void tree_set(xmlNodePtr n, const char *child, const char *attribute, const char *value);
void tree_set_content(xmlNodePtr n, const char *text);
void tree_set_number(xmlNodePtr n, uint64_t value);
/* Sets <group><name>value</name></group>. The value 0 removes the name, and an empty group. */
void tree_set_tuning(xmlNodePtr parent, const char *group, const char *name, uint64_t value);
/* Gives `to` the child that `from` has, or none. */
void tree_copy_child(xmlNodePtr to, xmlNodePtr from, const char *child);
void tree_drop(xmlNodePtr n); /* NULL is fine */
/* Removes all children of that name, with their indentation. */
void tree_drop_all(xmlNodePtr parent, const char *name);

/* A disk's target or an interface's MAC address; "" for other devices. */
const char *device_key(xmlNodePtr device);
/* The file, block device, volume, bridge or network; "": none. */
const char *device_source(xmlNodePtr device);
bool device_is_drive(xmlNodePtr device); /* for CDs or floppies */
xmlNodePtr device_find(xmlDocPtr doc, const char *key);
xmlNodePtr device_find_source(xmlDocPtr doc, const char *source);

#endif
