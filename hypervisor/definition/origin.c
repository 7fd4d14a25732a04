/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/origin.h"

#include "proto/added_mark.h"

#include <string.h>

#define NAMESPACE "urn:hvcluster:origin"
#define NOTE "/domain/metadata/*[namespace-uri()='" NAMESPACE "']"

char *origin_of(xmlDocPtr doc)
{
	/* The limit keeps an answer small, whatever an imported definition has in its note. */
	return xpath_first(doc, NOTE "[string-length() <= 16384]");
}

void origin_set(xmlDocPtr doc, const char *lines)
{
	const char *end = strchrnul(lines, '\n'), *second = end + (*end != '\0');
	_cleanup_free_ char *text = hv_xstrndup(lines, (size_t)(end - lines));
	_cleanup_free_ char *digests = hv_xstrndup(second, strcspn(second, "\n"));
	xmlNodePtr note;

	tree_drop(xpath_node(doc, NOTE));
	tree_drop(xpath_node(doc, "/domain/comment()[.='" ADDED_MARK "']"));
	if (!*text)
		return;
	note = tree_add(tree_ensure(xmlDocGetRootElement(doc), "metadata"), "origin");
	xmlSetNs(note, xmlNewNs(note, BAD_CAST NAMESPACE, BAD_CAST "hvcluster"));
	tree_set_content(note, text);
	if (*digests)
		tree_set(note, NULL, "secret_digests", digests);
}
