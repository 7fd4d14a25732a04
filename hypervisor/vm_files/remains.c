/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks which files of a definition this host has. Reads only headers, and changes nothing. */
#include "hypervisor/vm_files/vm_files.h"

#include "hypervisor/definition/changes.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/programs/overlay_scan.h"
#include "hypervisor/storage/overlay_line.h"
#include "hypervisor/vm_files/host_uses.h"
#include "hypervisor/vm_files/soundness.h"
#include "hypervisor/vm_files/walk.h"
#include "proto/volume_name.h"
#include "storage/innermost.h"
#include "storage/tracking.h"

#include <errno.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#define STATE(name) HV__REMNANT__STATE__##name
#define KIND(name) HV__REMNANT__KIND__##name

static void take_space(Hv__Remnant *r, struct space s)
{
	r->size_bytes = s.bytes;
	r->free_bytes = s.free_bytes;
}

static void look_at_volume(const Hv__RemainsQuery *q, Hv__Remnant *r)
{
	struct volume_facts facts;
	enum hv_rc rc;

	r->place = volume_name_place(r->source);
	if (!texts_have(q->places, q->n_places, r->place)) {
		r->text = hv_xasprintf("%s is no storage that answers", r->place);
		return;
	}
	rc = volume_identify(r->source, &facts);
	if (rc != HV_OK && rc != HV_NOT_FOUND) {
		r->text = hv_xstrdup(volume_error(r->source));
		return;
	}
	r->state = rc == HV_OK ? STATE(PRESENT) : STATE(MISSING);
	if (storage_keeps_files(r->place))
		take_space(r, storage_space(r->place));
}

static void pass_over(struct walk *w, const char *path)
{
}

static void look_at_image(Hv__Remnant *r, const struct stat *st, bool is_qcow2)
{
	const char *verdict = is_qcow2 ? soundness_of_header(r->source, 0) : NULL;
	_cleanup_(walk_done) struct walk w = {.unreadable = pass_over};
	_cleanup_chain_ struct chain c = {.path = r->source, .st = *st};

	if (verdict) {
		r->state = verdict_is_damage(verdict) ? STATE(DAMAGED) : STATE(UNKNOWN);
		r->text = hv_xasprintf("%s %s", r->source, verdict);
		return;
	}
	while (chain_next(&w, &c))
		continue;
	if (c.path && *c.path == '/')
		r->lost_base = hv_xstrdup(c.path);
}

static char *place_of_file(const Hv__RemainsQuery *q, const char *path)
{
	const char *storage = innermost_place(path, q->places, q->n_places, NULL);
	_cleanup_free_ char *folder = path_parent(path);

	if (storage)
		return hv_xstrdup(storage);
	return storage_is_vm_folder(folder) ? path_parent(folder) : steal_ptr(folder);
}

/* A guest on a shared LUN writes past the file system that shows its disk. */
static uint64_t written_ms(const char *path, const struct stat *st)
{
	struct statfs fs;

	if (!S_ISREG(st->st_mode) || statfs(path, &fs) != 0 || fs.f_type == FUSE_SUPER_MAGIC)
		return 0;
	return 1000 * (uint64_t)st->st_mtim.tv_sec + (uint64_t)st->st_mtim.tv_nsec / 1000000;
}

/* A file counts as missing only if its place is there, and could take a new one. */
static void look_at_file(const Hv__RemainsQuery *q, Hv__Remnant *r, const char *format)
{
	struct space space;
	struct stat st;

	r->place = place_of_file(q, r->source);
	if (stat(r->source, &st) == 0) {
		r->state = STATE(PRESENT);
		r->written_ms = written_ms(r->source, &st);
		if (path_space(r->place, &space))
			take_space(r, space);
		if (*format && strcmp(format, "raw") != 0)
			look_at_image(r, &st, strcmp(format, "qcow2") == 0);
	} else if (errno != ENOENT || !storage_at_has(r->source, CAN_FOLDERS)) {
		r->text = hv_xasprintf("%s: %s", r->source, strerror(errno));
	} else if (!path_space(r->place, &space)) {
		r->text = hv_xasprintf("%s: %s", r->place, strerror(errno));
	} else {
		r->state = STATE(MISSING);
		take_space(r, space);
	}
}

