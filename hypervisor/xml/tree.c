/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/xml/tree.h"

#include <string.h>
#include <strings.h>

xmlDocPtr tree_read(const char *xml)
{
	struct verdict v = {.rc = HV_OK};
	xmlDocPtr doc = xml ? domain_doc_read(xml, strlen(xml), &v) : NULL;

	free(v.why);
	return doc;
}

static void drop_indentation(xmlNodePtr parent)
{
	for (xmlNodePtr n = parent->children, next; n; n = next) {
		next = n->next;
		if (xmlIsBlankNode(n))
			tree_drop(n);
		else if (xmlFirstElementChild(n))
			drop_indentation(n);
	}
}

char *tree_text(xmlNodePtr n)
{
	xmlBufferPtr buffer = xmlBufferCreate();
	char *text;

	drop_indentation(n);
	hv_assert(buffer && xmlNodeDump(buffer, n->doc, n, 0, 1) > 0);
	text = hv_xasprintf("%s\n", (const char *)xmlBufferContent(buffer));
	xmlBufferFree(buffer);
	return text;
}

/* ---- reading */

bool tree_is_element(const xmlNode *n, const char *name)
{
	return n && n->type == XML_ELEMENT_NODE && !n->ns &&
	       strcmp((const char *)n->name, name) == 0;
}

xmlNodePtr tree_next(xmlNodePtr n, const char *name)
{
	for (; n; n = n->next)
		if (tree_is_element(n, name))
			return n;
	return NULL;
}

xmlNodePtr tree_child(xmlNodePtr parent, const char *name)
{
	return parent ? tree_next(parent->children, name) : NULL;
}

xmlNodePtr tree_only_child(xmlNodePtr parent, const char *name, struct verdict *v)
{
	xmlNodePtr n = tree_child(parent, name);

	if (n && tree_next(n->next, name))
		bad(v, "<%s> is given more than once", name);
	return n;
}

char *tree_content(xmlNodePtr n)
{
	for (xmlNodePtr c = n ? n->children : NULL; c; c = c->next)
		if (c->type != XML_TEXT_NODE && c->type != XML_CDATA_SECTION_NODE &&
		    c->type != XML_COMMENT_NODE)
			return NULL;
	return (char *)xmlNodeGetContent(n);
}

xmlNodePtr tree_section(xmlDocPtr doc, const char *name)
{
	return tree_child(xmlDocGetRootElement(doc), name);
}

const char *tree_get(xmlNodePtr n, const char *child, const char *attribute)
{
	xmlAttrPtr found = xmlHasNsProp(child ? tree_child(n, child) : n, BAD_CAST attribute, NULL);

	return found && found->children && found->children->content
		   ? (const char *)found->children->content
		   : "";
}

bool tree_is(xmlNodePtr n, const char *child, const char *attribute, const char *value)
{
	return strcmp(tree_get(n, child, attribute), value) == 0;
}

uint64_t tree_number(xmlNodePtr n)
{
	_cleanup_xml_ char *text = (char *)xmlNodeGetContent(n);
	long long value = text ? strtoll(text, NULL, 10) : 0;

	return value > 0 ? (uint64_t)value : 0;
}

static bool has_attributes_of(xmlNodePtr a, xmlNodePtr b)
{
	for (xmlAttrPtr p = b->properties; p; p = p->next)
		if (!tree_is(a, NULL, (const char *)p->name,
			     tree_get(b, NULL, (const char *)p->name)))
			return false;
	return true;
}

static bool same_text(xmlNodePtr a, xmlNodePtr b)
{
	_cleanup_xml_ char *x = (char *)xmlNodeGetContent(a), *y = (char *)xmlNodeGetContent(b);

	return strcmp(x + strspn(x, " \t\n"), y + strspn(y, " \t\n")) == 0;
}

