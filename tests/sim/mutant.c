/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/mutant.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#ifdef MUTANT_NAMES /* mutants.h, which tests/mutants/mutate.py makes for hvsim-mutants */
static const char *const names[] = {MUTANT_NAMES};
bool hv_mutants[sizeof(names) / sizeof(names[0])];

bool mutant_choose(const char *name)
{
	for (unsigned i = 1; i < sizeof(names) / sizeof(names[0]); i++) {
		if (strcmp(names[i], name) != 0)
			continue;
		hv_mutants[i] = true;
		return true;
	}
	fprintf(stderr, "hvsim: there is no mutant %s: see tests/mutants\n", name);
	return false;
}

/* For unit tests and scenarios, which have no --mutant. */
__attribute__((constructor)) static void choose_by_environment(void)
{
	const char *name = getenv("HV_MUTANT");

	if (name && !mutant_choose(name))
		exit(2);
}
#else
bool mutant_choose(const char *name)
{
	fprintf(stderr, "hvsim: this simulator has no mutants (%s): try hvsim-mutants\n", name);
	return false;
}
#endif
