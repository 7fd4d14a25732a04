/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ovf_xml.h - the tree of an OVF descriptor (DMTF DSP0243).
 *
 * Names are compared without namespace and case, because versions and vendors differ in both. Nodes
 * may be NULL. Texts belong to the tree, and are "" where something is missing.
 * Reading a text or an attribute marks it as used; ovf_drop_rest() lists all that has no mark.
 */
#ifndef HV_HYPERVISOR_FOREIGN_OVF_XML_H
#define HV_HYPERVISOR_FOREIGN_OVF_XML_H

#include "hypervisor/foreign/foreign.h"
#include "hypervisor/xml/tree.h"

#define OVF_EACH(n, parent, name)                                                                  \
	for (xmlNodePtr n = ovf_child(parent, name); n; n = ovf_next((n)->next, name))

xmlDocPtr ovf_parse(const char *text, const char *name);
/* Also OVF 0.9's <Section xsi:type="ovf:NAME_Type">. */
bool ovf_is(xmlNodePtr n, const char *name);
xmlNodePtr ovf_next(xmlNodePtr n, const char *name); /* n itself, or after it */
xmlNodePtr ovf_child(xmlNodePtr parent, const char *name);
/* The child whose attribute has that value. */
xmlNodePtr ovf_find(xmlNodePtr parent, const char *name, const char *attribute, const char *value);
const char *ovf_attribute(xmlNodePtr n, const char *name);
/* The text of a child, as one line. */
const char *ovf_text(xmlNodePtr parent, const char *name);
/* Peeking leaves no mark. The name of OVF 0.9's <Section> is its type. */
const char *ovf_name(xmlNodePtr n);
const char *ovf_local_name(const void *name);
const char *ovf_peek_attribute(xmlNodePtr n, const char *name);
const char *ovf_peek_text(xmlNodePtr element);

/* Each mark includes the former ones. */
enum ovf_mark { OVF_UNUSED, OVF_ENTERED, OVF_TEXT_USED, OVF_ALL_USED };
/* Returns `n`. Its ancestors are entered. */
xmlNodePtr ovf_mark(xmlNodePtr n, enum ovf_mark mark);
enum ovf_mark ovf_mark_of(const xmlNode *n);
bool ovf_attribute_is_used(const xmlAttr *a);

bool ovf_is_true(const char *text);
/* A quantity in units such as "byte * 2^20" or "MegaBytes". False: it is none, or too large. */
bool ovf_bytes(const char *quantity, const char *units, uint64_t *ret);

/* ---- ovf_hardware.c */
struct ovf {
	const char *name, *profile;
	xmlNodePtr envelope;
};
void ovf_read_hardware(const struct ovf *ovf, xmlNodePtr system, Hv__ForeignVm *vm);

/* ---- ovf_vendors.c: the extensions of VMware, VirtualBox and oVirt, after the hardware */
void ovf_read_vendors(xmlNodePtr system, Hv__ForeignVm *vm);
/* Has one of these extensions told the firmware? */
bool ovf_tells_firmware(xmlNodePtr system);

/* ---- ovf_rest.c: after all VMs are read, because they share sections */
void ovf_drop_rest(const struct ovf *ovf, xmlNodePtr system, Hv__ForeignVm *vm);

#endif
