/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/identity.h"

#include "hypervisor/definition/domain_xml.h"
#include "proto/guest_identity.h"

#define NOTE "/domain/metadata/*[namespace-uri()='" IMPORT_NOTE "']"

static void drop_serials(xmlNodePtr table, const char *uuid)
{
	for (xmlNodePtr n = xmlFirstElementChild(table), next; n; n = next) {
		_cleanup_xml_ char *value = tree_content(n);

		next = xmlNextElementSibling(n);
		if (tree_is(n, NULL, "name", "serial") && value &&
		    identity_serial_is_uuid(value, uuid))
			tree_drop(n);
	}
}

void identity_forget(xmlDocPtr doc)
{
	char uuid[HV_UUID_LEN + 1] = "";

	if (!domain_xml_uuid(xmlDocGetRootElement(doc), uuid))
		*uuid = '\0';
	TREE_EACH (table, tree_section(doc, "sysinfo"))
		drop_serials(table, uuid);
	tree_drop(xpath_node(doc, NOTE));
}

void identity_set_source(xmlDocPtr doc, const char *digest)
{
	xmlNodePtr note = tree_add(tree_ensure(xmlDocGetRootElement(doc), "metadata"), "import");

	xmlSetNs(note, xmlNewNs(note, BAD_CAST IMPORT_NOTE, BAD_CAST "hvcluster"));
	tree_set(note, NULL, "source", digest);
}
