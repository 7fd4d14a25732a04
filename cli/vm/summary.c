/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/summary.h"

#include "base/text.h"
#include "cli/query.h"
#include "cli/storage/usage.h"

#include <jansson.h>
#include <string.h>

#define GUEST_MS 1500

static const Hv__GuestInfo *ask_guest(struct cli *cli, const Hv__VmInfo *vm,
				      struct host_replies *replies)
{
	static const Hv__GuestInfo nothing = HV__GUEST_INFO__INIT;
	const struct host_query query = {.kind = HV_QUERY_GUEST_INFO,
					 .vm = vm->name,
					 .quiet = true,
					 .timeout_ms = GUEST_MS,
					 .accept_ms = GUEST_MS};

	if (strcmp(vm->state, "running") != 0 || strcmp(vm->guest, "lost") == 0 ||
	    cli_query_one(cli, &query, replies) != HV_OK)
		return &nothing;
	return replies->at[0].body;
}

static bool is_local(const char *address)
{
	static const char *const starts[] = {"127.", "::1/", "169.254.", "fe80:"};

	for (size_t i = 0; i < ARRAY_SIZE(starts); i++)
		if (strncasecmp(address, starts[i], strlen(starts[i])) == 0)
			return true;
	return false;
}

static bool is_vm_nic(const Hv__VmShowResponse *r, const char *mac)
{
	for (size_t i = 0; i < r->n_nics; i++)
		if (strcasecmp(r->nics[i]->mac, mac) == 0)
			return true;
	return false;
}

static void add_addresses(json_t *list, const Hv__GuestInterface *interface, bool ipv6)
{
	for (size_t i = 0; i < interface->n_addresses; i++) {
		const char *address = interface->addresses[i];
		_cleanup_free_ char *bare = hv_xstrndup(address, strcspn(address, "/"));

		if (!is_local(address) && (strchr(address, ':') != NULL) == ipv6)
			json_array_append_new(list, json_text(bare));
	}
}

/* The first is the likeliest for ssh: the VM's own interfaces before a container's, IPv4 first. */
static json_t *addresses_of(const Hv__VmShowResponse *r, const Hv__GuestInfo *guest)
{
	json_t *list = json_array();

	for (unsigned rank = 0; rank < 4; rank++)
		for (size_t i = 0; i < guest->n_interfaces; i++)
			if (is_vm_nic(r, guest->interfaces[i]->mac) == (rank < 2))
				add_addresses(list, guest->interfaces[i], rank % 2 == 1);
	return list;
}

void summary_add_json(struct cli *cli, const Hv__VmShowResponse *r, json_t *object)
{
	_cleanup_replies_ struct host_replies replies = {0};
	const Hv__GuestInfo *guest = ask_guest(cli, r->vm, &replies);

	json_object_set_new(object, "system", json_text(guest->os));
	json_object_set_new(object, "hostname", json_text(guest->hostname));
	json_object_set_new(object, "addresses", addresses_of(r, guest));
}

static void add_row(struct table *t, const char *label, const char *value)
{
	if (!*value)
		return;
	table_cell(t, DIM, "%s", label);
	table_cell(t, PLAIN, "%s", value);
}

/* Appends to a list with commas; an empty item is left out. */
static void append(struct buffer *list, const char *item)
{
	if (*item)
		buffer_join(list, ", ", "%s", item);
}

/* As `vm set boot=` takes it. */
static const char *boot_word(const char *libvirts)
{
	return strcmp(libvirts, "hd") == 0   ? "disk"
	       : strcmp(libvirts, "fd") == 0 ? "floppy"
					     : libvirts;
}

static void show_machine(const struct out *o, const Hv__VmShowResponse *r,
			 const Hv__GuestInfo *guest)
{
	_cleanup_(table_done) struct table t = {0};
	json_auto_t *list = addresses_of(r, guest);
	_cleanup_buffer_ struct buffer addresses = {0}, boot = {0};
	_cleanup_free_ char *firmware =
	    hv_xasprintf("%s%s%s%s", r->firmware, r->secure_boot ? ", Secure Boot" : "",
			 *r->tpm ? ", TPM " : "", r->tpm);

	for (size_t i = 0; i < json_array_size(list); i++)
		append(&addresses, json_string_value(json_array_get(list, i)));
	for (size_t i = 0; i < r->n_boot_order; i++)
		append(&boot, boot_word(r->boot_order[i]));
	table_init(&t, 2, "|");
	add_row(&t, "system", *guest->os ? guest->os : r->os);
	add_row(&t, "host name", guest->hostname);
	add_row(&t, "addresses", addresses.len ? addresses.data : "");
	add_row(&t, "firmware", firmware);
	add_row(&t, "boot order", boot.len ? boot.data : "");
	add_row(&t, "machine type", r->machine);
	add_row(&t, "CPU model", r->cpu);
	add_row(&t, "huge pages", strcmp(r->hugepages, "off") != 0 ? r->hugepages : "");
	add_row(&t, "CPU outdated", r->cpu_loss);
	for (size_t i = 0; i < r->n_drives; i++) {
		const Hv__DiskInfo *d = r->drives[i];

		table_cell(&t, DIM, "%s %s", disk_kind_shown(d), d->target);
		table_cell(&t, PLAIN, "%s%s%s", *d->source ? d->source : "empty",
			   *d->bus ? ", " : "", d->bus);
	}
	for (size_t i = 0; i < r->n_nics; i++) {
		const Hv__NicInfo *nic = r->nics[i];
		_cleanup_buffer_ struct buffer words = {0};

		append(&words, nic->network);
		append(&words, *nic->source ? nic->source : nic->type);
		append(&words, nic->mac);
		append(&words, nic->model);
		append(&words, strcmp(nic->link, "down") == 0 ? "link down" : "");
		table_cell(&t, DIM, "nic %u", nic->number);
		table_cell(&t, PLAIN, "%s", words.len ? words.data : "");
	}
	if (table_rows(&t))
		out_printf(o, BOLD, "\nMachine\n");
	table_print(&t, o);
}

void summary_show(struct cli *cli, const Hv__VmShowResponse *r)
{
	_cleanup_replies_ struct host_replies replies = {0};

	show_machine(&cli->out, r, ask_guest(cli, r->vm, &replies));
}
