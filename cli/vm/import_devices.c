/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disks and NICs of an imported VM. The guest is not changed, so it gets devices that it has drivers for. */
#include "cli/vm/import.h"

#include "base/text.h"
#include "cli/output/notice.h"
#include "proto/guest_os.h"

#include <net/if.h>

#define NONE "none"
#define SECTOR_BYTES 512

/* ---- disks */

static enum hv_rc refuse_disk(const struct import *im, const char *word)
{
	_cleanup_free_ char *keys = hv_xstrdup(im->vm->n_disks ? "" : "none");

	for (size_t i = 0; i < im->vm->n_disks; i++) {
		_cleanup_free_ char *before = steal_ptr(keys);

		keys = hv_xasprintf("%s%s%s", before, i ? ", " : "", im->vm->disks[i]->key);
	}
	return cli_fail(im->cli, HV_BAD_INPUT,
			foreign_is_from(im->vm, FOREIGN_IMAGE)
			    ? OPT("--disk") " disk2=FILE " OPT("--disk") " disk3=FILE, and so on"
			    : OPT("--disk DISK=FILE") COMMA_OR OPT("--disk DISK=") "none",
			OPT("--disk") " " TYPED(
			    "%.200s") " does not name a disk and its file; the VM's disks are: %s",
			word, keys);
}

/* Without a definition, --disk disk2=FILE adds the second disk, and so on. */
static void add_named_disks(struct import *im)
{
	const struct option_list *words = &im->cli->options.disks;
	bool found = foreign_is_from(im->vm, FOREIGN_IMAGE);

	while (found) {
		_cleanup_free_ char *key = hv_xasprintf("disk%zu", im->vm->n_disks + 1);
		Hv__ForeignDisk *disk;

		found = false;
		for (size_t i = 0; i < words->count; i++)
			found |= strncasecmp(words->items[i], key, strlen(key)) == 0 &&
				 words->items[i][strlen(key)] == '=';
		if (!found)
			return;
		disk = MESSAGE_NEW(foreign_disk);
		message_set(&disk->key, key);
		message_set(&disk->bus, "sata");
		MESSAGE_APPEND(im->vm, disks, disk);
	}
}

static enum hv_rc read_disk_option(struct import *im, const char *word, bool *given)
{
	size_t len = strcspn(word, "=");

	for (size_t i = 0; word[len] && word[len + 1] && i < im->vm->n_disks; i++) {
		Hv__ForeignDisk *disk = im->vm->disks[i];

		if (strlen(disk->key) != len || strncasecmp(disk->key, word, len) != 0)
			continue;
		if (given[i])
			return cli_fail(im->cli, HV_USAGE, "leave one of them out",
					OPT("--disk") " names " TYPED("%s") " twice", disk->key);
		given[i] = true;
		im->left_out[i] = strcasecmp(word + len + 1, NONE) == 0;
		message_set(&disk->file, "");
		return im->left_out[i] ? HV_OK : new_vm_path(im->cli, word + len + 1, &disk->file);
	}
	return refuse_disk(im, word);
}

static const char *nearest_bus(const char *bus)
{
	return strcmp(bus, "virtio") == 0 ? "virtio" : strcasestr(bus, "virtio") ? "scsi" : "sata";
}

/* The guest can boot from virtio only if it did so before. All disks go on the boot disk's bus. */
static const char *choose_bus(const struct import *im)
{
	const char *bus = "";

	for (size_t i = 0; !*bus && i < im->vm->n_disks; i++)
		bus = im->left_out[i] ? "" : im->vm->disks[i]->bus;
	if (im->cli->options.disk_bus)
		return im->cli->options.disk_bus;
	return nearest_bus(bus);
}

