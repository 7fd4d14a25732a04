/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/compat/shaping.h"

#include "hypervisor/xml/xpath.h"
#include "storage/program.h"

#include <string.h>

#define TRY_MS 10000
#define RATE "/domain/devices/interface/bandwidth/"

static const struct {
	const char *path, *modules, *commands;
} directions[] = {
    {RATE "inbound", "sch_htb, sch_sfq and cls_fw",
     "qdisc add dev lo root handle 1: htb default 1\n"
     "class add dev lo parent 1: classid 1:1 htb rate 1mbit\n"
     "qdisc add dev lo parent 1:1 sfq\n"
     "filter add dev lo parent 1: protocol all handle 1 fw flowid 1:1\n"},
    {RATE "outbound", "sch_ingress, cls_u32 and act_police",
     "qdisc add dev lo ingress\n"
     "filter add dev lo parent ffff: protocol all u32 match u32 0 0 police rate 1mbit burst 64kb "
     "drop\n"},
};

/* The kernel loads these modules on demand, so only a try tells. It has a namespace of its own. */
char *shaping_obstacle(xmlDocPtr doc)
{
	static const char *const argv[] = {"unshare", "--net", "tc", "-batch", "-", NULL};

	for (size_t i = 0; i < ARRAY_SIZE(directions); i++) {
		const char *input = directions[i].commands;
		_cleanup_free_ char *why = NULL;

		if (xpath_node(doc, directions[i].path) &&
		    program_run(program_start(argv, input, strlen(input)), TRY_MS, &why) != HV_OK)
			return hv_xasprintf(
			    "a limit on %s traffic needs tc and the kernel's %s (%s)",
			    directions[i].path + strlen(RATE), directions[i].modules, why);
	}
	return NULL;
}
