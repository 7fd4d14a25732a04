/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `vm cloud-init show` and `set`.
 *
 * cloud-init reads new settings only for a new instance id, and then takes the boot for a first one:
 * it makes new SSH host keys and runs the user data's commands again. So a changed seed gets a new id
 * together with vendor data that keeps the keys, and lists only the modules that the change needs.
 */
#include "base/text.h"
#include "cli/confirm.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/vm/change.h"
#include "cli/vm/cloud_settings.h"
#include "cli/vm/new_vm.h"
#include "proto/guest_os.h"
#include "proto/seed.h"

#include <inttypes.h>
#include <string.h>

#define INSTANCE_ID "instance-id: %s-"
#define KEEPS_KEYS "#cloud-config\nssh_deletekeys: false\n"
/* The modules that run at each boot anyway, and `more`. The network needs no module. */
#define MODULES(more)                                                                              \
	KEEPS_KEYS "cloud_init_modules: [bootcmd, growpart, resizefs, update_hostname, "           \
		   "update_etc_hosts" more "]\n"                                                   \
		   "cloud_config_modules: [disable_ec2_metadata]\n"                                \
		   "cloud_final_modules: [scripts_per_boot, final_message]\n"

/* The steps that the guest repeats; each level includes the ones before it. */
enum repeats { NETWORK, LOGIN, ALL_STEPS, FIRST_BOOT };
static const char *const vendor_data[] = {
    [NETWORK] = MODULES(""),
    [LOGIN] = MODULES(", users_groups, ssh, set_passwords"),
    [ALL_STEPS] = KEEPS_KEYS,
    [FIRST_BOOT] = "",
};

struct edit {
	Hv__ControlResponse *shown;
	struct host_replies replies;
	const Hv__Seed *present;
	json_t *settings; /* of `present` */
	json_t *texts;	  /* owns the values that stand in for options */
};

static void edit_done(struct edit *e)
{
	response_freep(&e->shown);
	host_replies_done(&e->replies);
	json_decref(e->settings);
	json_decref(e->texts);
}

static bool has_seed(const Hv__VmShowResponse *vm)
{
	for (size_t i = 0; i < vm->n_drives; i++)
		if (text_ends(vm->drives[i]->source, "seed.iso"))
			return true;
	return false;
}

static enum hv_rc read_present(struct cli *cli, struct edit *e)
{
	enum hv_rc rc = cli_ask_vm(cli, true, false, &e->shown);

	if (rc != HV_OK)
		return rc;
	if (!has_seed(e->shown->vm_show))
		return cli_fail(cli, HV_NOT_FOUND,
				"change that in the guest; 'vm create' and 'vm clone' give a new "
				"VM such settings",
				"VM " SUBJECT " has no settings for cloud-init", cli->args[0]);
	rc = cli_query_one(cli, &(struct host_query){HV_QUERY_SEED, .vm = cli->args[0]},
			   &e->replies);
	if (rc != HV_OK)
		return rc;
	e->present = e->replies.at[0].body;
	e->settings = cloud_settings_of(e->present);
	e->texts = json_array();
	return HV_OK;
}

/* The text lasts as long as `e`. */
static const char *joined(struct edit *e, const json_t *list)
{
	_cleanup_buffer_ struct buffer b = {0};
	json_t *text;
	size_t i;

	json_array_foreach(list, i, text)
	{
		buffer_join(&b, ", ", "%s", json_string_value(text));
	}
	text = json_text(b.len ? b.data : "");
	json_array_append_new(e->texts, text);
	return json_string_value(text);
}

static const char *setting(struct edit *e, const char *key)
{
	const json_t *value = json_object_get(e->settings, key);

	return json_is_string(value) ? json_string_value(value) : joined(e, value);
}

/* ---- show */

static void show_field(const struct out *o, const char *label, const char *value)
{
	if (*value)
		out_printf(o, PLAIN, "  %-15s %s\n", label, value);
}

static void show_file(const struct out *o, const char *title, const char *text)
{
	_cleanup_free_ char *copy = hv_xstrdup(text);

	if (*text)
		out_printf(o, BOLD, "\n%s\n", title);
	for (char *rest = copy; rest && *rest;)
		out_printf(o, PLAIN, "  %s\n", strsep(&rest, "\n"));
}