static void drop_buses(struct import *im)
{
	_cleanup_buffer_ struct buffer moved = {0};
	const char *bus = im->spec->disk_bus;

	for (size_t i = 0; i < im->vm->n_disks; i++) {
		const Hv__ForeignDisk *disk = im->vm->disks[i];
		const char *former =
		    strcasestr(disk->bus, "virtio") ? nearest_bus(disk->bus) : disk->bus;

		if (!im->left_out[i] && !foreign_is_nvram(disk) && strcmp(former, bus) != 0)
			buffer_join(&moved, ", ", "%s (%s)", disk->key, disk->bus);
	}
	if (moved.len)
		import_drop(im, "the bus of %s: the VM gets %s (see --disk-bus)", moved.data, bus);
}

/* VMware gives a VM's disks on different datastores the same name, so this slip is easy. */
static void warn_of_twins(struct import *im)
{
	Hv__ForeignDisk *const *disks = im->vm->disks;

	for (size_t i = 0; i < im->vm->n_disks; i++)
		for (size_t k = 0; *disks[i]->file && k < i; k++)
			if (strcmp(disks[i]->file, disks[k]->file) == 0)
				cli_notice(im->cli, NOTICE_COMMAND_WARNING,
					   "%s and %s have the same file, %.200s, so the VM gets "
					   "that disk twice",
					   disks[k]->key, disks[i]->key, disks[i]->file);
}

enum hv_rc import_choose_disks(struct import *im)
{
	const struct option_list *words = &im->cli->options.disks;
	bool given[FOREIGN_DEVICES_MAX] = {0};
	enum hv_rc rc = HV_OK;

	add_named_disks(im);
	hv_assert(im->vm->n_disks <= FOREIGN_DEVICES_MAX);
	if (im->vm->cdroms > GUEST_DRIVES_MAX)
		import_drop(im, "the CD drives after the first %d", GUEST_DRIVES_MAX);
	for (size_t i = 0; rc == HV_OK && i < words->count; i++)
		rc = read_disk_option(im, words->items[i], given);
	for (size_t i = 0; i < im->vm->n_disks; i++) {
		const Hv__ForeignDisk *disk = im->vm->disks[i];
		_cleanup_free_ char *option = hv_xasprintf("--disk %s=FILE", disk->key);

		if (*disk->file)
			continue;
		if (foreign_is_nvram(disk)) {
			im->left_out[i] = true;
			import_drop(im, FOREIGN_NVRAM_LOST " (%s keeps them)", option);
		} else if (im->left_out[i]) {
			import_drop(im, "the disk %s", disk->key);
		} else if (*disk->source) {
			import_need(im, option, "%s (%.200s) has no file: %s", disk->key,
				    disk->source, disk->trouble);
		}
	}
	warn_of_twins(im);
	message_set(&im->spec->disk_bus, choose_bus(im));
	if (!im->cli->options.disk_bus)
		drop_buses(im);
	return rc;
}

/* ---- NICs */

const char *import_nic_model(const struct import *im, const Hv__ForeignNic *nic)
{
	/* A descriptor may list alternatives. A guest that had PCnet is older than e1000e. */
	static const char *const models[][2] = {{"virtio", "virtio"},	{"vmxnet3", "vmxnet3"},
						{"e1000e", "e1000e"},	{"e1000", "e1000"},
						{"rtl8139", "rtl8139"}, {"pcnet", "e1000"},
						{"vmxnet", "e1000"}};

	if (im->cli->options.nic_model)
		return im->cli->options.nic_model;
	for (size_t i = 0; i < ARRAY_SIZE(models); i++)
		if (strcasestr(nic->model, models[i][0]))
			return models[i][1];
	return "e1000e";
}

static bool has_vlan_of(const Hv__NetworkItem *net, const Hv__ForeignNic *nic)
{
	int64_t vlan;

	return hv_parse_number(nic->vlan, 1, INT32_MAX, &vlan) && net->vlan == vlan;
}

char *import_network_key(const char *network, const char *vlan)
{
	return hv_xasprintf("%s%s%s", network, *vlan ? "." : "", vlan);
}

