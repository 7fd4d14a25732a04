/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * domain_doc.h - reads an untrusted XML text into a tree (tree.h), and writes it out again. Knows
 * the limits (domain_xml.h), nothing of what a domain is.
 */
#ifndef HV_HYPERVISOR_XML_DOMAIN_DOC_H
#define HV_HYPERVISOR_XML_DOMAIN_DOC_H

#include "base/base.h"
#include "proto/ids.h"
#include "proto/rc.h"

#include <libxml/tree.h>

/* The first fault, until it is handed to the caller. Begins as { HV_OK, NULL }. */
struct verdict {
	enum hv_rc rc;
	char *why;
	char **worded; /* takes `why` with its marks (proto/wording.h); may be NULL */
};
/*
 * Always returns false, so that a check can end with `return bad(...)`. The first reason is kept.
 */
bool domain_doc_refuse(struct verdict *v, enum hv_rc rc, const char *fmt, ...) _printf_(3, 4);
#define bad(v, ...) domain_doc_refuse(v, HV_BAD_XML, __VA_ARGS__)
/* Returns the verdict's result, and hands its reason over in *ret_why. */
enum hv_rc domain_doc_verdict(struct verdict *v, char **ret_why);

/* NULL: refused. */
xmlDocPtr domain_doc_read(const void *xml, size_t len, struct verdict *v);
/* The outermost element as text, without an XML declaration. malloc'ed; NULL: refused. */
char *domain_doc_text(xmlDocPtr doc, size_t *ret_len, struct verdict *v);
void domain_doc_freep(xmlDocPtr *doc);
#define _cleanup_doc_ _cleanup_(domain_doc_freep)

/* For texts that libxml2 has allocated. */
void doc_xml_freep(char **p);
#define _cleanup_xml_ _cleanup_(doc_xml_freep)

#endif
