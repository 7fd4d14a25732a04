/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/backup/bitmap_layers.h"

#include "hypervisor/xml/live_xml.h"
#include "proto/text_digest.h"
#include "storage/qemu_img.h"

#include <string.h>

#define LAYER_DIGITS 16
/* A running VM's sender removes the receipts. These bound their number while there is none. */
#define LAST_STEP '4'
#define BITMAPS_MAX 32

static char *layer_id(const char *path)
{
	char *id = text_digest(path);

	id[LAYER_DIGITS] = '\0';
	return id;
}

static bool is_receipt(const char *name)
{
	return strchr(name, '.') != NULL;
}

/* Without its steps. */
static char *receipt_name(const char *bitmap, const char *from_id, const char *to)
{
	_cleanup_free_ char *to_id = layer_id(to);

	return hv_xasprintf("%s.%.*s.%s.", bitmap, LAYER_DIGITS, from_id, to_id);
}

bool bitmap_reaches(const json_t *names, const char *bitmap, const char *origin, const char *layer)
{
	_cleanup_free_ char *id = layer_id(origin), *receipt = receipt_name(bitmap, id, layer);
	const char *name;

	BITMAPS_EACH (name, names)
		if (strncmp(name, receipt, strlen(receipt)) == 0)
			return true;
	return *origin && strcmp(origin, layer) == 0;
}

/* The receipt that follows from `name`, which is the bitmap or a receipt that leads to `from`; else NULL. */
static char *next_receipt(const char *name, const char *bitmap, const char *from, const char *to)
{
	_cleanup_free_ char *id = layer_id(from), *former = NULL, *next = NULL;
	size_t len = strlen(bitmap);

	if (strncmp(name, bitmap, len) != 0)
		return NULL;
	next = receipt_name(bitmap, name[len] ? name + len + 1 : id, to);
	if (!name[len])
		return hv_xasprintf("%s1", next);
	former = receipt_name(bitmap, name + len + 1, from);
	len = strlen(former);
	if (strncmp(name, former, len) != 0 || name[len] < '1' || name[len] >= LAST_STEP)
		return NULL;
	return hv_xasprintf("%s%c", next, name[len] + 1);
}

/* ---- a stopped VM */

static bool run(struct program *p)
{
	_cleanup_free_ char *why = NULL;

	return program_run(p, QEMU_IMG_QUICK_MS, &why) == HV_OK;
}

bool bitmap_add_to_image(const char *path, const char *name, uint32_t grain)
{
	return run(qemu_img_add_bitmap(path, name, grain));
}

static void hand_on(const json_t *names, const char *bitmap, const char *from, const char *to)
{
	_cleanup_free_ char *receipts = hv_xasprintf("%s.", bitmap);
	const char *name;

	if (!bitmap_add_to_image(to, bitmap, BITMAP_GRAIN))
		bitmaps_remove_of_image(to, receipts);
	if (!run(qemu_img_merge_bitmap(to, bitmap, from)))
		return;
	BITMAPS_EACH (name, names) {
		_cleanup_free_ char *receipt = next_receipt(name, bitmap, from, to);

		if (receipt)
			bitmap_add_to_image(to, receipt, BITMAP_NOTE_GRAIN);
	}
}

void bitmaps_hand_on(const char *from, const char *to)
{
	json_auto_t *names = bitmaps_sound_in_image(from, REPLICA_BITMAP_PREFIX);
	const char *name;

	BITMAPS_EACH (name, names)
		if (!is_receipt(name))
			hand_on(names, name, from, to);
}

/* ---- a running VM */

bool bitmap_add_to_node(virDomainPtr d, const json_t *node, const char *name, uint32_t grain)
{
	return qemu_tell(d, "block-dirty-bitmap-add",
			 json_pack("{sO ss sI sb}", "node", json_object_get(node, "node-name"),
				   "name", name, "granularity", (json_int_t)grain, "persistent",
				   true));
}

/* Only the top layer can be written to. */
static void note_merge(virDomainPtr d, const json_t *top, const json_t *base, const char *from,
		       const char *to)
{
	json_auto_t *names = bitmaps_sound_in_node(top, REPLICA_BITMAP_PREFIX);
	const char *name;

	if (json_array_size(names) > BITMAPS_MAX)
		return;
	BITMAPS_EACH (name, names) {
		_cleanup_free_ char *bitmap = hv_xstrndup(name, strcspn(name, "."));
		_cleanup_free_ char *receipt = next_receipt(name, bitmap, from, to);

		if (receipt && bitmap_is_sound(bitmap_find(base, bitmap)))
			bitmap_add_to_node(d, top, receipt, BITMAP_NOTE_GRAIN);
	}
}

const json_t *bitmap_node_of_layer(const json_t *nodes, xmlNodePtr layer)
{
	const char *index = tree_get(layer, NULL, "index");

	return bitmap_node(nodes, *index ? index : tree_get(layer, "source", "index"));
}

void bitmaps_note_merge(virDomainPtr d, const char *from, const char *to)
{
	_cleanup_free_ char *xml = live_xml(d, 0);
	_cleanup_doc_ xmlDocPtr doc = xml ? tree_read(xml) : NULL;
	json_auto_t *nodes = doc ? bitmap_nodes(d) : NULL;

	TREE_NAMED (disk, doc ? tree_section(doc, "devices") : NULL, "disk")
		for (xmlNodePtr layer = disk; layer; layer = tree_child(layer, "backingStore"))
			if (strcmp(device_source(layer), to) == 0)
				note_merge(d, bitmap_node_of_layer(nodes, disk),
					   bitmap_node_of_layer(nodes, layer), from, to);
}
