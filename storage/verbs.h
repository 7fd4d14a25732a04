/* SPDX-License-Identifier: GPL-2.0-or-later */
/* verbs.h - what a kind of storage implements for volume.h, copy.h and small_file.h. Only for storage/. */
#ifndef HV_STORAGE_VERBS_H
#define HV_STORAGE_VERBS_H

#include "base/summed.h"
#include "storage/resume.h"
#include "storage/tracking.h"
#include "storage/trash.h"
#include "storage/volume.h"

struct tracking_verbs {
	enum hv_rc (*identify)(const char *name, struct volume_facts *ret);
	bool (*snapshot)(const char *name, const char *snapshot);
	uint8_t *(*changes)(const char *name, uint64_t bytes, const char *since, const char *until);
	void (*tidy)(const char *name, const char *prefix, char **kept, size_t n_kept);
	uint64_t (*used_bytes)(const char *name);
	struct program *(*serve)(const char *name, const char *export, const char *socket,
				 const char *ready_file);
	void (*overlay_create)(const char *name, const char *empty, uint64_t bytes);
	bool (*overlay_bytes)(const char *name, uint64_t *ret);
	char *(*survey)(const char *place, char **names, size_t count);
	const char *(*error)(const char *name);
};

struct trash_verbs {
	struct trash_traits traits;
	char *(*place_for)(const char *name, char *const *places, size_t count);
	bool (*describe)(Hv__TrashItem *item);
	bool (*exists)(const char *volume);
	bool (*base_is_unchanged)(const Hv__TrashItem *base);
	bool (*needs_base)(const Hv__TrashPart *part, size_t item); /* NULL: always */
	/* `id` may be NULL; otherwise other parts may be left out. */
	Hv__TrashParts *(*list)(const char *place, const char *id);
	void (*add)(const Hv__TrashPart *part, const Hv__TrashRecord *record);
	bool (*mark)(const Hv__TrashPart *before, const Hv__TrashPart *after);
	char *(*record_name)(const Hv__TrashPart *part);
	char *(*item_name)(const char *id, const Hv__TrashItem *item, size_t number);
	void (*move)(const char *from, const char *to, bool small);
	void (*clear)(const Hv__TrashPart *part);
	void (*forget)(const Hv__TrashPart *part);
	/* With CAN_SNAPSHOT: */
	const char *snapshot_prefix;
	void (*take_snapshot)(const char *snapshot);
	void (*copy_over)(const char *from, const char *to);
};
/* The trash's own small files. The reader gives NULL for a damaged one, too. */
extern const struct summed_kind trash_file;
void *trash_file_read(const char *name, const ProtobufCMessageDescriptor *type);
bool trash_file_write(const char *name, const ProtobufCMessage *message, uint64_t version);

struct storage_verbs {
	const char *disk_format;
	struct space (*space)(const char *place);
	struct space (*space_at)(const char *name);

	uint64_t (*bytes)(struct volume v);
	struct volume_data (*data)(struct volume v);
	void (*check_exists)(const char *name);
	ProtobufCBinaryData (*load)(const char *name);
	/* Copies the bytes into the empty file `fd`, which is named `path`. */
	void (*read)(const char *name, int fd, const char *path);
	struct json_t *(*node)(struct volume v);
	void (*open)(struct open_volume *o, bool writes);
	/* Fails when the storage is down to its reserve. Called many times a second. */
	void (*keep_room)(struct open_volume *o);
	void (*close)(struct open_volume *o);

	void (*create)(struct volume v, uint64_t bytes);
	void (*clone)(struct volume base, const char *name, uint64_t bytes, bool subclusters);
	void (*remove)(const char *name);
	void (*discard)(const char *name);

	/* With CAN_SMALL_FILES: */
	ProtobufCBinaryData (*get)(const char *name, uint64_t *ret_version);
	bool (*has)(const char *name);
	bool (*put)(const char *name, ProtobufCBinaryData data, uint64_t version);
	void (*drop)(const char *name);
	void (*overwrite)(const char *name, const char *text);
	void (*mark)(const char *name);
	bool (*are_apart)(const char *a, const char *b);
	bool (*keeps_small_files)(const char *name); /* NULL: always */

	const struct tracking_verbs *tracking; /* with CAN_TRACK */
	const struct trash_verbs *trash;
	const struct resume_verbs *resume;

	/* With NEEDS_OPEN: */
	char *(*list_images)(const char *place, stored_image_found *found, void *user,
			     struct space *ret);
	bool (*keeps_files)(const char *name);
	char *(*source)(const char *name);
	char *(*outside_storage)(Hv__RbdImage *way);
	void (*measure)(const Hv__UsageQuestion *q, Hv__Usage *usage);
	bool (*has_measured)(const Hv__UsageQuestion *q, const Hv__KeptFile *kept);

	/* NULL: there is nothing to do. */
	void (*sync)(const char *place);
	void (*check_writable)(const char *small_file, const char *purpose);
	void (*await_change)(const char *small_file, unsigned seconds);
	void (*check_learned)(const char *name);
	void (*check_idle)(const char *name);
	void (*check_unused)(const char *name);
	void (*check_removable)(const char *name);
	void (*remove_memory)(const char *name, const char *uuid);
	void (*base)(const char *name, enum base_step step);
};

extern const struct storage_verbs folder_verbs, rbd_verbs;
extern const struct tracking_verbs rbd_tracking;
extern const struct trash_verbs folder_trash, rbd_trash;
extern const struct resume_verbs folder_resume, rbd_resume;

/* For a place or a small file, and for a volume. */
const struct storage_verbs *verbs_at(const char *place);
const struct storage_verbs *verbs_of(const char *name);

#endif
