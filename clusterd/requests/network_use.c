/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/network_use.h"

#include "base/text.h"
#include "clusterd/network/prepare.h"
#include "clusterd/requests/vm_xml.h"
#include "hypervisor/xml/tree.h"
#include "proto/message.h"
#include "proto/network_name.h"
#include "proto/query_kind.h"
#include "resource/state/network.h"

static void resolve(const struct cluster *c, char **word)
{
	const struct network *net = cluster_network(c, *word);

	if (net)
		message_set(word, net->bridge);
}

void network_resolve_query(const struct cluster *c, Hv__Query *query)
{
	_cleanup_message_ ProtobufCMessage *body = NULL;
	Hv__VmSpec *spec;

	if (query->kind != HV_QUERY_VM_PLAN && query->kind != HV_QUERY_BACKUP_PLAN)
		return;
	body = message_unpack(query_kind_find(query->kind)->request, query->body);
	spec =
	    query->kind == HV_QUERY_VM_PLAN ? (Hv__VmSpec *)body : ((Hv__BackupQuery *)body)->spec;
	if (!spec || !spec->n_networks)
		return;
	for (size_t i = 0; i < spec->n_networks; i++)
		resolve(c, &spec->networks[i]);
	free(query->body.data);
	query->body = message_pack(body);
}

void network_resolve_change(const struct cluster *c, Hv__VmChange *change)
{
	if (strcmp(change->verb, "nic add") == 0)
		resolve(c, &change->source);
	for (size_t i = 0; strcmp(change->verb, "nic set") == 0 && i < change->n_settings; i++) {
		if (strcmp(change->settings[i]->key, "network") == 0)
			message_set(&change->settings[i]->key, "bridge");
		if (strcmp(change->settings[i]->key, "bridge") == 0)
			resolve(c, &change->settings[i]->value);
	}
}

/* ---- which VMs use a network */

static bool has_word(const struct content *text, const char *word)
{
	return text && memmem(text->data, text->len, word, strlen(word));
}

/* Only a definition that has the word is parsed. A task may be about to connect the VM. */
static bool is_on(const struct vm *vm, const char *bridge)
{
	_cleanup_free_ char *quoted = hv_xasprintf("bridge=\"%s\"", bridge);
	_cleanup_values_ struct xpath_values bridges = {0};

	if (vm->task && has_word(vm->task->data, quoted))
		return true;
	if (has_word(vm->xml, bridge) || has_word(vm->changes, bridge))
		bridges = vm_xml_bridges(vm);
	return texts_have(bridges.at, bridges.count, bridge);
}

static bool is_mapped(const struct vm *vm, const char *name)
{
	for (size_t i = 0; vm_replica(vm) && i < vm->replica->settings.n_bridges; i++)
		if (strcmp(vm->replica->settings.bridges[i].from, name) == 0)
			return true;
	return false;
}

bool network_name_is_used(const struct cluster *c, const char *name)
{
	for (size_t i = 0; i < cluster_vm_count(c); i++)
		if (is_on(cluster_vm_at(c, i), name))
			return true;
	return false;
}

enum hv_rc prepare_network_remove(const struct cluster *c, const Hv__NetworkRemove *remove,
				  struct command_plan *plan)
{
	const struct network *net = cluster_network(c, remove->name);

	for (size_t i = 0; net && i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		bool may_stay = !net->vlan && !net->vni && !is_mapped(vm, net->name);

		if ((may_stay && remove->force) || !is_on(vm, net->bridge))
			continue;
		command_plan_text(plan, "VM " SUBJECT " is on network " SUBJECT, vm->name,
				  net->name);
		command_plan_hint(
		    plan, CMD("hvcluster nic list %s") ", then 'nic set' or 'nic remove'%s",
		    vm->name,
		    may_stay ? "; with " OPT("--force") " the VMs stay on the bridge" : "");
		return HV_REFUSED;
	}
	if (net && remove->force && !net->vlan && !net->vni)
		warn_of_ending_leases(c, net, plan);
	return HV_OK;
}

static const char *bridge_of(xmlNodePtr nic)
{
	return tree_get(nic, "source", "bridge");
}

/* The MTU that the guest gets at its start (hypervisor/network/private_nic.c); "": none. The caller frees. */
static char *told_mtu(const struct cluster *c, xmlNodePtr nic)
{
	const struct network *net = cluster_network_on(c, bridge_of(nic));

	if (!network_bridge_is_private(bridge_of(nic)))
		return hv_xstrdup(tree_get(nic, "mtu", "size"));
	return net && net->mtu && net->mtu != ETHERNET_MTU &&
		       text_starts(tree_get(nic, "model", "type"), "virtio")
		   ? hv_xasprintf("%u", net->mtu)
		   : hv_xstrdup("");
}

static bool changes_mtu(const struct cluster *c, xmlNodePtr before, xmlNodePtr after)
{
	_cleanup_free_ char *had = told_mtu(c, before), *gets = told_mtu(c, after);

	return (network_bridge_is_private(bridge_of(before)) ||
		network_bridge_is_private(bridge_of(after))) &&
	       strcmp(bridge_of(before), bridge_of(after)) != 0 && strcmp(had, gets) != 0;
}

enum hv_rc network_check_mtus(const struct cluster *c, const char *present, const char *planned,
			      struct command_plan *plan)
{
	const bool matters =
	    strstr(present, PRIVATE_BRIDGE_PREFIX) || strstr(planned, PRIVATE_BRIDGE_PREFIX);
	_cleanup_doc_ xmlDocPtr now = matters ? tree_read(present) : NULL;
	_cleanup_doc_ xmlDocPtr then = matters ? tree_read(planned) : NULL;

	TREE_NAMED (nic, tree_section(then, "devices"), "interface") {
		xmlNodePtr before = *device_key(nic) ? device_find(now, device_key(nic)) : NULL;

		if (before && changes_mtu(c, before, nic)) {
			command_plan_text(plan, NEEDS_OTHER_MTU, device_key(nic));
			plan->hint = OTHER_MTU_WAYS;
			return HV_REFUSED;
		}
	}
	return HV_OK;
}
