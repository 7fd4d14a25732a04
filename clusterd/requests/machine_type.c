/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/machine_type.h"

#include "hypervisor/definition/machine.h"
#include "proto/message.h"
#include "resource/state/cluster_cpu.h"
#include "resource/state/level.h"

#include <string.h>

static const char *machines_of(const struct node *n)
{
	return n->setup.machines ? n->setup.machines : "";
}

static bool lists(const char *list, const char *machine)
{
	char name[HV_NAME_MAX + 1];

	while (cpu_next_name(&list, name))
		if (strcmp(name, machine) == 0)
			return true;
	return false;
}

static bool all_have(const struct cluster *c, const char *machine, bool if_unknown)
{
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (n->configured &&
		    !(*machines_of(n) ? lists(machines_of(n), machine) : if_unknown))
			return false;
	}
	return true;
}

static bool is_of(const char *machine, const char *family)
{
	return hv_name_valid(machine) && strncmp(machine, family, strlen(family)) == 0;
}

static bool newest_common(const struct cluster *c, const char *family, char ret[HV_NAME_MAX + 1])
{
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const char *list = machines_of(cluster_node_at(c, i));

		while (cluster_node_at(c, i)->configured && cpu_next_name(&list, ret))
			if (is_of(ret, family) && all_have(c, ret, false))
				return true;
	}
	return false;
}

void machine_type_pin(const struct cluster *c, char **xml, const char *former)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(*xml), before = tree_read(former);
	const char *family = machine_unversioned(doc);
	_cleanup_free_ char *pinned = NULL;
	char newest[HV_NAME_MAX + 1];

	if (family && is_of(machine_of(before), family))
		pinned = machine_set(*xml, machine_of(before));
	else if (family && newest_common(c, family, newest))
		pinned = machine_set(*xml, newest);
	if (pinned && strlen(pinned) <= HV_XML_MAX)
		message_set(xml, pinned);
}

void machine_type_keep(const struct cluster *c, const struct vm *vm, const char *devices,
		       char **changes)
{
	_cleanup_free_ char *xml = hv_xstrndup((const char *)vm->xml->data, vm->xml->len);
	_cleanup_doc_ xmlDocPtr given = tree_read(xml), now = tree_read(devices), more = NULL;
	const char *family = machine_unversioned(given);
	const char *machine = tree_get(xmlDocGetRootElement(now), "machine", "type");
	struct verdict v = {.rc = HV_OK};
	size_t len;
	char *text;

	if (!gate_open(c, GATE_ALL_KEPT) || !family || !is_of(machine, family) ||
	    !all_have(c, machine, true))
		return;
	more = tree_read(*changes ? *changes : "<changes/>");
	tree_set(tree_add(xmlDocGetRootElement(more), "machine"), NULL, "type", machine);
	text = domain_doc_text(more, &len, &v);
	free(v.why);
	if (!text)
		return;
	free(*changes);
	*changes = text;
}