static void show_settings(struct cli *cli, struct edit *e)
{
	const struct out *o = &cli->out;
	json_t *item;
	size_t i;

	out_printf(o, BOLD, "cloud-init of %s\n", cli->args[0]);
	json_array_foreach(json_object_get(e->settings, "interfaces"), i, item)
	{
		out_printf(o, PLAIN, "  %-15s %s on %s\n", "address",
			   joined(e, json_object_get(item, "addresses")),
			   json_string_value(json_object_get(item, "mac")));
	}
	show_field(o, "address", *e->present->network_config ? "" : "dhcp");
	show_field(o, "gateway", setting(e, "gateways"));
	show_field(o, "DNS servers", setting(e, "dns"));
	show_field(o, "search domains", setting(e, "dns_search"));
	show_field(o, "user", setting(e, "user"));
	show_field(o, "password",
		   json_is_true(json_object_get(e->settings, "has_password")) ? "is set" : "");
	json_array_foreach(json_object_get(e->settings, "ssh_keys"), i, item)
	{
		show_field(o, "SSH key", json_string_value(item));
	}
	show_file(o, "User data", setting(e, "user_data"));
	show_file(o, "Network configuration", setting(e, "network_config"));
}

enum hv_rc cmd_vm_cloud_init_show(struct cli *cli)
{
	_cleanup_(edit_done) struct edit e = {0};
	enum hv_rc rc = read_present(cli, &e);

	if (rc == HV_OK && cli->options.json)
		json_show(cli, e.shown, json_incref(e.settings), false);
	else if (rc == HV_OK)
		show_settings(cli, &e);
	return rc;
}

/* ---- the network: what is not given stands in for its option, as if the VM were made anew */

static const char *addresses_of(struct edit *e, const char *mac)
{
	json_t *item;
	size_t i;

	json_array_foreach(json_object_get(e->settings, "interfaces"), i, item)
	{
		if (strcasecmp(json_string_value(json_object_get(item, "mac")), mac) == 0)
			return joined(e, json_object_get(item, "addresses"));
	}
	return NULL;
}

/* An interface that has never had settings is left alone, but for the first, which has DHCP. */
static enum hv_rc keep_addresses(struct cli *cli, struct edit *e)
{
	const Hv__VmShowResponse *vm = e->shown->vm_show;
	struct options *o = &cli->options;
	_cleanup_free_ char *list = hv_xasprintf("hvcluster nic list %s", cli->args[0]);
	size_t given = o->ips.count;

	if (given > vm->n_nics || !vm->n_nics)
		return cli_fail(
		    cli, HV_BAD_INPUT, list,
		    "VM " SUBJECT " has %zu interface%s, and each " OPT(
			"--ip") " is for one; addresses of the same interface stand between commas",
		    cli->args[0], vm->n_nics, vm->n_nics == 1 ? "" : "s");
	for (size_t i = 0; i < vm->n_nics && o->macs.count < ARRAY_SIZE(o->macs.items); i++) {
		const char *former = addresses_of(e, vm->nics[i]->mac);

		if (i >= given && !former && i)
			continue;
		if (i >= given)
			o->ips.items[o->ips.count++] = former ? former : "dhcp";
		o->macs.items[o->macs.count++] = vm->nics[i]->mac;
	}
	return HV_OK;
}

static bool has_fixed_address(const struct option_list *ips, bool v6)
{
	for (size_t i = 0; i < ips->count; i++)
		if (strchr(ips->items[i], v6 ? ':' : '.'))
			return true;
	return false;
}

/* The network's name servers then replace the former ones. */
static bool asks_network(const struct option_list *ips)
{
	for (size_t i = 0; i < ips->count; i++)
		if (strstr(ips->items[i], SEED_AUTO) || strstr(ips->items[i], SEED_GATEWAY))
			return true;
	return false;
}

static bool is_none(const struct option_list *list)
{
	return list->count == 1 && (!*list->items[0] || strcmp(list->items[0], "none") == 0);
}

static void keep_list(struct edit *e, const char *key, struct option_list *list)
{
	if (is_none(list))
		list->count = 0;
	else if (!list->count && *setting(e, key))
		list->items[list->count++] = setting(e, key);
}

