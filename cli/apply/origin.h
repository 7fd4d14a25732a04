/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * origin.h - what `apply` keeps in a VM's definition, in the same step that makes the VM.
 *
 * A new VM gets a note with the keys that count only then (FIELD_ORIGIN), so that `export` returns
 * them, and a later file is compared with them. Of texts that may be secret it has salted digests.
 * A VM that is added from XML gets a mark, which says that its disks existed before.
 * doc/internals/formats.md has both forms.
 */
#ifndef HV_CLI_APPLY_ORIGIN_H
#define HV_CLI_APPLY_ORIGIN_H

#include "cli/apply/plan.h"

/* The content of --origin. */
json_t *origin_note(const json_t *want);
/* Gives a present VM the keys of its note. `xml` is "" for a viewer. */
void origin_read(const char *note, const char *xml, json_t *have);
/* Refuses a wanted VM that would be made otherwise than the present one was. */
enum hv_rc origin_compare(struct plan *plan, const json_t *want, const json_t *have);

/* Was the VM made from an entry that has left its state, and being a template, to the default? */
bool origin_lacks_state(const json_t *have);

json_t *origin_marked_xml(const char *xml);
bool origin_is_marked(const char *xml);
/* Without the mark, the digests and secrets. */
json_t *origin_exported_xml(const char *xml);
/* Has the export put stars in place of a secret? */
bool xml_lacks_secrets(const char *xml);

#endif
