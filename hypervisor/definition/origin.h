/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * origin.h - the note in <metadata> that says what `apply` has made a VM from (cli/apply/origin.c):
 *
 *   <hvcluster:origin secret_digests="...">{"template":"debian"}</hvcluster:origin>
 *
 * Viewers may read its text. The attribute's name makes proto/redact.h hide the digests.
 */
#ifndef HV_HYPERVISOR_DEFINITION_ORIGIN_H
#define HV_HYPERVISOR_DEFINITION_ORIGIN_H

#include "hypervisor/xml/xpath.h"

/* The note's text, or NULL. The caller frees. */
char *origin_of(xmlDocPtr doc);
/*
 * For a VM with new disks: replaces its original's note and mark (proto/added_mark.h). The first line
 * of `lines` is the text, and the second the digests. "" gives no note.
 */
void origin_set(xmlDocPtr doc, const char *lines);

#endif
