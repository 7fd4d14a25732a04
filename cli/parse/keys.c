/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/parse/keys.h"

#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/output/format.h"
#include "cli/parse/types.h"
#include "proto/firewall_rule.h"
#include "proto/resource_keys.h"
#include "proto/tags.h"
#include "resource/controller/vm/vm_attribute.h"

#include <inttypes.h>
#include <string.h>

/* clang-format off */
/* Choices, plain numbers and durations of settings and attributes follow from their own tables. */
static const struct {
	const char *names, *form;
} forms[] = {
	{"guest_admins,operators,viewers", "GROUP"},
	{"migration_bandwidth", "RATE|off"},
	{"migration_network", "IP/PREFIX"},
	{"vm_folder", "FOLDER"},
	{"disk_witness", "STORAGE"},
	{"vm_storage", "STORAGE"},
	{"backup_skip", "DISK,...|none"},
	{"max_relocate,cpu_limit", "N|unlimited"},
	{"memory_ceiling,memory_floor", "SIZE|off"},
	{"priority,memory_priority", "PRIORITY"},
	{"notes", "TEXT"},
	{"tags", "TAG,...|none"},
	{"memory,max_memory", "SIZE"},
	{"hugepages", "PAGES"},
	{"devices", "TEXT"},
	{"firewall", "FIREWALL_GROUP,...|none"},
	{"guard", "GUARDS"},
	{"nic_addresses", "TEXT"},
	{"nic_guards", "TEXT"},
	{"vcpus,max_vcpus,drives", "N"},
	{"cpu_weight,io_weight", "N|default"},
	{"os", "linux|windows|other"},
	{"cpu_model", "cluster|host-model|host-passthrough"},
	{"firmware", "bios|uefi"},
	{"secure_boot,tpm", "on|off"},
	{"boot", "ORDER"},
};

static const struct key device_keys[] = {
	{"storage", "the storage that has the disk", "STORAGE"},
	{"file", "the new disk's file", "PATH"},
	{"image", "a disk image of any format, which is converted to the new disk", "PATH"},
	{"format", "the image's format: qcow2, raw", "qcow2|raw"},
	{"readonly", "the guest cannot write to the disk: on, off", "on|off"},
	{"target", "the new disk's name, such as vdc (default: the first free one)", "NAME"},
	{"bus", "how the disk is attached: virtio, sata, scsi", "virtio|sata|scsi"},
	{"iops", "the most requests a second, or unlimited", "N|unlimited"},
	{"throughput", "the most bytes a second, or unlimited", "RATE|unlimited"},
	{"network", "the named network or bridge of the interface", "NETWORK|BRIDGE"},
	{"bridge", "the same as network", "NETWORK|BRIDGE"},
	{"mac", "the interface's MAC address", "MAC"},
	{"model", "the adapter that the guest sees", "MODEL"},
	{"link", "whether the cable is plugged in: up, down", "up|down"},
	{"inbound", "the most bytes a second to the guest, or unlimited", "RATE|unlimited"},
	{"outbound", "the most bytes a second from the guest, or unlimited", "RATE|unlimited"},
	{"guard", "this interface's guards: " GUARDS_FORM "; vm: those of the VM", "GUARDS"},
	{"addresses", "the guest's IP addresses or networks, with commas, or none", "TEXT"},
	{"ip", "its address from the network's subnet: an address, auto, gateway or none", "TEXT"},
	{"serves", "lifts those guards while it is on this network: dhcp, router, both with a comma, or none", "TEXT"},
};

static const struct {
	const char *typed, *names;
} synonyms[] = {
	{"cpu,cpus,cores,sockets,processors,smp", "vcpus"},
	{"ram,mem", "memory"},
	{"maxmem,maxmemory", "max_memory,max-memory"},
	{"balloon", "memory_floor"},
	{"description,desc,comment,notes", "notes,description"},
	{"iso,cd,dvd", "cdrom"},
	{"network,bridge,nic,net0", "net"},
	{"size,disk-size", "disk"},
	{"ostype,os-type,os-variant", "os"},
	{"bios,uefi", "firmware"},
	{"host,node,target", "host,on,to"},
	{"bwlimit,rate", "bandwidth,throughput,migration_bandwidth"},
	{"macaddr", "mac"},
	{"tag", "tags"},
};