static Hv__Remnant *look(const Hv__RemainsQuery *q, Hv__Remnant__Kind kind, const char *source,
			 const char *format)
{
	Hv__Remnant *r = MESSAGE_NEW(remnant);

	r->kind = kind;
	r->source = hv_xstrdup(source);
	if (*source == '/')
		look_at_file(q, r, format);
	else if (storage_at_has(source, CAN_TRACK))
		look_at_volume(q, r);
	else
		r->text = hv_xasprintf("%s cannot be looked at", source);
	return r;
}

static Hv__Remnant__Kind kind_of(const struct kept *k)
{
	if (k->kind == KEPT_DISK)
		return k->use == KEPT_OWN ? KIND(DISK) : KIND(SHARED_DISK);
	return k->kind == KEPT_MEDIUM ? KIND(MEDIUM) : KIND(BOOT_FILE);
}

static void find_overlays(Hv__Remains *all, const Hv__Remnant *disk)
{
	_cleanup_free_ char *folder = path_parent(disk->source), *said = NULL;
	size_t len;
	FILE *out = open_memstream(&said, &len);
	bool listed;

	hv_assert(out);
	listed = overlay_scan(&disk->source, 1, &folder, 1, out);
	fclose(out);
	if (!listed)
		fail(HV_IO, "overlays of its disks cannot be looked for: %s", said);
	for (char *rest = said, *line; (line = strsep(&rest, "\n"));) {
		Hv__Overlay *o = overlay_of_line(line);

		if (o)
			MESSAGE_APPEND(all, overlays, o);
	}
}

static char *definition_of(const Hv__RemainsQuery *q)
{
	_cleanup_free_ char *why = NULL;
	char *xml = xml_joined(q->xml, q->changes);
	size_t len;

	for (size_t i = 0; i < q->n_put_on; i++) {
		_cleanup_free_ char *before = xml;

		if (definition_put_on(before, strlen(before), q->put_on[i]->key,
				      q->put_on[i]->value, false, &xml, &len, &why) != HV_OK)
			fail(HV_BAD_XML, "%s", why);
	}
	return xml;
}

static void look_at_definition(const Hv__RemainsQuery *q, const char *xml, Hv__Remains *all)
{
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_doc_ xmlDocPtr doc = xml_read(xml);

	kept_read_doc(doc, &kept);
	for (const struct kept *k = kept.at; k < kept.at + kept.count; k++) {
		const char *format = k->kind == KEPT_DISK
					 ? tree_get(device_find(doc, k->target), "driver", "type")
					 : "";

		if (k->seed || !(kept_is_device(k) || k->kind == KEPT_BOOT_FILE))
			continue;
		MESSAGE_APPEND(all, files,
			       look(q, kind_of(k), k->volume ? k->volume : k->name, format));
		message_set(&all->files[all->n_files - 1]->target, k->target);
	}
}

Hv__Remains *remains_find(const Hv__RemainsQuery *q)
{
	Hv__Remains *all = MESSAGE_NEW(remains);
	_cleanup_free_ char *xml = definition_of(q), *why = NULL;
	struct domain_info info;

	if (domain_xml_parse(xml, strlen(xml), &info, &why) != HV_OK)
		fail(HV_BAD_XML, "%s", why);
	all->huge_pages = info.huge_pages;
	message_set(&all->name, info.name);
	message_set(&all->uuid, info.uuid);
	message_set(&all->xml, q->n_put_on ? xml : "");
	volumes_learn(q->images, q->n_images);
	look_at_definition(q, xml, all);
	for (size_t i = 0; i < all->n_files; i++) {
		const Hv__Remnant *f = all->files[i];

		if (f->kind == KIND(DISK) && f->state == STATE(PRESENT) && q->finds_overlays &&
		    storage_at_has(f->source, CAN_FOLDERS))
			find_overlays(all, f);
	}
	for (size_t i = 0; i < q->n_layers; i++)
		MESSAGE_APPEND(all, files, look(q, KIND(LAYER), q->layers[i], ""));
	if (q->untrusted)
		host_uses_find(q, xml, all);
	return all;
}
