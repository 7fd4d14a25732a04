/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the NICs of a command, and what it asks for them. */
#include "clusterd/firewall/prepare.h"
#include "clusterd/network/prepare.h"
#include "clusterd/network/wishes.h"
#include "hypervisor/definition/given_addresses.h"
#include "proto/granted.h"
#include "proto/message.h"
#include "proto/seed.h"
#include "resource/controller/task/trash.h"

struct nic_settings nic_settings_take(Hv__VmChange *change)
{
	struct nic_settings taken = {0};
	size_t kept = 0;

	if (strcmp(change->verb, "nic add") != 0 && strcmp(change->verb, "nic set") != 0)
		return taken;
	for (size_t i = 0; i < change->n_settings; i++) {
		Hv__KeyValue *s = change->settings[i];

		if (strcmp(s->key, "ip") == 0 || strcmp(s->key, "serves") == 0) {
			text_set(*s->key == 'i' ? &taken.ip : &taken.serves, s->value);
			message_freep(&s);
		} else {
			change->settings[kept++] = s;
		}
	}
	change->n_settings = kept;
	return taken;
}

void nic_settings_done(struct nic_settings *s)
{
	free(s->ip);
	free(s->serves);
}

static struct vm_nics nics_in(const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);

	return vm_nics_of(doc);
}

static void begin(struct wishing *w)
{
	static const struct vm_nics none;

	while (!kept_cache_fill(kept_cache_main(), w->c))
		continue;
	w->present_nics = w->vm ? kept_cache_nics(kept_cache_main(), w->vm) : &none;
	nic_addresses_read(w->vm ? w->vm->nic_addresses : NULL, &w->present);
	w->wishes = MESSAGE_NEW(nic_wishes);
}

/* A NIC that the command removes keeps its entry, since the command may fail. */
static void keep_present(struct wishing *w, const struct vm_nics *planned)
{
	for (const struct vm_nic *nic = w->present_nics->at;
	     nic < w->present_nics->at + w->present_nics->count; nic++) {
		const struct vm_nic *later = vm_nics_find(planned, nic->mac);

		if (!later || strcmp(later->bridge, nic->bridge) != 0)
			wish_for_nic(w, nic, 0, &(struct nic_ask){0});
	}
}

/* A command that concerns no address stays as earlier releases know it. */
static enum hv_rc finish(struct wishing *w, enum hv_rc rc, bool is_needed, Hv__NicWishes **field)
{
	_cleanup_message_ Hv__NicWishes *wishes = w->wishes;

	for (size_t i = 0; i < wishes->n_nics; i++)
		is_needed |= wishes->nics[i]->n_addresses || wishes->nics[i]->sets_serves;
	message_freep(field);
	*field = NULL;
	if (rc != HV_OK || !is_needed)
		return rc;
	if (!gate_open(w->c, GATE_SUBNETS))
		return command_refuse_closed(w->c, GATE_SUBNETS, w->plan);
	*field = steal_ptr(wishes);
	return HV_OK;
}

static bool gives_address(const Hv__NicWish *wish)
{
	for (size_t i = 0; i < wish->n_addresses; i++)
		if (wish->addresses[i]->n_choices)
			return true;
	return false;
}

/* For the latest wish. */
static void warn_of_untold_guest(struct wishing *w)
{
	const Hv__NicWish *wish = w->wishes->nics[w->wishes->n_nics - 1];

	if (gives_address(wish) && !w->returns &&
	    !cluster_network(w->c, wish->network)->subnets.dhcp)
		command_plan_warn(w->plan,
				  hv_xasprintf("network %s has no DHCP server of the cluster, "
					       "so the guest must be given the address that "
					       "'hvcluster nic list %s' shows",
					       wish->network, w->name));
}

static bool changes_address(const Hv__AddressChoice *choice, const struct nic_address *had)
{
	const struct ip_address *former =
	    had && had->ip[!!choice->ipv6].family ? &had->ip[!!choice->ipv6] : NULL;

	return former ? !choice->n_choices || strcmp(choice->choices[0], ip_text(former).text) != 0
		      : choice->n_choices;
}

