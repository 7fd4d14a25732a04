/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The zones of hosts and of the witness. */
#include "resource/controller/admin_zone.h"

#include "base/text.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/zone.h"

struct answer admin_check_zone(const struct cluster *c, const char *zone)
{
	unsigned others = 0;

	if (!*zone || !gate_open(c, GATE_ZONES))
		return answer_ok(0);
	if (!zone_name_valid(zone))
		return answer_no(HV_BAD_INPUT, "a name of letters, digits, '.', '_' and '-'",
				 "that is no name for a zone");
	for (const char *each = NULL; (each = zone_after(c, each));)
		others += !zone_same(each, zone);
	if (others >= ZONES_MAX)
		return answer_no(HV_LIMIT, "one of the zones in " QUOTED_CMD("hvcluster status"),
				 "the cluster has the maximum of %d zones", ZONES_MAX);
	return answer_ok(0);
}

struct answer admin_zone_set(struct cluster *c, const char *actor, const Hv__ZoneSet *cmd)
{
	struct node *n = cmd->witness ? NULL : node_find_name(c, cmd->node);
	char **label = n ? &n->zone : &c->list.device_zone;
	struct answer a;

	if (!n && !cmd->witness)
		return answer_no_node(cmd->node);
	a = admin_check_zone(c, cmd->zone);
	if (a.rc != HV_OK || strcmp(*label ? *label : "", cmd->zone) == 0)
		return a;
	journal_why(c, SEV_NOTICE, "zone of", n ? n->name : "the witness",
		    *label ? *label : ZONE_NONE, *cmd->zone ? cmd->zone : ZONE_NONE,
		    WHY(ADMIN, .subject = actor));
	text_set_optional(label, cmd->zone);
	if (n) {
		node_touch(c, n);
		zones_changed(c);
	}
	return a;
}
