/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/given_addresses.h"

#define NAMESPACE "urn:hvcluster:addresses"
#define NOTE "/domain/metadata/*[namespace-uri()='" NAMESPACE "']"

struct xpath_values given_addresses_of(xmlDocPtr doc)
{
	/* The limits keep an answer small, whatever an imported definition has in its note. */
	return xpath_all(doc, "(" NOTE "/address[position() <= 64]"
			      "[@mac=/domain/devices/interface/mac/@address]"
			      "/@ip[string-length() <= 45])[position() <= 64]");
}

void given_addresses_add(xmlDocPtr doc, const char *mac, const char *ip)
{
	xmlNodePtr note = xpath_node(doc, NOTE), address;

	if (!note) {
		note = tree_add(tree_ensure(xmlDocGetRootElement(doc), "metadata"), "addresses");
		xmlSetNs(note, xmlNewNs(note, BAD_CAST NAMESPACE, BAD_CAST "hvcluster"));
	}
	address = xmlAddChild(note, xmlNewDocNode(doc, NULL, BAD_CAST "address", NULL));
	tree_set(address, NULL, "mac", mac);
	tree_set(address, NULL, "ip", ip);
}

void given_addresses_forget(xmlDocPtr doc)
{
	tree_drop(xpath_node(doc, NOTE));
}
