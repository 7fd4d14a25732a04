/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/backup/bitmap.h"

#include "storage/qemu_img.h"

#include <libvirt/libvirt-qemu.h>
#include <string.h>

static const char *name_of(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

static bool has_prefix(const json_t *bitmap, const char *prefix)
{
	return strncmp(name_of(bitmap, "name"), prefix, strlen(prefix)) == 0;
}

json_t *qemu_ask(virDomainPtr d, const char *command, json_t *arguments)
{
	json_auto_t *request = json_pack("{ss so}", "execute", command, "arguments", arguments);
	_cleanup_free_ char *text = json_dumps(request, JSON_COMPACT), *said = NULL;
	json_auto_t *reply = NULL;

	if (text && virDomainQemuMonitorCommand(d, text, &said, 0) == 0)
		reply = json_loads(said, 0, NULL);
	return json_incref(json_object_get(reply, "return"));
}

json_t *bitmap_nodes(virDomainPtr d)
{
	return qemu_ask(d, "query-named-block-nodes", json_pack("{sb}", "flat", true));
}

static const json_t *find_named(const json_t *array, const char *key, const char *name)
{
	for (size_t i = 0; i < json_array_size(array); i++)
		if (strcmp(name_of(json_array_get(array, i), key), name) == 0)
			return json_array_get(array, i);
	return NULL;
}

const json_t *bitmap_node(const json_t *nodes, const char *index)
{
	_cleanup_free_ char *name = hv_xasprintf("libvirt-%s-format", index);
	_cleanup_free_ char *bare = hv_xasprintf("libvirt-%s-storage", index);
	const json_t *node = find_named(nodes, "node-name", name);

	/* libvirt 10 gives a raw image no node for its format. */
	return node ? node : find_named(nodes, "node-name", bare);
}

const json_t *bitmap_find(const json_t *node, const char *name)
{
	return *name ? find_named(json_object_get(node, "dirty-bitmaps"), "name", name) : NULL;
}

bool bitmap_is_sound(const json_t *bitmap)
{
	return json_is_true(json_object_get(bitmap, "recording")) &&
	       json_is_true(json_object_get(bitmap, "persistent")) &&
	       !json_is_true(json_object_get(bitmap, "inconsistent"));
}

/* Not by libvirt, which would also write to the backing files that linked clones may be using. */
static void remove_bitmap(virDomainPtr d, const json_t *node, const json_t *bitmap)
{
	json_decref(qemu_ask(d, "block-dirty-bitmap-remove",
			     json_pack("{ss ss}", "node", name_of(node, "node-name"), "name",
				       name_of(bitmap, "name"))));
}

/* An export's copy goes, since its bits would add to those of the next export. */
static bool is_kept(const json_t *bitmap, const char *keep)
{
	return *keep && has_prefix(bitmap, keep) && !strstr(name_of(bitmap, "name"), BITMAP_COPY);
}

static void remove_of_nodes(virDomainPtr d, const json_t *nodes, const char *prefix,
			    const char *keep, bool only_broken)
{
	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const json_t *node = json_array_get(nodes, i);
		const json_t *bitmaps = json_object_get(node, "dirty-bitmaps");

		if (json_is_true(json_object_get(node, "ro")))
			continue;
		for (size_t k = 0; k < json_array_size(bitmaps); k++) {
			const json_t *bitmap = json_array_get(bitmaps, k);

			if (has_prefix(bitmap, prefix) && !is_kept(bitmap, keep) &&
			    !(only_broken && bitmap_is_sound(bitmap)))
				remove_bitmap(d, node, bitmap);
		}
	}
}

void bitmaps_remove_others(virDomainPtr d, const json_t *nodes, const char *prefix,
			   const char *keep)
{
	remove_of_nodes(d, nodes, prefix, keep, false);
}

bool qemu_tell(virDomainPtr d, const char *command, json_t *arguments)
{
	json_auto_t *answer = qemu_ask(d, command, arguments);

	return answer != NULL;
}

static bool add_bitmap(virDomainPtr d, const json_t *node, const char *name, bool disabled)
{
	return qemu_tell(d, "block-dirty-bitmap-add",
			 json_pack("{ss ss sb}", "node", name_of(node, "node-name"), "name", name,
				   "disabled", disabled));
}

