/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/firewall/saved_ruleset.h"

#include "base/file.h"

#include <string.h>

char *saved_ruleset_fault(const char *path)
{
	_cleanup_fclose_ FILE *f = fopen(path, "re");
	_cleanup_free_ char *line = NULL;
	size_t size = 0;

	for (unsigned number = 1; f && getline(&line, &size, f) > 0; number++) {
		char name[32];

		if (sscanf(line, " table %*s %31[^ \t\n{]", name) == 1 &&
		    (strcmp(name, "hvcluster") == 0 || strcmp(name, "hvcluster_owned") == 0))
			return hv_xasprintf("%s, line %u", path, number);
	}
	return NULL;
}
