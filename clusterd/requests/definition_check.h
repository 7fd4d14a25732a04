/* SPDX-License-Identifier: GPL-2.0-or-later */
/* definition_check.h - the one check of a definition against the cluster, whichever command brings it. */
#ifndef HV_CLUSTERD_REQUESTS_DEFINITION_CHECK_H
#define HV_CLUSTERD_REQUESTS_DEFINITION_CHECK_H

#include "clusterd/requests/command.h"

struct domain_info;
struct new_definition {
	const char *uuid, *xml;
	const struct domain_info *info; /* of `xml`; may be NULL */
	const struct vm *vm;		/* NULL: it is a new one */
	const char *present;		/* with `vm`: vm_xml() */
	bool was_accepted; /* a new VM's, by an earlier release: only its disks must be its own */
	bool may_end_copy; /* a VM whose disks all leave local storage gives up its copy */
	const char *clash_hint; /* for a disk that is another VM's */
	bool reverts;		/* `xml` is a snapshot's */
	bool moves_disks;	/* their new names are claims, and the brain judges the VM's copy */
};

/* Sets the plan's text and hint, or adds to its warning. */
enum hv_rc definition_check(const struct cluster *c, const struct new_definition *d,
			    struct command_plan *plan);

#endif