static const struct {
	const char *suffix, *form;
} units[] = {{"_s", "TIME"}, {"_ms", "TIME_MS"}, {"_days", "DAYS"}};
/* clang-format on */

/* NULL: the key is no duration. */
static const char *form_by_suffix(const char *name)
{
	const char *suffix = strrchr(name, '_');

	for (size_t i = 0; suffix && i < ARRAY_SIZE(units); i++)
		if (strcmp(suffix, units[i].suffix) == 0)
			return units[i].form;
	return NULL;
}

static struct key named_key(const char *name, const char *help)
{
	const char *form = form_by_suffix(name);
	struct key key = {name, help, ""};

	for (size_t i = 0; !form && i < ARRAY_SIZE(forms); i++)
		if (tags_have(forms[i].names, name))
			form = forms[i].form;
	snprintf(key.form, sizeof(key.form), "%s", form ? form : "");
	return key;
}

static void take_form_of_table(struct key *key, size_t i, char *(*choice)(size_t, size_t),
			       enum hv_rc (*check)(const char *, const char *, const char **))
{
	_cleanup_buffer_ struct buffer words = {0};
	const char *help;
	size_t n = 0;

	for (char *word; (word = choice(i, n++)); free(word))
		buffer_join(&words, "|", "%s", word);
	hv_assert(words.len < sizeof(key->form));
	if (words.len)
		snprintf(key->form, sizeof(key->form), "%s", words.data);
	else if (!*key->form && check(key->name, "1", &help) == HV_OK &&
		 check(key->name, "x", &help) != HV_OK)
		snprintf(key->form, sizeof(key->form), "N");
}

/* Resources come first, because they are changed most often. */
static bool vm_key_at(size_t i, struct key *ret)
{
#define X(key, help) {#key, help},
	static const char *const resources[][2] = {RESOURCE_KEYS(X)};
#undef X

	if (i < ARRAY_SIZE(resources)) {
		*ret = named_key(resources[i][0], resources[i][1]);
		return true;
	}
	i -= ARRAY_SIZE(resources);
	if (i >= vm_attribute_count())
		return false;
	*ret = named_key(vm_attribute_at(i)->key, vm_attribute_at(i)->help);
	take_form_of_table(ret, i, vm_attribute_choice, vm_attribute_check);
	return true;
}

bool key_at(const char *keys, size_t i, struct key *ret)
{
	if (!keys)
		return false;
	if (strcmp(keys, VM_KEYS) == 0)
		return vm_key_at(i, ret);
	if (strcmp(keys, CLUSTER_KEYS) == 0 && i < setting_count()) {
		*ret = named_key(setting_at(i)->key, setting_at(i)->help);
		take_form_of_table(ret, i, setting_choice, setting_check);
		return true;
	}
	for (size_t k = 0; k < ARRAY_SIZE(device_keys); k++) {
		if (tags_have(keys, device_keys[k].name) && i-- == 0) {
			*ret = device_keys[k];
			return true;
		}
	}
	return false;
}

bool key_is_synonym(const char *typed, const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(synonyms); i++)
		if (tags_have(synonyms[i].typed, typed) && tags_have(synonyms[i].names, name))
			return true;
	return false;
}

bool key_find(const char *keys, const char *typed, struct key *ret)
{
	for (size_t i = 0; key_at(keys, i, ret); i++)
		if (strcmp(ret->name, typed) == 0)
			return true;
	for (size_t i = 0; key_at(keys, i, ret); i++)
		if (form_by_suffix(ret->name) && text_starts(ret->name, typed) &&
		    ret->name + strlen(typed) == strrchr(ret->name, '_'))
			return true;
	return false;
}

