/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/vm_files.h"

#include <string.h>

xmlDocPtr xml_read(const char *xml)
{
	struct verdict v = {.rc = HV_OK};
	xmlDocPtr doc = domain_doc_read(xml, strlen(xml), &v);

	if (!doc)
		fail(v.rc, "the VM's definition cannot be read: %s", v.why);
	return doc;
}

char *xml_text(xmlDocPtr doc)
{
	struct verdict v = {.rc = HV_OK};
	size_t len;
	char *text = domain_doc_text(doc, &len, &v);

	if (!text)
		fail(v.rc, "%s", v.why);
	return text;
}

/* libvirt would join a text that a comment splits, and so see another path than we do. */
static const char *only_text(xmlNodePtr first)
{
	if (first && (first->type != XML_TEXT_NODE || first->next))
		fail(HV_BAD_XML, "<%s> must hold plain text", first->parent->name);
	return first ? (const char *)first->content : "";
}

const char *xml_get(xmlNodePtr n, const char *attribute)
{
	xmlAttrPtr found = n ? xmlHasProp(n, BAD_CAST attribute) : NULL;

	return only_text(found ? found->children : NULL);
}

bool xml_is(xmlNodePtr n, const char *attribute, const char *value)
{
	return strcmp(xml_get(n, attribute), value) == 0;
}

const char *xml_content(xmlNodePtr n)
{
	return only_text(n ? n->children : NULL);
}

void xml_set_content(xmlNodePtr n, const char *text)
{
	xmlNodeSetContent(n, NULL);
	xmlNodeAddContent(n, BAD_CAST text); /* unlike xmlNodeSetContent(), escapes '&' */
}

void xml_drop(xmlNodePtr parent, const char *name)
{
	for (xmlNodePtr n; (n = doc_child(parent, name));) {
		if (xmlIsBlankNode(n->prev))
			xmlNodeSetContent(n->prev, BAD_CAST "");
		tree_drop(n);
	}
}

const char *xml_nvram(xmlDocPtr doc)
{
	xmlNodePtr nvram = doc_child(tree_section(doc, "os"), "nvram"),
		   source = doc_child(nvram, "source");

	if (source && !*xml_get(source, "file"))
		fail(HV_REFUSED, "the VM's NVRAM is not in a file");
	return source ? xml_get(source, "file") : xml_content(nvram);
}

bool xml_disk_is_private(xmlNodePtr disk)
{
	return !xml_is(disk, "device", "cdrom") && !xml_is(disk, "device", "floppy") &&
	       !doc_child(disk, "readonly") && !doc_child(disk, "shareable") &&
	       !doc_child(disk, "transient");
}
