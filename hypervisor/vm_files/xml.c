/* SPDX-License-Identifier: GPL-2.0-or-later */
/* XML for a program in which every error is the end. */
#include "hypervisor/definition/changes.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/vm_files/vm_files.h"

#include <string.h>

xmlDocPtr xml_read_foreign(const char *xml)
{
	struct verdict v = {.rc = HV_OK};
	xmlDocPtr doc = domain_doc_read(xml, strlen(xml), &v);

	if (!doc)
		fail(v.rc, "the VM's definition cannot be read: %s", v.why);
	return doc;
}

xmlDocPtr xml_read(const char *xml)
{
	return pool_disks_resolved(xml_read_foreign(xml));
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

char *xml_joined(const char *xml, const char *changes)
{
	char *joined = NULL, *why = NULL;
	size_t len;

	if (!*changes)
		return hv_xstrdup(xml);
	if (definition_join(xml, strlen(xml), changes, strlen(changes), &joined, &len, &why) !=
	    HV_OK)
		fail(HV_BAD_XML, "%s", why);
	return joined;
}

/* libvirt would join a text that a comment splits, and so see another path than we do. */
const char *xml_content(xmlNodePtr n)
{
	xmlNodePtr first = n ? n->children : NULL;

	if (first && (first->type != XML_TEXT_NODE || first->next))
		fail(HV_BAD_XML, "<%s> must hold plain text", n->name);
	return first ? (const char *)first->content : "";
}

const char *xml_nvram(xmlDocPtr doc)
{
	xmlNodePtr nvram = tree_child(tree_section(doc, "os"), "nvram"),
		   source = tree_child(nvram, "source");

	if (source && !*tree_get(source, NULL, "file"))
		fail(HV_REFUSED, "the VM's NVRAM is not in a file");
	return source ? tree_get(source, NULL, "file") : xml_content(nvram);
}