/* `ip` is an address, or SEED_AUTO. */
static void note_in(char **xml, const char *mac, const char *ip)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(*xml);

	given_addresses_add(doc, mac, ip, "");
	free(*xml);
	*xml = tree_text(xmlDocGetRootElement(doc));
}

static bool is_seeded_by_log(const char *xml, const struct vm_nic *nic)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);

	return *nic->mac && given_address_is_auto(doc, nic->mac);
}

/* The seed keeps its address, so that stays taken, as one of `--ip` does. */
static enum hv_rc keep_seeded(struct wishing *w, const struct vm_nic *nic,
			      const struct ip_address *former, Hv__VmChange *change)
{
	struct ip_address noted;

	if (!is_seeded_by_log(change->xml, nic))
		return HV_OK;
	if (w->by_owner) {
		command_plan_text(
		    w->plan,
		    "no grant allows another address for a guest that has %s from cloud-init",
		    ip_text(former).text);
		w->plan->hint = GRANTED_HINT;
		return HV_NOT_PERMITTED;
	}
	for (size_t i = 0; i < nic->given.count; i++)
		if (ip_read(nic->given.at[i], &noted) && noted.family == former->family)
			return HV_OK;
	note_in(&change->xml, nic->mac, ip_text(former).text);
	return HV_OK;
}

/* The guest takes the address of its former network along: in its memory, or in its seed. */
static bool brings_address(const struct wishing *w, const struct vm_nic *nic, const char *xml)
{
	return strcmp(vm_nics_find(w->present_nics, nic->mac)->bridge, nic->bridge) != 0 &&
	       (w->vm->node || nic->given.count || is_seeded_by_log(xml, nic));
}

/* For the latest wish, about a NIC that the VM has. Its definition may stay the same, so the task's text tells the change. */
static enum hv_rc follow_change(struct wishing *w, const struct vm_nic *nic, Hv__VmChange *change)
{
	const Hv__NicWish *wish = w->wishes->nics[w->wishes->n_nics - 1];
	const struct nic_address *had =
	    nic_addresses_find(&w->present, nic->mac, cluster_network(w->c, wish->network));
	bool moves = false;
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < wish->n_addresses; i++) {
		const Hv__AddressChoice *choice = wish->addresses[i];

		if (!changes_address(choice, had))
			continue;
		moves = true;
		if (had && had->ip[!!choice->ipv6].family)
			rc = keep_seeded(w, nic, &had->ip[!!choice->ipv6], change);
	}
	if (!*change->note &&
	    (moves || (wish->sets_serves && wish->serves != (had ? had->serves : 0))))
		message_set(&change->note,
			    moves ? "its address is changed" : "what it serves is changed");
	if ((moves && gives_address(wish) && (had || w->vm->node)) ||
	    ((moves ? gives_address(wish) : had && (had->ip[0].family || had->ip[1].family)) &&
	     brings_address(w, nic, change->xml)))
		command_plan_warn(w->plan,
				  hv_xasprintf("a guarded guest is cut off until it uses the new "
					       "address. With DHCP that takes "
					       "up to an hour, or a restart; with cloud-init it "
					       "needs 'hvcluster vm cloud-init "
					       "set %s --ip auto'",
					       w->name));
	return rc;
}

/* Without a name it is the one that only `planned` has. */
static const struct vm_nic *nic_of_change(const struct wishing *w, const struct vm_nics *planned,
					  const char *name)
{
	for (size_t i = 0; !*name && i < planned->count; i++)
		if (!vm_nics_find(w->present_nics, planned->at[i].mac))
			return &planned->at[i];
	return vm_nics_find(planned, name);
}

