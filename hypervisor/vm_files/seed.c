/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/kept.h"
#include "hypervisor/definition/media.h"
#include "hypervisor/vm_files/pack.h"
#include "hypervisor/vm_files/seed_network.h"
#include "hypervisor/vm_files/vm_files.h"
#include "proto/seed.h"
#include "storage/copy.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define VOLUME_ID "volume-id=cidata"

bool seed_belongs_to(const char *path, const char *uuid)
{
	_cleanup_free_ char *folder = *path == '/' ? path_folder(path) : NULL;

	return folder ? is_named_as_seed(path) && folder_belongs_to(folder, uuid)
		      : *uuid && is_seed_image_of(path, uuid);
}

static void write_files(const char *path, const char *options, const Hv__Seed *seed)
{
	struct pack iso = pack_create(path, "iso9660", options);

	pack_write_text(&iso, "meta-data", seed->meta_data);
	pack_write_text(&iso, "user-data", seed->user_data);
	if (*seed->network_config)
		pack_write_text(&iso, "network-config", seed->network_config);
	if (*seed->vendor_data)
		pack_write_text(&iso, "vendor-data", seed->vendor_data);
	pack_finish(&iso);
}

static char **field_for(Hv__Seed *seed, const char *name)
{
	return strcmp(name, "meta-data") == 0	     ? &seed->meta_data
	       : strcmp(name, "user-data") == 0	     ? &seed->user_data
	       : strcmp(name, "network-config") == 0 ? &seed->network_config
	       : strcmp(name, "vendor-data") == 0    ? &seed->vendor_data
						     : NULL;
}

/* NULL: the file is no seed. */
static Hv__Seed *read_files(const char *path)
{
	_cleanup_message_ Hv__Seed *seed = MESSAGE_NEW(seed);
	bool has_user_data = false;
	struct pack iso;

	if (pack_open(&iso, path, ARCHIVE_FORMAT_ISO9660))
		for (const char *name; (name = pack_next(&iso));) {
			char **field = field_for(seed, name);
			_cleanup_free_ char *text = field ? pack_read_text(&iso) : NULL;

			if (field)
				message_set(field, text);
			has_user_data |= field == &seed->user_data;
		}
	pack_close(&iso);
	return has_user_data ? steal_ptr(seed) : NULL;
}

void seed_write(const char *path, const Hv__VmPlan *plan, const char *user_data)
{
	_cleanup_free_ char *meta_data =
	    hv_xasprintf("instance-id: %s\nlocal-hostname: \"%s\"\n", plan->uuid, plan->name);
	_cleanup_free_ char *network = seed_network_complete(
	    plan->files->network_config, plan->files->nic_setups, plan->files->n_nic_setups);
	Hv__Seed seed = HV__SEED__INIT;

	for (char *c; (c = strchr(meta_data, '_'));) /* valid in a VM's name, not in a host name */
		*c = '-';
	seed.meta_data = meta_data;
	seed.user_data = (char *)user_data;
	seed.network_config = network;
	write_files(path, VOLUME_ID, &seed);
}

/*
 * The original's network-config is not copied: its fixed addresses would be in use twice. Nor is its
 * vendor-data, with which the copy would keep the original's SSH host keys.
 */
void seed_renew(const char *from, const char *to, const Hv__VmPlan *plan)
{
	_cleanup_message_ Hv__Seed *seed = NULL;

	if (strcmp(from, to) != 0)
		volume_fetch(from, to);
	seed = read_files(to);
	if (!seed)
		fail(HV_CORRUPT, "%s is not a seed for cloud-init", from);
	file_delete(to, DELETE_SCRATCH);
	seed_write(to, plan, seed->user_data);
}

/* ---- the seed of an existing VM */

static char *own_seed(const Hv__SeedJob *job)
{
	_cleanup_doc_ xmlDocPtr doc = xml_read(job->xml);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		if (is_named_as_seed(device_source(disk)) &&
		    seed_belongs_to(device_source(disk), job->uuid))
			return hv_xstrdup(device_source(disk));
	}
	fail(HV_NOT_FOUND, "the VM's seed for cloud-init is not its own, or its storage is away");
}

/* In the state folder, which only root reads. */
static char *scratch_file(const Hv__SeedJob *job)
{
	_cleanup_free_ char *mark = random_hex(8);

	return hv_xasprintf("%s/%s." SEED_NAME, job->state_dir, mark);
}

static Hv__Seed *read_volume(const Hv__SeedJob *job, const char *name)
{
	_cleanup_free_ char *copy = *name == '/' ? NULL : scratch_file(job);
	Hv__Seed *seed;

	if (!copy)
		return read_files(name);
	volume_fetch(name, copy);
	seed = read_files(copy);
	file_delete(copy, DELETE_SCRATCH);
	return seed;
}

Hv__Seed *seed_read(const Hv__SeedJob *job)
{
	_cleanup_free_ char *name = own_seed(job);
	Hv__Seed *seed = read_volume(job, name);

	if (!seed)
		fail(HV_CORRUPT, "%s is not a seed for cloud-init", name);
	return seed;
}

/* A running QEMU keeps the former file. The owner stays, or the VM could not migrate. */
static void replace_file(const char *path, const char *scratch)
{
	ProtobufCBinaryData bytes = file_get(scratch);
	struct stat st;

	file_delete(scratch, DELETE_SCRATCH);
	if (stat(path, &st) != 0)
		fail_errno("read", path);
	file_put(path, bytes.data, bytes.len, &st);
	free(bytes.data);
}

/* Written in place, so the VM never lacks its seed. The first one's padding leaves room for that. */
static void replace_image(const char *name, const char *scratch)
{
	const struct volume from = {scratch, "raw"}, to = {name, "raw"};
	uint64_t bytes = volume_bytes(to);
	bool fits = volume_bytes(from) <= bytes && truncate(scratch, (off_t)bytes) == 0;
	bool same = fits && volume_copy_part(from, to, 0, bytes);

	file_delete(scratch, DELETE_SCRATCH);
	if (!fits)
		fail(HV_BAD_INPUT, "the new settings do not fit into %s", name);
	if (!same)
		fail(HV_IO, "%s has not kept the new settings", name);
}

static Hv__Seed *completed(const Hv__SeedChange *change)
{
	Hv__Seed *seed = message_copy(&change->seed->base);
	_cleanup_free_ char *network =
	    seed_network_complete(seed->network_config, change->nic_setups, change->n_nic_setups);

	message_set(&seed->network_config, network);
	return seed;
}

void seed_replace(const Hv__SeedJob *job)
{
	_cleanup_message_ Hv__Seed *seed = completed(job->change);
	_cleanup_free_ char *name = own_seed(job), *scratch = scratch_file(job);
	_cleanup_message_ Hv__Seed *present = read_volume(job, name);
	_cleanup_free_ char *sum = present ? seed_sum(present) : NULL, *new_sum = seed_sum(seed);

	if (sum && strcmp(sum, new_sum) == 0)
		return;
	if (sum && strcmp(sum, job->change->former_sum) != 0)
		fail(HV_TRY_AGAIN,
		     "cloud-init's settings were changed meanwhile: repeat the command");
	write_files(scratch, *name == '/' ? VOLUME_ID : VOLUME_ID ",!pad", seed);
	(*name == '/' ? replace_file : replace_image)(name, scratch);
}
