/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/volume.h"

#include "base/fail.h"
#include "base/text.h"
#include "proto/volume_name.h"
#include "storage/verbs.h"

/* A row of STORAGE_KINDS without a line here does not compile. Volumes with a path share their verbs. */
#define VERBS_FOLDER folder_verbs
#define VERBS_DEVICE folder_verbs
#define VERBS_POOL folder_verbs
#define VERBS_NFS folder_verbs
#define VERBS_RBD rbd_verbs
#define VERBS_LOCAL folder_verbs
#define VERBS_LVM folder_verbs

static const struct storage_verbs *const verbs[] = {
#define X(NAME, ...) &VERBS_##NAME,
    STORAGE_KINDS(X)
#undef X
};

/* Definitions and plans name an image of Ceph without a prefix. */
static enum storage_kind kind_of(const char *name)
{
	enum storage_kind kind = storage_kind_at(name);
	bool is_file = !*name || *name == '/' || text_starts(name, "json:");

	return kind == STORAGE_KIND_FOLDER && !is_file ? STORAGE_KIND_RBD : kind;
}

const struct storage_verbs *verbs_at(const char *place)
{
	return verbs[storage_kind_at(place)];
}

const struct storage_verbs *verbs_of(const char *name)
{
	return verbs[kind_of(name)];
}

const struct resume_verbs *volume_resume_verbs(const char *name)
{
	return verbs_of(name)->resume;
}

struct volume volume_for_disk(const char *name)
{
	return (struct volume){name, verbs_of(name)->disk_format};
}

bool volume_is_same(const char *a, const char *b)
{
	return verbs_of(a) == verbs_of(b) && strcmp(volume_name_bare(a), volume_name_bare(b)) == 0;
}

bool volume_has(const char *name, unsigned abilities)
{
	return storage_kind_has(kind_of(name), abilities);
}

uint64_t volume_bytes(struct volume v)
{
	return verbs_of(v.name)->bytes(v);
}

struct volume_data volume_data(struct volume v)
{
	return verbs_of(v.name)->data(v);
}

void volume_check_learned(const char *name)
{
	if (verbs_of(name)->check_learned)
		verbs_of(name)->check_learned(name);
}

void volume_check_idle(const char *name)
{
	if (verbs_of(name)->check_idle)
		verbs_of(name)->check_idle(name);
}

void volume_check_unused(const char *name)
{
	if (verbs_of(name)->check_unused)
		verbs_of(name)->check_unused(name);
}

void volume_check_removable(const char *name)
{
	if (verbs_of(name)->check_removable)
		verbs_of(name)->check_removable(name);
}

void volume_check_exists(const char *name)
{
	verbs_of(name)->check_exists(name);
}

ProtobufCBinaryData volume_load(const char *name)
{
	return verbs_of(name)->load(name);
}

struct space storage_space(const char *place)
{
	return verbs_at(place)->space(place);
}

void storage_sync(const char *place)
{
	if (verbs_at(place)->sync)
		verbs_at(place)->sync(place);
}

struct space volume_space(const char *name)
{
	return verbs_of(name)->space_at(name);
}

bool storage_keeps_files(const char *name)
{
	return verbs_of(name)->keeps_files && verbs_of(name)->keeps_files(name);
}

char *storage_source(const char *name)
{
	if (!verbs_of(name)->source)
		fail(HV_IO, "%s is in no storage of images: see 'hvcluster storage list'", name);
	return verbs_of(name)->source(name);
}

char *volume_outside_storage(const char *name, Hv__RbdImage *way)
{
	return way ? verbs_of(name)->outside_storage(way) : NULL;
}

void storages_measure(const Hv__UsageQuestion *q, Hv__Usage *usage)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->measure)
			verbs[i]->measure(q, usage);
}

bool storages_have_measured(const Hv__UsageQuestion *q, const Hv__KeptFile *kept)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->has_measured && verbs[i]->has_measured(q, kept))
			return true;
	return false;
}

char *storage_list_images(const char *place, stored_image_found *found, void *user,
			  struct space *ret)
{
	return verbs_at(place)->list_images(place, found, user, ret);
}

struct open_volume volume_open(struct volume v, bool writes)
{
	struct open_volume o = {.volume = v, .fd = -1};

	verbs_of(v.name)->open(&o, writes);
	return o;
}

void volume_close(struct open_volume *o)
{
	verbs_of(o->volume.name)->close(o);
	free(steal_ptr(o->address));
}

struct json_t *volume_node(struct volume v)
{
	return verbs_of(v.name)->node(v);
}

void volume_create(struct volume v, uint64_t bytes)
{
	verbs_of(v.name)->create(v, bytes);
}

void volume_clone(struct volume base, const char *name, uint64_t bytes, bool subclusters)
{
	hv_assert(verbs_of(base.name) == verbs_of(name));
	verbs_of(name)->clone(base, name, bytes, subclusters);
}

void volume_remove(const char *name, enum deletion reason)
{
	verbs_of(name)->remove(name);
}

void volume_discard(const char *name, enum deletion reason)
{
	verbs_of(name)->discard(name);
}

void volume_base(const char *name, enum base_step step)
{
	if (verbs_of(name)->base)
		verbs_of(name)->base(name, step);
}

void volume_remove_memory(const char *name, const char *uuid)
{
	if (verbs_of(name)->remove_memory)
		verbs_of(name)->remove_memory(name, uuid);
}