/* The former name may have an equals sign, the new one not. NULL: --map-net does not name it. */
static const char *mapped_network(const struct import *im, const Hv__ForeignNic *nic)
{
	const struct option_list *map = &im->cli->options.net_map;
	_cleanup_free_ char *key = import_network_key(nic->network, nic->vlan);

	for (size_t i = 0; i < map->count; i++) {
		const char *rest = text_after(map->items[i], key);

		if (rest && rest == strrchr(map->items[i], '='))
			return rest + 1;
	}
	return NULL;
}

static enum hv_rc check_map(struct cli *cli)
{
	const struct option_list *map = &cli->options.net_map;

	for (size_t i = 0; i < map->count; i++) {
		const char *word = map->items[i], *equals = strrchr(word, '=');

		if (!equals || !equals[1])
			return cli_fail(
			    cli, HV_BAD_INPUT, OPT("--map-net") " 'VM Network=lan'",
			    OPT("--map-net") " takes NAME=NETWORK, not " SUBJECT_CUT(80), word);
		for (size_t k = 0; k < i; k++)
			if (strncmp(map->items[k], word, (size_t)(equals - word) + 1) == 0 &&
			    strcmp(map->items[k], word) != 0)
				return cli_fail(cli, HV_USAGE, "leave one of them out",
						OPT("--map-net") " names '%.*s' twice",
						(int)(equals - word), word);
	}
	return HV_OK;
}

/* A tagged NIC goes only to a network with that VLAN. NULL: the administrator must choose. */
static const char *find_network(const struct import *im, const Hv__NetworkListResponse *list,
				const Hv__ForeignNic *nic)
{
	const char *found = mapped_network(im, nic);
	size_t count = 0;

	if (found)
		return found;
	for (size_t i = 0; i < list->n_networks; i++) {
		const Hv__NetworkItem *net = list->networks[i];

		if (*net->project) /* an owner may have chosen its name */
			continue;
		if (*nic->vlan && has_vlan_of(net, nic) && *net->uplink &&
		    strcmp(net->uplink, nic->network) == 0)
			return net->name; /* bridge=vmbr0,tag=20 */
		if (*nic->vlan ? has_vlan_of(net, nic) : strcasecmp(net->name, nic->network) == 0) {
			found = net->name;
			count++;
		}
	}
	if (count)
		return count == 1 ? found : NULL;
	/* Only Proxmox VE names bridges. */
	return !*nic->vlan && foreign_is_from(im->vm, FOREIGN_PROXMOX) &&
		       if_nametoindex(nic->network)
		   ? nic->network
		   : NULL;
}

static bool keeps_vlan(const Hv__NetworkListResponse *list, const char *network,
		       const Hv__ForeignNic *nic)
{
	for (size_t i = 0; i < list->n_networks; i++)
		if (strcmp(list->networks[i]->name, network) == 0 ||
		    strcmp(list->networks[i]->bridge, network) == 0)
			return has_vlan_of(list->networks[i], nic);
	return false;
}

