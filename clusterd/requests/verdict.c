/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/verdict.h"

#include "base/text.h"
#include "hypervisor/definition/missing_file.h"
#include "hypervisor/definition/original_stamp.h"
#include "proto/start_faults.h"

#include <string.h>

/* The sentence of a verdict without codes; else "". */
static const char *former_sentence(const struct vm *vm, const struct node *n)
{
	const char *verdict = vm_verdict(vm, n);

	return verdict && !vm_verdict_faults(vm, n) ? verdict : "";
}

bool verdict_misses(const struct vm *vm, const struct node *n)
{
	return (vm_verdict_faults(vm, n) & START_FAULT_MISSING) ||
	       strstr(former_sentence(vm, n), FILE_MISSING);
}

bool verdict_has_changed_original(const struct vm *vm, const struct node *n)
{
	return (vm_verdict_faults(vm, n) & START_FAULT_CHANGED) ||
	       strstr(former_sentence(vm, n), ORIGINAL_CHANGED);
}

bool verdict_lacks_original(const struct vm *vm, const struct node *n, size_t nth, const char *file)
{
	for (const char *at = former_sentence(vm, n); (at = strstr(at, file));) {
		at += strlen(file);
		if ((!*at || *at == ' ' || *at == ',') && !text_starts(at, " " ORIGINAL_CHANGED))
			return true;
	}
	return vm_verdict_faults(vm, n) & start_fault_original(nth);
}
