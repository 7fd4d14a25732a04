/* SPDX-License-Identifier: GPL-2.0-or-later */
/* show_protection.h - whether VMs survive the loss of a host; if not, why, and what helps. */
#ifndef HV_CLI_OUTPUT_SHOW_PROTECTION_H
#define HV_CLI_OUTPUT_SHOW_PROTECTION_H

#include "cli/cli.h"

#define REMEDIES_SHOWN 5

/* The remedies below a table, each once. Begins zeroed, and borrows the texts. */
struct remedies {
	struct {
		const char *text, *vm;
		size_t others;
	} at[REMEDIES_SHOWN];
	size_t count;
	bool more;
};
void remedies_add(struct remedies *r, const char *vm, const char *text);
void remedies_show(const struct remedies *r, const struct out *o);

void show_protection(const struct out *o, const Hv__StatusResponse *s);
/* `total`: of which these are the first. */
void show_unprotected(const struct out *o, Hv__Unprotected *const *vms, size_t n, size_t total);
void show_vm_protection(const struct out *o, const Hv__VmInfo *vm);
/* The cell of the column PROTECTED. */
void protection_cell(struct table *t, const Hv__VmInfo *vm);

#endif
