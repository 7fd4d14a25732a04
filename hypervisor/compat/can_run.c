/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/compat/can_run.h"

#include "hypervisor/compat/host_cpu.h"
#include "hypervisor/compat/needs.h"
#include "hypervisor/compat/shaping.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/firewall/firewall.h"
#include "hypervisor/firewall/need.h"
#include "hypervisor/network/networks.h"
#include "hypervisor/xml/xpath.h"
#include "proto/code_list.h"
#include "proto/message.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define OBSTACLES_MAX 32

/* `unmet` may be NULL. */
static _printf_(4, 5) void add(Hv__CanRunAnswer *answer, const struct need *unmet, const char *kind,
			       const char *fmt, ...)
{
	char text[HV_TEXT_MAX];
	Hv__Obstacle *obstacle;
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	hv_text_flatten(text);
	for (size_t i = 0; i < answer->n_obstacles; i++)
		if (strcmp(answer->obstacles[i]->text, text) == 0)
			return;
	if (answer->n_obstacles == OBSTACLES_MAX)
		return;
	obstacle = MESSAGE_NEW(obstacle);
	message_set(&obstacle->kind, kind);
	message_set(&obstacle->text, text);
	message_set(&obstacle->subject, unmet ? need_subject(unmet) : "");
	obstacle->codes = CODE_KNOWN | (!unmet ? 0 : unmet->answered ? unmet->codes : CODE_SILENT);
	MESSAGE_APPEND(answer, obstacles, obstacle);
}

void can_run_done(Hv__CanRunAnswer *answer)
{
	for (size_t i = 0; i < answer->n_obstacles; i++)
		hv__obstacle__free_unpacked(answer->obstacles[i], NULL);
	free(answer->obstacles);
}

/* `guest`: the name of a VM that runs, else NULL. */
static void add_unmet(Hv__CanRunAnswer *answer, const struct need_list *needs, const char *guest)
{
	bool hangs = false;

	for (const struct need *n = needs->at; n < needs->at + needs->count; n++) {
		const char *topic = need_topic(n->kind);

		if (n->obstacle && n->kind == NEED_MEDIUM && guest) {
			add(answer, n, topic,
			    "%.380s ('hvcluster media eject %.64s' empties the drive)", n->obstacle,
			    guest);
		} else if (n->obstacle && n->kind == NEED_BRIDGE && networks_exclude(n->value)) {
			add(answer, n, "excluded", "%s", n->obstacle);
		} else if (n->obstacle) {
			add(answer, n, topic, "%s", n->obstacle);
		} else if (!n->answered && need_is_path(n->kind) && !hangs) {
			add(answer, n, topic, "the storage of %s does not answer", n->value);
			hangs = true;
		}
	}
}

static bool has_link_on(xmlDocPtr doc, const char *bridge)
{
	TREE_NAMED (nic, tree_section(doc, "devices"), "interface")
		if (tree_is(nic, "source", "bridge", bridge) &&
		    !tree_is(nic, "link", "state", "down"))
			return true;
	return false;
}

/* A guest that has no link on a bridge loses none by its move. */
static void waive_links(xmlDocPtr doc, struct need_list *needs)
{
	for (struct need *n = needs->at; n < needs->at + needs->count; n++)
		if (n->kind == NEED_BRIDGE && n->obstacle && !has_link_on(doc, n->value) &&
		    networks_lack_only_link(n->value))
			free(steal_ptr(n->obstacle));
}

static void read_needs(const Hv__CanRunQuery *q, xmlDocPtr doc, const char *xml,
		       struct need_list *needs)
{
	_cleanup_kept_ struct kept_list kept = {0};

	if (q->definition_only && xml) {
		needs_add(needs, NEED_DEFINITION, xml);
	} else if (q->starts && xml) {
		kept_read_doc(doc, &kept);
		needs_read_next(doc, &kept, needs);
		needs_add(needs, NEED_DEFINITION, xml);
	} else {
		needs_read(q, doc, needs);
	}
}

void can_run(virConnectPtr v, const Hv__CanRunQuery *q, Hv__CanRunAnswer *ret)
{
	_cleanup_free_ char *xml = NULL, *note = NULL, *why = NULL, *guest = NULL, *uuid = NULL;
	_cleanup_needs_ struct need_list needs = {0};
	_cleanup_doc_ xmlDocPtr doc = NULL;

	hv__can_run_answer__init(ret);
	if (!q->running && domain_xml_prepare(q->xml, strlen(q->xml), host_has_kvm(), &xml, &note,
					      &why) != HV_OK) {
		add(ret, NULL, "definition", "%s", why);
		return;
	}
	doc = tree_read(q->running ? q->xml : xml);
	guest = q->running ? xpath_first(doc, "/domain/name") : NULL;
	read_needs(q, doc, xml, &needs);
	uuid = q->definition_only ? NULL : xpath_first(doc, "/domain/uuid");
	if (uuid && firewall_filters(uuid))
		firewall_needs_read(doc, &needs);
	needs_probe(v, &needs);
	if (q->running)
		waive_links(doc, &needs);
	add_unmet(ret, &needs, guest);
	why = q->tries_shaping ? shaping_obstacle(doc) : NULL;
	if (why)
		add(ret, NULL, need_topic(NEED_PROGRAM), "%s", why);
}
