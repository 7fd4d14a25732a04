/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/event_log.h"

#include "base/journald.h"
#include "clusterd/process/logging.h"
#include "resource/state/journal.h"
#include "proto/event_object.h"

static void log_line(const struct journal_line *l, const struct node *n, uint8_t level)
{
	struct journal_subject subject = journal_subject(l->object);
	_cleanup_free_ char *index = hv_xasprintf("%llu", (unsigned long long)l->index);
	_cleanup_free_ char *object = event_object_shown(l->object);
	const struct journald_field fields[] = {
	    {"HVCLUSTER_KIND", subject.kind}, {"HVCLUSTER_OBJECT", l->object},
	    {"HVCLUSTER_VM", subject.vm},     {"HVCLUSTER_NODE", n ? n->name : subject.node},
	    {"HVCLUSTER_FROM", l->from},      {"HVCLUSTER_TO", l->to},
	    {"HVCLUSTER_CAUSE", l->cause},    {"HVCLUSTER_INDEX", index},
	    {"HVCLUSTER_SOURCE", l->source},  {"HVCLUSTER_TARGET", l->target},
	};

	journald_set_fields(fields, ARRAY_SIZE(fields));
	qb_log(level, "%s: %s -> %s: %s", object, *l->from ? l->from : "-", *l->to ? l->to : "-",
	       l->cause);
	journald_set_fields(NULL, 0);
}

void event_log(const struct cluster *c, const struct action *a, bool replayed)
{
	static const uint8_t levels[] = {[SEV_INFO] = LOG_INFO,
					 [SEV_NOTICE] = LOG_NOTICE,
					 [SEV_WARNING] = LOG_WARNING,
					 [SEV_ERROR] = LOG_ERR};
	const struct journal_line *l = cluster_journal(c, a->op);

	if (l)
		log_line(l, cluster_node(c, a->node), replayed ? LOG_DEBUG : levels[l->severity]);
}
