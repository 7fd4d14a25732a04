/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/host_setup.h"

#include "resource/state/cluster_cpu.h"
#include "resource/state/setup.h"

#include <string.h>

static char *line(const char *from, size_t max)
{
	char *s = hv_xstrndup(from, max);

	hv_text_flatten(s);
	return s;
}

Hv__HostSetup *host_setup_copy(const Hv__HostSetup *from)
{
	Hv__HostSetup *s = hv_xcalloc(1, sizeof(*s));

	hv__host_setup__init(s);
#define X(name, max) s->name = line(from->name, max);
	HOST_SETUP_TEXTS(X)
#undef X
	s->codes = from->codes;
	s->lacking_at = from->lacking_at;
	return s;
}

bool host_setup_same(const struct cluster *c, const Hv__HostSetup *said,
		     const struct host_setup *known)
{
	Hv__HostSetup merged;
	bool same = true;

	if (!said)
		return true;
	if (!known->hook)
		return false;
	merged = setup_with_known_cpu(c, said, known);
#define X(name, max) same = same && strcmp(merged.name, known->name) == 0;
	HOST_SETUP_TEXTS(X)
#undef X
	return same && merged.codes == known->codes && merged.lacking_at == known->lacking_at;
}

bool host_setup_more_uncopied(const Hv__HostSetup *said, const struct host_setup *known)
{
	char name[HV_NAME_MAX + 1];

	for (const char *list = said ? said->uncopied_vms : ""; cpu_next_name(&list, name);)
		if (!setup_lists(known->uncopied_vms, name))
			return true;
	return false;
}