/* A gateway goes with the last fixed address of its kind. */
static void keep_gateways(struct cli *cli, struct edit *e)
{
	struct option_list *list = &cli->options.gateways;
	json_t *item;
	size_t i;

	if (list->count) {
		list->count = is_none(list) ? 0 : list->count;
		return;
	}
	json_array_foreach(json_object_get(e->settings, "gateways"), i, item)
	{
		const char *gateway = json_string_value(item);

		if (list->count == 2 || !has_fixed_address(&cli->options.ips, strchr(gateway, ':')))
			continue;
		list->items[list->count++] = gateway;
		if (cli->options.given[OPT_IPS])
			cli_notice(
			    cli, NOTICE_UNDERSTOOD,
			    "the gateway stays %s; " OPT("--gateway") " names another, or none",
			    gateway);
	}
}

static enum hv_rc read_network(struct cli *cli, struct edit *e, Hv__VmSpec *spec)
{
	struct options *o = &cli->options;
	bool is_file = *setting(e, "network_config");
	enum hv_rc rc;

	if (o->network_config) {
		rc = cloud_network_read(cli, spec); /* refuses the other options beside it */
		return rc == HV_OK ? cloud_init_read_network(cli, spec) : rc;
	}
	if (!o->ips.count && !o->gateways.count && !o->dns.count && !o->dns_search.count) {
		message_set(&spec->network_config, e->present->network_config);
		return HV_OK;
	}
	if (is_file && !o->ips.count)
		return cli_fail(
		    cli, HV_USAGE,
		    OPT("--network-config FILE") COMMA_OR OPT("--ip") " in place of that file",
		    "the network of VM " SUBJECT " is set by a file of " OPT("--network-config"),
		    cli->args[0]);
	if (is_file)
		cli_notice(cli, NOTICE_CLOUD_INIT,
			   OPT("--ip") " replaces the whole file that " OPT(
			       "--network-config") " has given the VM");
	rc = keep_addresses(cli, e);
	keep_gateways(cli, e);
	if (!asks_network(&o->ips)) {
		keep_list(e, "dns", &o->dns);
		keep_list(e, "dns_search", &o->dns_search);
	}
	return rc == HV_OK ? cloud_network_read(cli, spec) : rc;
}

/* ---- what the guest repeats */

static bool has_booted(const Hv__VmShowResponse *vm)
{
	return vm->has_run || vm->restored || vm->vm->restored_index;
}

/* May the guest still lack the change before this one? Its time ends the instance id. */
static bool may_wait(const struct edit *e)
{
	const Hv__VmInfo *vm = e->shown->vm_show->vm;
	_cleanup_free_ char *start = hv_xasprintf(INSTANCE_ID, vm->uuid);
	const char *time = text_after(e->present->meta_data, start);
	uint64_t changed_ms = time ? strtoull(time, NULL, 10) : 0;

	return vm->booted_wall_ms <= changed_ms || vm->since_wall_ms <= changed_ms;
}

static enum repeats repeats_for(const struct cli *cli, const struct edit *e, const Hv__Seed *seed)
{
	const Hv__VmShowResponse *vm = e->shown->vm_show;
	const struct guest_os *os = guest_os_find(vm->os);
	enum repeats repeats = NETWORK;

	if (cli->options.first_boot || (os && os->hyperv)) /* Cloudbase-Init reads no vendor data */
		return FIRST_BOOT;
	if (strcmp(seed->user_data, e->present->user_data) != 0)
		repeats = cli->options.cloud_init ? ALL_STEPS : LOGIN;
	for (enum repeats r = repeats; r <= ALL_STEPS && may_wait(e); r++)
		if (strcmp(e->present->vendor_data, vendor_data[r]) == 0)
			return r;
	return repeats;
}

static enum hv_rc tell_of_repeats(struct cli *cli, enum repeats repeats, const Hv__Seed *seed)
{
	json_auto_t *config = cloud_user_config(seed->user_data);
	struct loss loss = {0};