static void choose_network(struct import *im, const Hv__NetworkListResponse *list, size_t i)
{
	const struct option_list *words = &im->cli->options.nets;
	const Hv__ForeignNic *nic = im->vm->nics[i];
	const char *network = i < words->count ? words->items[i] : find_network(im, list, nic);

	if (!network && *nic->vlan && foreign_is_from(im->vm, FOREIGN_PROXMOX))
		import_need(im, "--net NETWORK",
			    "NIC %zu was in VLAN %.20s of '%.80s', and needs a network with this "
			    "VLAN ('hvcluster network add NAME --vlan %.20s --uplink %.15s')",
			    i + 1, nic->vlan, nic->network, nic->vlan, nic->network);
	else if (!network && *nic->vlan)
		import_need(im, "--net NETWORK",
			    "NIC %zu was in VLAN %.20s of '%.80s', and needs a network with this "
			    "VLAN ('hvcluster network add')",
			    i + 1, nic->vlan, nic->network);
	else if (!network)
		import_need(im, "--net NETWORK",
			    "NIC %zu was on '%.80s', and needs a network, a bridge or 'none'",
			    i + 1, nic->network);
	else if (strcasecmp(network, NONE) == 0)
		import_drop(im, "NIC %zu, which was on '%.80s'", i + 1, nic->network);
	else if (*nic->vlan && !keeps_vlan(list, network, nic))
		import_drop(
		    im,
		    "the VLAN tag %.20s of NIC %zu: it joins %.80s, which is not known to be "
		    "that VLAN",
		    nic->vlan, i + 1, network);
	if (!im->cli->options.nic_model && !foreign_is_from(im->vm, FOREIGN_IMAGE) &&
	    !(network && strcasecmp(network, NONE) == 0) &&
	    !strcasestr(nic->model, import_nic_model(im, nic)))
		import_drop(im, "the model of NIC %zu (%.40s): it gets %s (see --nic-model)", i + 1,
			    *nic->model ? nic->model : "unknown", import_nic_model(im, nic));
	if (network)
		im->networks[i] = hv_xstrdup(strcasecmp(network, NONE) == 0 ? NONE : network);
}

enum hv_rc import_choose_nics(struct import *im)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__NetworkListRequest query = HV__NETWORK_LIST_REQUEST__INIT;
	const struct options *o = &im->cli->options;
	enum hv_rc rc = check_map(im->cli);

	if (rc != HV_OK)
		return rc;
	while (foreign_is_from(im->vm, FOREIGN_IMAGE) && im->vm->n_nics < o->nets.count)
		MESSAGE_APPEND(im->vm, nics, MESSAGE_NEW(foreign_nic));
	if (o->macs.count > im->vm->n_nics)
		return cli_fail(
		    im->cli, HV_BAD_INPUT, "one " OPT("--mac") " for each " OPT("--net"),
		    OPT("--mac") " is given more often than the VM has network interfaces (%zu)",
		    im->vm->n_nics);
	for (size_t i = 0; i < o->macs.count; i++)
		if (*o->macs.items[i])
			message_set(&im->vm->nics[i]->mac, o->macs.items[i]);
	hv_assert(im->vm->n_nics <= FOREIGN_DEVICES_MAX);
	if (im->cli->options.nets.count > im->vm->n_nics)
		return cli_fail(
		    im->cli, HV_BAD_INPUT, CMD("hvcluster nic add") ", after the import",
		    OPT("--net") " is given more often than the VM has network interfaces (%zu)",
		    im->vm->n_nics);
	rc = cli_ask_list(im->cli, HV__CONTROL_REQUEST__BODY_NETWORK_LIST, &query.base, &response);
	for (size_t i = 0; rc == HV_OK && i < im->vm->n_nics; i++)
		choose_network(im, response->network_list, i);
	return rc;
}

/* ---- the boot order */

static bool keeps_nic(const struct import *im, size_t i)
{
	return !im->networks[i] || strcmp(im->networks[i], NONE) != 0;
}

/* The CD drives are empty, so an order needs a disk or a NIC. */
enum hv_rc import_choose_boot_order(struct import *im)
{
	Hv__ForeignVm *vm = im->vm;
	bool has_disk = false, has_nic = false, lost_disk = false;
	size_t count = vm->n_boot_order;

	vm->n_boot_order = 0;
	for (size_t i = 0; i < count; i++) {
		char *key = vm->boot_order[i];
		size_t disk = foreign_disk_index(vm, key), nic = foreign_nic_index(vm, key);
		bool is_disk = disk < vm->n_disks, is_nic = nic < vm->n_nics;

		if ((is_disk && im->left_out[disk]) || (is_nic && !keeps_nic(im, nic))) {
			lost_disk |= is_disk;
			free(key);
			continue;
		}
		has_disk |= is_disk;
		has_nic |= is_nic;
		vm->boot_order[vm->n_boot_order++] = key;
	}
	if (count && !has_disk && (lost_disk || !has_nic)) {
		import_drop(im, "the boot order, whose devices are left out or empty: the VM gets "
				"disk, cdrom, network");
		texts_set(&vm->boot_order, &vm->n_boot_order, NULL, 0);
	}
	return HV_OK;
}