enum hv_rc prepare_addresses_of_change(const struct cluster *c, Hv__VmTask *task,
				       Hv__VmChange *change, const struct nic_settings *settings,
				       struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, task->name);
	const bool sets_seed = change->seed && change->seed->seed && change->seed->sets_addresses;
	struct wishing w = {c, vm, vm->name, vm->project, plan->by_owner, .plan = plan};
	_cleanup_vm_nics_ struct vm_nics planned = {0};
	struct nic_ask typed = {0};
	_cleanup_free_ char *fault = nic_ask_of_settings(settings->ip, settings->serves, &typed);
	const struct vm_nic *named;
	enum hv_rc rc = HV_OK;

	if (fault) {
		command_plan_text(plan, AS_WORDED, fault);
		plan->hint = "hvcluster help nic set";
		return HV_BAD_INPUT;
	}
	if (!sets_seed && !text_starts(change->verb, "nic ") &&
	    strcmp(change->verb, "vm edit") != 0)
		return HV_OK;
	planned = nics_in(change->xml);
	begin(&w);
	named =
	    settings->ip || settings->serves ? nic_of_change(&w, &planned, change->device) : NULL;
	for (size_t i = 0; rc == HV_OK && i < planned.count; i++) {
		const struct vm_nic *nic = &planned.at[i];
		struct nic_ask ask = named && nic == named ? typed : (struct nic_ask){0};

		if (sets_seed)
			nic_ask_of_seed(change->seed->seed->network_config, nic->mac, &ask);
		rc = wish_for_nic(&w, nic, (uint32_t)i + 1, &ask);
		if (rc == HV_OK && !ask.is_seeded)
			warn_of_untold_guest(&w);
		if (rc == HV_OK && !ask.is_seeded && vm_nics_find(w.present_nics, nic->mac))
			rc = follow_change(&w, nic, change);
		if (rc == HV_OK && ask.is_seeded && ask.any)
			note_in(&change->xml, nic->mac, SEED_AUTO);
	}
	keep_present(&w, &planned);
	return finish(&w, rc, sets_seed && vm->nic_addresses, &task->nic_wishes);
}

/* A NIC that comes back has its address still, unless another VM has got that meanwhile. */
enum hv_rc prepare_addresses_of_revert(const struct cluster *c, const struct vm *vm,
				       Hv__VmTask *task, const char *xml, struct command_plan *plan)
{
	struct wishing w = {c, vm, vm->name, vm->project, plan->by_owner, .plan = plan};
	_cleanup_vm_nics_ struct vm_nics planned = nics_in(xml);
	enum hv_rc rc = HV_OK;

	begin(&w);
	for (size_t i = 0; rc == HV_OK && i < planned.count; i++) {
		rc = wish_for_nic(&w, &planned.at[i], (uint32_t)i + 1, &(struct nic_ask){0});
		if (rc == HV_OK && gives_address(w.wishes->nics[i]))
			command_plan_warn(
			    plan,
			    hv_xasprintf("NIC %zu comes back, and gets a new address on network %s "
					 "(see 'hvcluster nic list %s'): a guarded guest is cut "
					 "off until it uses that one",
					 i + 1, w.wishes->nics[i]->network, vm->name));
	}
	keep_present(&w, &planned);
	return finish(&w, rc, false, &task->nic_wishes);
}

/* ---- a new or restored VM */

static void read_former(const Hv__VmAdd *add, const Hv__VmFiles *files, struct nic_addresses *ret)
{
	_cleanup_message_ Hv__TrashReturn *back = files ? untrash_way(files) : NULL;
	const Hv__BackupSource *point = back	? back->record->attributes
					: files ? files->backup
						: NULL;

	for (size_t i = 0; point && i < point->n_attribute_keys && i < point->n_attribute_values;
	     i++)
		if (strcmp(point->attribute_keys[i], NIC_ADDRESSES_KEY) == 0)
			nic_addresses_read(point->attribute_values[i], ret);
	for (size_t i = 0; add && add->restored && i < add->n_attributes; i++)
		if (strcmp(add->attributes[i]->key, NIC_ADDRESSES_KEY) == 0)
			nic_addresses_read(add->attributes[i]->value, ret);
}

static bool makes_seed(const Hv__VmFiles *files)
{
	for (size_t i = 0; i < files->n_files; i++)
		if (files->files[i]->kind == HV__NEW_FILE__KIND__SEED)
			return true;
	return false;
}