bool bitmap_add_transient(virDomainPtr d, const json_t *node, const char *name)
{
	return add_bitmap(d, node, name, false);
}

/* QEMU exports no bitmap that is recording. A former job may have left the copy. */
bool bitmaps_export(virDomainPtr d, const json_t *node, const char *export,
		    const char *const *names)
{
	const char *node_name = name_of(node, "node-name");
	json_auto_t *copies = json_array();

	for (; *names; names++) {
		_cleanup_free_ char *copy = hv_xasprintf("%s" BITMAP_COPY, *names);

		if ((!bitmap_find(node, copy) && !add_bitmap(d, node, copy, true)) ||
		    !qemu_tell(d, "block-dirty-bitmap-merge",
			       json_pack("{ss ss s[s]}", "node", node_name, "target", copy,
					 "bitmaps", *names)))
			return false;
		json_array_append_new(copies, json_string(copy));
	}
	return qemu_tell(d, "block-export-add",
			 json_pack("{ss ss ss ss sO}", "type", "nbd", "id", export, "name", export,
				   "node-name", node_name, "bitmaps", copies));
}

/* With their flags, as qemu-img lists them. NULL: the image has none. */
static json_t *bitmaps_of_image(const char *path)
{
	_cleanup_program_ struct program *p = qemu_img_describe(path, "qcow2");
	json_auto_t *info = program_wait(p, QEMU_IMG_QUICK_MS) && !program_error(p)
				? json_loads(program_output(p), 0, NULL)
				: NULL;

	return json_incref(json_object_get(
	    json_object_get(json_object_get(info, "format-specific"), "data"), "bitmaps"));
}

static bool bitmap_was_closed(const json_t *bitmap)
{
	const json_t *flags = json_object_get(bitmap, "flags");
	const char *first = json_string_value(json_array_get(flags, 0));

	return json_array_size(flags) == 1 && first && strcmp(first, "auto") == 0;
}

static json_t *names_of(const json_t *bitmaps, const char *prefix, bool (*is_sound)(const json_t *))
{
	json_t *names = json_array();

	for (size_t i = 0; i < json_array_size(bitmaps); i++) {
		const json_t *bitmap = json_array_get(bitmaps, i);

		if (has_prefix(bitmap, prefix) && is_sound(bitmap))
			json_array_append(names, json_object_get(bitmap, "name"));
	}
	return names;
}

json_t *bitmaps_sound_in_image(const char *path, const char *prefix)
{
	json_auto_t *bitmaps = bitmaps_of_image(path);

	return names_of(bitmaps, prefix, bitmap_was_closed);
}

json_t *bitmaps_sound_in_node(const json_t *node, const char *prefix)
{
	return names_of(json_object_get(node, "dirty-bitmaps"), prefix, bitmap_is_sound);
}

enum { CLOSED = 1, OPEN = 2 };

static void remove_of_image(const char *path, const char *prefix, unsigned which)
{
	json_auto_t *bitmaps = bitmaps_of_image(path);

	for (size_t i = 0; i < json_array_size(bitmaps); i++) {
		const json_t *bitmap = json_array_get(bitmaps, i);
		_cleanup_free_ char *why = NULL;

		if (has_prefix(bitmap, prefix) &&
		    (which & (bitmap_was_closed(bitmap) ? CLOSED : OPEN)))
			program_run(qemu_img_remove_bitmap(path, name_of(bitmap, "name")),
				    QEMU_IMG_QUICK_MS, &why);
	}
}

void bitmaps_remove_of_image(const char *path, const char *prefix)
{
	remove_of_image(path, prefix, CLOSED | OPEN);
}

void bitmaps_remove_closed(const char *path, const char *prefix)
{
	remove_of_image(path, prefix, CLOSED);
}

void bitmaps_remove_broken(virDomainPtr d, const char *path)
{
	json_auto_t *nodes = d ? bitmap_nodes(d) : NULL;

	if (d)
		remove_of_nodes(d, nodes, BITMAP_PREFIX, "", true);
	else
		remove_of_image(path, BITMAP_PREFIX, OPEN);
}