/* ---- the spec */

static void give_settings(const struct import *im, Hv__ForeignVm *to)
{
	const Hv__ForeignVm *vm = im->vm;

	to->sockets = vm->sockets;
	to->cores = vm->cores;
	to->threads = vm->threads;
	message_set(&to->clock, vm->clock);
	texts_set(&to->smbios, &to->n_smbios, vm->smbios, vm->n_smbios);
	for (size_t i = 0; i < vm->n_boot_order; i++) {
		size_t nic = foreign_nic_index(vm, vm->boot_order[i]), number = 1;

		for (size_t k = 0; k < nic; k++)
			number += keeps_nic(im, k);
		MESSAGE_APPEND(to, boot_order,
			       nic < vm->n_nics ? hv_xasprintf(FOREIGN_BOOT_NIC, number)
						: hv_xstrdup(vm->boot_order[i]));
	}
}

static void give_disks(const struct import *im, Hv__VmSpec *spec)
{
	spec->disk_bytes = hv_xcalloc(im->vm->n_disks + 1, sizeof(uint64_t));
	for (size_t i = 0; i < im->vm->n_disks; i++) {
		const Hv__ForeignDisk *disk = im->vm->disks[i];
		ProtobufCBinaryData packed;

		if (im->left_out[i])
			continue;
		packed = message_pack(&disk->base);
		MESSAGE_APPEND(spec->foreign, disks, message_unpack(disk->base.descriptor, packed));
		free(packed.data);
		/* An OVF's capacity counts for its own images; any other keeps its size. */
		if (!foreign_is_nvram(disk))
			spec->disk_bytes[spec->n_disk_bytes++] =
			    *disk->file == '/'
				? 0
				: (disk->bytes + SECTOR_BYTES - 1) / SECTOR_BYTES * SECTOR_BYTES;
	}
}

void import_give_devices(struct import *im)
{
	const char *model = im->cli->options.nic_model;
	Hv__VmSpec *spec = im->spec;

	spec->foreign = MESSAGE_NEW(foreign_vm);
	message_set(&spec->foreign->uuid, im->vm->uuid);
	message_set(&spec->foreign->source, im->vm->source);
	message_set(&spec->foreign->sum, im->vm->sum);
	message_set(&spec->foreign->origin, im->vm->origin);
	message_set(&spec->foreign->tags, im->vm->tags);
	message_set(&spec->foreign->notes, im->vm->notes);
	give_settings(im, spec->foreign);
	give_disks(im, spec);
	for (size_t i = 1; i < im->vm->cdroms && i < GUEST_DRIVES_MAX; i++)
		MESSAGE_APPEND(spec, more_cdroms, hv_xstrdup(""));
	message_set(&spec->nic_model, model ? model : "");
	texts_set(&spec->networks, &spec->n_networks, NULL, 0);
	texts_set(&spec->macs, &spec->n_macs, NULL, 0);
	for (size_t i = 0; i < im->vm->n_nics; i++) {
		Hv__ForeignNic *nic;

		if (strcmp(im->networks[i], NONE) == 0)
			continue;
		nic = MESSAGE_NEW(foreign_nic);
		message_set(&nic->model, model ? "" : import_nic_model(im, im->vm->nics[i]));
		MESSAGE_APPEND(spec->foreign, nics, nic);
		MESSAGE_APPEND(spec, networks, hv_xstrdup(im->networks[i]));
		MESSAGE_APPEND(spec, macs, hv_xstrdup(im->vm->nics[i]->mac));
	}
}