/* `add` is NULL for a restore in place, and `files` for `vm add`. */
static enum hv_rc wish_for_new_nic(struct wishing *w, Hv__VmAdd *add, const Hv__VmFiles *files,
				   const struct vm_nic *nic, uint32_t number)
{
	const bool has_default_seed = files && !*files->network_config && makes_seed(files);
	const struct network *net = cluster_network_on(w->c, nic->bridge);
	struct nic_ask ask = {0};
	enum hv_rc rc;

	nic_ask_of_seed(files ? files->network_config : "", nic->mac, &ask);
	ask.none = add && !files && !w->returns && net && net->subnets.n_of && !nic->given.count &&
		   is_seeded_by_log(add->xml, nic);
	if (ask.none)
		command_plan_warn(w->plan, hv_xasprintf("cloud-init sets an address on network %s "
							"that the cluster does not know: give it "
							"with 'hvcluster nic set %s %u ip=ADDRESS'",
							net->name, w->name, number));
	rc = wish_for_nic(w, nic, number, &ask);
	if (rc != HV_OK)
		return rc;
	if (add && !w->returns && (ask.any || has_default_seed) &&
	    gives_address(w->wishes->nics[w->wishes->n_nics - 1]))
		note_in(&add->xml, nic->mac, SEED_AUTO);
	else if (!ask.is_seeded && !has_default_seed)
		warn_of_untold_guest(w);
	return HV_OK;
}

/* A copy from the trash has new MAC addresses and so new addresses, but the original's disks and seed. */
static void warn_of_copied_addresses(struct wishing *w, const struct vm_nics *planned)
{
	for (const struct nic_address *e = w->former.at; e < w->former.at + w->former.count; e++) {
		const struct network *net = cluster_network(w->c, e->network);
		const struct ip_address *ip = &e->ip[!e->ip[0].family];
		bool is_on = false;

		for (size_t i = 0; net && i < planned->count; i++)
			is_on |= strcmp(planned->at[i].bridge, net->bridge) == 0;
		if (is_on && ip->family && !vm_nics_find(planned, e->mac))
			warn_of_lost_address(w, ip, e->network, "it is a new VM");
	}
}

enum hv_rc prepare_addresses_of_vm(const struct cluster *c, Hv__Command *cmd,
				   struct command_plan *plan)
{
	Hv__VmTask *task = cmd->body_case == HV__COMMAND__BODY_VM_TASK ? cmd->vm_task : NULL;
	Hv__VmAdd *add = cmd->body_case == HV__COMMAND__BODY_VM_ADD ? cmd->vm_add
			 : task					    ? task->create
								    : NULL;
	const struct vm *vm =
	    task && strcmp(task->kind, "replace") == 0 ? cluster_vm_by_name(c, task->name) : NULL;
	_cleanup_message_ Hv__VmFiles *files =
	    task && (add || vm) ? message_unpack(&hv__vm_files__descriptor, task->data) : NULL;
	const Hv__Replacement *replacement = vm && files ? files->replacement : NULL;
	struct wishing w = {c, vm, .by_owner = plan->by_owner, .plan = plan};
	_cleanup_vm_nics_ struct vm_nics planned = {0};
	enum hv_rc rc = HV_OK;

	if ((!add && !replacement) || (task && task->tests_replica))
		return HV_OK;
	w.name = add ? add->name : vm->name;
	w.project = add ? add->project : vm->project;
	w.returns = !add || add->restored ||
		    (files && (files->backup || files->from_trash.len) && !task->new_uuid);
	planned = nics_in(add ? add->xml : replacement->xml);
	if (!planned.count)
		return HV_OK;
	begin(&w);
	read_former(add, files, &w.former);
	for (size_t i = 0; rc == HV_OK && i < planned.count; i++)
		rc = wish_for_new_nic(&w, add, files, &planned.at[i], (uint32_t)i + 1);
	if (rc == HV_OK && !w.returns && files && files->from_trash.len)
		warn_of_copied_addresses(&w, &planned);
	keep_present(&w, &planned);
	return finish(&w, rc, false, task ? &task->nic_wishes : &add->nic_wishes);
}
