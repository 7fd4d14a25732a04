/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/given_addresses.h"

#include "proto/seed.h"

#define NAMESPACE "urn:hvcluster:addresses"
#define NOTE "/domain/metadata/*[namespace-uri()='" NAMESPACE "']"

struct xpath_values given_addresses_of(xmlDocPtr doc)
{
	/* The limits keep an answer small, whatever an imported definition has in its note. */
	return xpath_all(doc, "(" NOTE "/address[position() <= 64]"
			      "[@mac=/domain/devices/interface/mac/@address]"
			      "/@ip[string-length() <= 45])[position() <= 64]");
}

struct xpath_values given_addresses_of_nic(xmlDocPtr doc, const char *mac, const char *attribute)
{
	_cleanup_free_ char *path = hv_xasprintf(NOTE "/address[position() <= 64][@mac='%s']"
						      "/@%s[string-length() <= 45]",
						 mac, attribute);

	return xpath_all(doc, path);
}

bool given_addresses_exist(xmlDocPtr doc)
{
	return xpath_node(doc, NOTE);
}

bool given_address_is_auto(xmlDocPtr doc, const char *mac)
{
	_cleanup_values_ struct xpath_values marks = given_addresses_of_nic(doc, mac, "auto");

	return marks.count;
}

void given_addresses_add(xmlDocPtr doc, const char *mac, const char *ip, const char *gateway)
{
	xmlNodePtr note = xpath_node(doc, NOTE), address;

	if (!note) {
		note = tree_add(tree_ensure(xmlDocGetRootElement(doc), "metadata"), "addresses");
		xmlSetNs(note, xmlNewNs(note, BAD_CAST NAMESPACE, BAD_CAST "hvcluster"));
	}
	address = xmlAddChild(note, xmlNewDocNode(doc, NULL, BAD_CAST "address", NULL));
	tree_set(address, NULL, "mac", mac);
	if (strcmp(ip, SEED_AUTO) == 0)
		tree_set(address, NULL, "auto", "yes");
	else
		tree_set(address, NULL, "ip", ip);
	if (*gateway)
		tree_set(address, NULL, "gateway", gateway);
}

void given_addresses_forget(xmlDocPtr doc)
{
	tree_drop(xpath_node(doc, NOTE));
}