	if (repeats == LOGIN)
		cli_notice(cli, NOTICE_CLOUD_INIT,
			   "former users and keys stay in the guest until you delete them there%s",
			   cli->options.password_file ? ""
			   : json_object_get(config, "password")
			       ? ", and the user gets cloud-init's password again"
			       : ", and a password that the user has set there is locked");
	if (repeats >= ALL_STEPS)
		loss_add(
		    &loss,
		    "At its next start %s repeats the steps of a first boot, with all commands, "
		    "files and passwords of its user data. It %s.",
		    cli->args[0],
		    repeats == FIRST_BOOT ? "gets new SSH host keys" : "keeps its SSH host keys");
	if (repeats == ALL_STEPS && !cli->options.cloud_init)
		loss_add(&loss,
			 "The cause is the last change of its user data, which may still wait. "
			 "If the guest has it already, make this change while the VM runs.");
	return confirm_or_refuse(cli, &loss);
}

/* A VM that has not booted keeps its instance id: its first boot does everything. */
static enum hv_rc renew_instance(struct cli *cli, const struct edit *e, Hv__Seed *seed)
{
	const char *rest = strchr(e->present->meta_data, '\n');
	_cleanup_free_ char *meta_data = NULL;
	enum repeats repeats = repeats_for(cli, e, seed);

	if (!has_booted(e->shown->vm_show) && !cli->options.first_boot) {
		cli_notice(cli, NOTICE_UNDERSTOOD,
			   "the VM has not run in this cluster, so its first boot applies this; a "
			   "guest that has "
			   "booted elsewhere ignores it without " OPT("--first-boot"));
		return HV_OK;
	}
	meta_data = hv_xasprintf(INSTANCE_ID "%" PRIu64 "%s", e->shown->vm_show->vm->uuid,
				 format_now_ms(), rest ? rest : "\n");
	message_set(&seed->meta_data, meta_data);
	message_set(&seed->vendor_data, vendor_data[repeats]);
	return tell_of_repeats(cli, repeats, seed);
}

/* ---- set */

static bool sets_network(const struct options *o)
{
	return o->given[OPT_IPS] || o->given[OPT_GATEWAYS] || o->given[OPT_DNS] ||
	       o->given[OPT_DNS_SEARCH] || o->network_config;
}

static enum hv_rc send_seed(struct cli *cli, const struct edit *e, const Hv__VmSpec *spec)
{
	_cleanup_message_ Hv__Seed *seed = message_copy(&e->present->base);
	_cleanup_free_ char *former_sum = seed_sum(e->present);
	Hv__SeedChange seed_change = HV__SEED_CHANGE__INIT;
	Hv__VmChange change = HV__VM_CHANGE__INIT;
	enum hv_rc rc = HV_OK;

	if (cli->options.first_boot || strcmp(seed->user_data, spec->user_data) != 0 ||
	    strcmp(seed->network_config, spec->network_config) != 0) {
		message_set(&seed->user_data, spec->user_data);
		message_set(&seed->network_config, spec->network_config);
		rc = renew_instance(cli, e, seed);
		change.seed = &seed_change;
	}
	seed_change.seed = seed;
	seed_change.former_sum = former_sum;
	seed_change.sets_addresses = sets_network(&cli->options);
	seed_change.addresses = spec->addresses;
	seed_change.n_addresses = spec->n_addresses;
	return rc == HV_OK ? change_send(cli, &change, 1, "changed") : rc;
}

enum hv_rc cmd_vm_cloud_init_set(struct cli *cli)
{
	const struct options *o = &cli->options;
	_cleanup_(edit_done) struct edit e = {0};
	_cleanup_message_ Hv__VmSpec *spec = MESSAGE_NEW(vm_spec);
	enum hv_rc rc;

	if (!sets_network(o) && !cloud_init_is_given(o) && !o->first_boot)
		return cli_fail(
		    cli, HV_USAGE, "hvcluster help vm cloud-init set",
		    "name what is to change, such as " OPT("--ip") " or " OPT("--ssh-key"));
	rc = read_present(cli, &e);
	if (rc != HV_OK || !e.present)
		return rc;
	message_set(&spec->source_xml, e.shown->vm_show->xml);
	message_set(&spec->user_data, e.present->user_data);
	if (guest_os_find(e.shown->vm_show->os))
		message_set(&spec->os, e.shown->vm_show->os);
	if (cloud_init_is_given(o))
		rc = cloud_init_change(cli, spec);
	if (rc == HV_OK)
		rc = read_network(cli, &e, spec);
	return rc == HV_OK ? send_seed(cli, &e, spec) : rc;
}