bool key_near(const char *keys, const char *typed, struct key *ret)
{
	_cleanup_free_ char *name = hv_xstrndup(typed, HV_NAME_MAX);

	for (char *dash; (dash = strchr(name, '-'));)
		*dash = '_';
	if (key_find(keys, name, ret))
		return true;
	for (size_t i = 0; key_at(keys, i, ret); i++)
		if (key_is_synonym(typed, ret->name) ||
		    (strlen(name) > 3 && format_distance(name, ret->name) == 1))
			return true;
	return false;
}

/* Without a near key the cluster answers: it may know more, such as "tags+". */
static enum hv_rc check_unknown(struct cli *cli, const char *name, const char *hint)
{
	const char *keys = cli->command->keys, *help;
	bool of_vm = strcmp(keys, VM_KEYS) == 0;
	struct key key;

	if ((of_vm && vm_attribute_check(name, "", &help) != HV_NOT_FOUND) ||
	    !key_near(keys, name, &key))
		return HV_OK;
	return cli_fail(cli, of_vm || strcmp(keys, CLUSTER_KEYS) == 0 ? HV_NOT_FOUND : HV_BAD_INPUT,
			hint, "%s " SUBJECT ", but there is %s=%s; nothing was changed",
			of_vm ? "a VM has no attribute" : "there is no setting", name, key.name,
			key.form);
}

/* Sets *ret to the word that takes the pair's place, if it needs one. */
static enum hv_rc read_pair(struct cli *cli, const char *name, const char *value, char **ret)
{
	_cleanup_free_ char *why = NULL, *title = command_title(cli->command);
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster help %s", title);
	const struct type *type;
	struct key key;
	int64_t n = 0;

	if (!key_find(cli->command->keys, name, &key))
		return check_unknown(cli, name, hint);
	type = form_type(key.form);
	if (!type || type->kind != TYPE_DURATION)
		return HV_OK;
	if (*value && !type_read_duration(value, type->unit_ms, &n, &why))
		return cli_fail(cli, HV_BAD_INPUT, hint, TYPED("%s") ": %s; nothing was changed",
				name, why);
	if (n && strcmp(name, key.name) != 0 && !strpbrk(value, "smhd"))
		return cli_fail(cli, HV_BAD_INPUT, hint,
				TYPED("%s") "=%s has no unit: add ms, s, m, h or d, or write %s=%s",
				name, value, key.name, value);
	*ret = *value ? hv_xasprintf("%s=%" PRId64, key.name, n) : hv_xasprintf("%s=", key.name);
	return HV_OK;
}

/* A path may have a '=', too. With --all or --tag the first word, the VM, is absent. */
static bool is_key_word(const struct cli *cli, size_t i)
{
	_cleanup_free_ char *word =
	    command_word(cli->command, i + (cli->options.all || cli->options.tags.count));
	const struct type *type = form_type(word);

	return strcmp(cli->command->keys, CLUSTER_KEYS) == 0 || (type && type->kind == TYPE_KEY);
}

enum hv_rc keys_read(struct cli *cli, struct key_words *words)
{
	enum hv_rc rc = HV_OK;

	if (!cli->command->keys)
		return HV_OK;
	if (strcmp(cli->command->keys, CLUSTER_KEYS) == 0 && cli->n_args == 2 &&
	    !strchr(cli->args[0], '=')) {
		cli->args[0] = words->at[1] = hv_xasprintf("%s=%s", cli->args[0], cli->args[1]);
		cli->args[--cli->n_args] = NULL;
	}
	for (size_t i = 0; rc == HV_OK && i < cli->n_args; i++) {
		const char *word = cli->args[i], *equals = strchr(word, '=');
		_cleanup_free_ char *name = hv_xstrndup(word, strcspn(word, "="));

		if (equals && is_key_word(cli, i))
			rc = read_pair(cli, name, equals + 1, &words->at[i]);
		if (words->at[i])
			cli->args[i] = words->at[i];
	}
	return rc;
}

void key_words_done(struct key_words *words)
{
	for (size_t i = 0; i < ARRAY_SIZE(words->at); i++)
		free(words->at[i]);
}
