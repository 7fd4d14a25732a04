/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/foreign/ovf_xml.h"

#include <libxml/parser.h>
#include <string.h>

#define BYTES_MAX (1ULL << 60)

/* Entities and external files need a document type. */
static void stop_at_doctype(void *context, const xmlChar *name, const xmlChar *id,
			    const xmlChar *uri)
{
	*(bool *)((xmlParserCtxtPtr)context)->_private = true;
	xmlStopParser(context);
}

/* NODICT gives each text memory of its own, which ovf_text() may change. */
xmlDocPtr ovf_parse(const char *text, const char *name)
{
	const int options = XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING |
			    XML_PARSE_IGNORE_ENC | XML_PARSE_NODICT | XML_PARSE_NOCDATA;
	const char *begin = text + strspn(text, " \t\n");
	xmlParserCtxtPtr context = xmlNewParserCtxt();
	_cleanup_free_ char *why = NULL;
	bool has_doctype = false;
	const xmlError *error;
	xmlDocPtr doc;

	hv_assert(context);
	context->_private = &has_doctype;
	context->sax->internalSubset = stop_at_doctype;
	doc = xmlCtxtReadMemory(context, begin, (int)strlen(begin), NULL, "UTF-8", options);
	error = xmlCtxtGetLastError(context);
	why = hv_xasprintf("line %d: %.200s", error ? error->line : 1,
			   error && error->message ? error->message : "no element");
	hv_text_flatten(why);
	xmlFreeParserCtxt(context);
	if (has_doctype || !xmlDocGetRootElement(doc))
		xmlFreeDoc(steal_ptr(doc));
	if (has_doctype)
		fail(HV_BAD_INPUT, "%s has a <!DOCTYPE>, which could read other files: remove it",
		     name);
	if (!doc)
		fail(HV_BAD_INPUT, "%s is damaged or incomplete XML (%s): export it again", name,
		     why);
	return doc;
}

const char *ovf_local_name(const void *name)
{
	const char *colon = strrchr(name, ':');

	return colon ? colon + 1 : name;
}

const char *ovf_name(xmlNodePtr n)
{
	const char *own = ovf_local_name(n->name), *type = ovf_peek_attribute(n, "type");

	return *type && strcmp(own, "Section") == 0 ? ovf_local_name(type) : own;
}

bool ovf_is(xmlNodePtr n, const char *name)
{
	const char *own = n && n->type == XML_ELEMENT_NODE ? ovf_local_name(n->name) : "", *type;

	if (strcmp(own, "Section") != 0 && strcmp(own, "Content") != 0)
		return strcasecmp(own, name) == 0;
	type = ovf_local_name(ovf_peek_attribute(n, "type"));
	return strncasecmp(type, name, strlen(name)) == 0 &&
	       strcasecmp(type + strlen(name), "_Type") == 0;
}

xmlNodePtr ovf_next(xmlNodePtr n, const char *name)
{
	while (n && !ovf_is(n, name))
		n = n->next;
	return n;
}

xmlNodePtr ovf_child(xmlNodePtr parent, const char *name)
{
	return parent ? ovf_next(parent->children, name) : NULL;
}

xmlNodePtr ovf_find(xmlNodePtr parent, const char *name, const char *attribute, const char *value)
{
	OVF_EACH(n, parent, name)
	{
		if (strcmp(ovf_peek_attribute(n, attribute), value) == 0)
			return n;
	}
	return NULL;
}

/* A node's _private points to one of these. */
static const enum ovf_mark marks[] = {OVF_UNUSED, OVF_ENTERED, OVF_TEXT_USED, OVF_ALL_USED};

enum ovf_mark ovf_mark_of(const xmlNode *n)
{
	return n && n->_private ? *(const enum ovf_mark *)n->_private : OVF_UNUSED;
}

xmlNodePtr ovf_mark(xmlNodePtr n, enum ovf_mark mark)
{
	if (n && n->type == XML_ELEMENT_NODE && ovf_mark_of(n) < mark) {
		n->_private = (void *)&marks[mark];
		ovf_mark(n->parent, OVF_ENTERED);
	}
	return n;
}

bool ovf_attribute_is_used(const xmlAttr *a)
{
	return a->_private != NULL;
}

static xmlAttrPtr find_attribute(xmlNodePtr n, const char *name)
{
	for (xmlAttrPtr a = n ? n->properties : NULL; a; a = a->next)
		if (strcasecmp(ovf_local_name(a->name), name) == 0 && a->children &&
		    a->children->content)
			return a;
	return NULL;
}

const char *ovf_peek_attribute(xmlNodePtr n, const char *name)
{
	const xmlAttr *a = find_attribute(n, name);

	return a ? (const char *)a->children->content : "";
}

const char *ovf_attribute(xmlNodePtr n, const char *name)
{
	xmlAttrPtr a = find_attribute(ovf_mark(n, OVF_ENTERED), name);

	if (a)
		a->_private = (void *)&marks[OVF_ALL_USED];
	return ovf_peek_attribute(n, name);
}

const char *ovf_text(xmlNodePtr parent, const char *name)
{
	return ovf_peek_text(ovf_mark(ovf_child(parent, name), OVF_TEXT_USED));
}

const char *ovf_peek_text(xmlNodePtr element)
{
	for (xmlNodePtr n = element ? element->children : NULL; n; n = n->next)
		if (n->type == XML_TEXT_NODE && !xmlIsBlankNode(n)) {
			hv_text_flatten((char *)n->content);
			return (const char *)n->content;
		}
	return "";
}

bool ovf_is_true(const char *text)
{
	return foreign_has_word(text, " ", "true") || foreign_has_word(text, " ", "1");
}

/* The value of a unit's factor: "byte", "MegaBytes", "2^20" or "1024". 0: unknown. */
static uint64_t factor_of(char *text)
{
	static const char *const names[] = {
	    "byte bytes b", "kilobyte kilobytes kb kib", "megabyte megabytes mb mib",
	    "gigabyte gigabytes gb gib", "terabyte terabytes tb tib"};
	const char *base_text = strsep(&text, "^");
	int64_t base, exponent = 1;
	uint64_t factor = 1;

	for (size_t i = 0; !text && i < ARRAY_SIZE(names); i++)
		if (foreign_has_word(names[i], " ", base_text))
			return 1ULL << (10 * i);
	if (!hv_parse_number(base_text, 0, INT64_MAX, &base) ||
	    (text && !hv_parse_number(text, 0, 60, &exponent)))
		return 0;
	while (exponent--)
		if (__builtin_mul_overflow(factor, base, &factor))
			return 0;
	return factor;
}

bool ovf_bytes(const char *quantity, const char *units, uint64_t *ret)
{
	_cleanup_free_ char *product = hv_xasprintf("%s*%s", quantity, *units ? units : "byte");
	char *rest = product, *to = product;
	uint64_t bytes = 1;

	for (const char *c = product; *c; c++)
		if (*c != ' ')
			*to++ = *c;
	*to = '\0';
	for (char *factor; (factor = strsep(&rest, "*"));)
		if (__builtin_mul_overflow(bytes, factor_of(factor), &bytes) || bytes > BYTES_MAX)
			return false;
	*ret = bytes;
	return bytes > 0;
}