bool tree_equal(xmlNodePtr a, xmlNodePtr b)
{
	xmlNodePtr x = xmlFirstElementChild(a), y = xmlFirstElementChild(b);

	if (!a || !b)
		return a == b;
	if (!xmlStrEqual(a->name, b->name) || !has_attributes_of(a, b) || !has_attributes_of(b, a))
		return false;
	if (!x && !y)
		return same_text(a, b);
	for (; x || y; x = xmlNextElementSibling(x), y = xmlNextElementSibling(y))
		if (!tree_equal(x, y))
			return false;
	return true;
}

bool tree_child_equal(xmlNodePtr a, xmlNodePtr b, const char *child)
{
	return tree_equal(tree_child(a, child), tree_child(b, child));
}

/* ---- editing */

xmlNodePtr tree_add(xmlNodePtr parent, const char *name)
{
	xmlNodePtr n = xmlNewChild(parent, NULL, BAD_CAST name, NULL);

	hv_assert(n);
	return n;
}

xmlNodePtr tree_ensure(xmlNodePtr parent, const char *name)
{
	xmlNodePtr n = tree_child(parent, name);

	return n ? n : tree_add(parent, name);
}

void tree_set(xmlNodePtr n, const char *child, const char *attribute, const char *value)
{
	xmlSetProp(child ? tree_ensure(n, child) : n, BAD_CAST attribute, BAD_CAST value);
}

void tree_set_content(xmlNodePtr n, const char *text)
{
	xmlNodeSetContent(n, NULL);
	xmlNodeAddContent(n, BAD_CAST text); /* unlike xmlNodeSetContent(), escapes '&' */
}

void tree_set_number(xmlNodePtr n, uint64_t value)
{
	_cleanup_free_ char *text = hv_xasprintf("%llu", (unsigned long long)value);

	xmlNodeSetContent(n, BAD_CAST text);
}

void tree_set_tuning(xmlNodePtr parent, const char *group, const char *name, uint64_t value)
{
	xmlNodePtr g = tree_ensure(parent, group);

	if (value)
		tree_set_number(tree_ensure(g, name), value);
	else
		tree_drop(tree_child(g, name));
	if (!xmlFirstElementChild(g))
		tree_drop(g);
}

void tree_copy_child(xmlNodePtr to, xmlNodePtr from, const char *child)
{
	tree_drop(tree_child(to, child));
	if (tree_child(from, child))
		xmlAddChild(to, xmlDocCopyNode(tree_child(from, child), to->doc, 1));
}

void tree_drop(xmlNodePtr n)
{
	xmlUnlinkNode(n);
	xmlFreeNode(n);
}

void tree_drop_all(xmlNodePtr parent, const char *name)
{
	for (xmlNodePtr n; (n = tree_child(parent, name));) {
		if (xmlIsBlankNode(n->prev))
			xmlNodeSetContent(n->prev, BAD_CAST "");
		tree_drop(n);
	}
}

/* ---- devices */

const char *device_key(xmlNodePtr device)
{
	if (tree_is_element(device, "disk"))
		return tree_get(device, "target", "dev");
	return tree_is_element(device, "interface") ? tree_get(device, "mac", "address") : "";
}

const char *device_source(xmlNodePtr device)
{
	static const char *const names[] = {"file", "dev",     "dir",	 "volume",
					    "name", "network", "bridge", "path"};
	const char *source = "";

	for (size_t i = 0; !*source && i < ARRAY_SIZE(names); i++)
		source = tree_get(device, "source", names[i]);
	return source;
}

bool device_is_drive(xmlNodePtr device)
{
	return tree_is(device, NULL, "device", "cdrom") ||
	       tree_is(device, NULL, "device", "floppy");
}

xmlNodePtr device_find(xmlDocPtr doc, const char *key)
{
	TREE_EACH (n, tree_section(doc, "devices")) {
		if (*key && strcasecmp(device_key(n), key) == 0)
			return n;
	}
	return NULL;
}

xmlNodePtr device_find_source(xmlDocPtr doc, const char *source)
{
	TREE_EACH (n, tree_section(doc, "devices")) {
		if (strcmp(device_source(n), source) == 0)
			return n;
	}
	return NULL;
}
