/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/xml/xpath.h"

#include <libxml/xpath.h>

static xmlXPathObjectPtr evaluate(xmlDocPtr doc, const char *path)
{
	xmlXPathContextPtr context = doc ? xmlXPathNewContext(doc) : NULL;
	xmlXPathObjectPtr found = context ? xmlXPathEval((const xmlChar *)path, context) : NULL;

	xmlXPathFreeContext(context);
	return found;
}

static char *text_of(xmlNodePtr node)
{
	_cleanup_xml_ char *text = (char *)xmlNodeGetContent(node);

	return hv_xstrdup(text ? text : "");
}

struct xpath_values xpath_all(xmlDocPtr doc, const char *path)
{
	xmlXPathObjectPtr found = evaluate(doc, path);
	size_t count = found ? (size_t)xmlXPathNodeSetGetLength(found->nodesetval) : 0;
	struct xpath_values values = {hv_xcalloc(count + 1, sizeof(char *)), count};

	for (size_t i = 0; i < count; i++)
		values.at[i] = text_of(found->nodesetval->nodeTab[i]);
	xmlXPathFreeObject(found);
	return values;
}

void xpath_values_done(struct xpath_values *values)
{
	for (size_t i = 0; i < values->count; i++)
		free(values->at[i]);
	free(values->at);
}

xmlNodePtr xpath_node(xmlDocPtr doc, const char *path)
{
	xmlXPathObjectPtr found = evaluate(doc, path);
	xmlNodePtr node = found ? xmlXPathNodeSetItem(found->nodesetval, 0) : NULL;

	xmlXPathFreeObject(found);
	return node;
}

char *xpath_first(xmlDocPtr doc, const char *path)
{
	xmlNodePtr node = xpath_node(doc, path);

	return node ? text_of(node) : NULL;
}

char *xpath_xml(xmlDocPtr doc, const char *path)
{
	xmlNodePtr node = xpath_node(doc, path);
	xmlBufferPtr buffer = xmlBufferCreate();
	char *xml = NULL;

	if (node && xmlNodeDump(buffer, doc, node, 0, 0) >= 0)
		xml = hv_xstrdup((const char *)xmlBufferContent(buffer));
	xmlBufferFree(buffer);
	return xml;
}
