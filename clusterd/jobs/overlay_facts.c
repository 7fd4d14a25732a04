/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/jobs/overlay_facts.h"

#include "base/base.h"
#include "base/text.h"
#include "base/xml_text.h"
#include "proto/message.h"
#include "resource/state/level.h"
#include "resource/state/overlay_list.h"

#include <stdio.h>
#include <string.h>

#define PLACES_MAX 64

/* ---- the question */

static bool has(char *const *list, size_t n, const char *text)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(list[i], text) == 0)
			return true;
	return false;
}

char **overlay_places(const struct cluster *c, size_t *ret_count)
{
	char **places = hv_xcalloc(PLACES_MAX, sizeof(char *));
	size_t count = 0;

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *other = cluster_vm_at(c, i);

		for (size_t k = 0; k < other->n_storage && count < PLACES_MAX; k++)
			if (other->storage[k][0] == '/' && /* no overlays are made in a pool */
			    !has(places, count, other->storage[k]))
				places[count++] = other->storage[k];
	}
	*ret_count = count;
	return places;
}

char **overlay_wishes(const struct cluster *c, const struct vm *vm, Hv__HvJob *job)
{
	job->find_overlays = vm->find_overlays;
	job->overlays = vm->overlays;
	job->n_overlays =
	    texts_have(vm->overlays, vm->n_overlays, OVERLAY_LATEST) ? 0 : vm->n_overlays;
	if (!vm->find_overlays)
		return NULL;
	return job->places = overlay_places(c, &job->n_places);
}

/* ---- the answer */

void overlay_keep(Hv__HvResult **kept, const Hv__HvResult *r)
{
	_cleanup_free_ uint8_t *bytes = NULL;
	size_t len;

	if (*kept)
		hv__hv_result__free_unpacked(steal_ptr(*kept), NULL);
	if (!r || (!r->n_overlays && !r->step))
		return;
	len = hv__hv_result__get_packed_size(r);
	bytes = hv_xcalloc(1, len);
	hv__hv_result__pack(r, bytes);
	*kept = hv__hv_result__unpack(NULL, len, bytes);
}

static bool names(const struct content *xml, const char *path)
{
	return xml && xml_text_has_value((const char *)xml->data, path);
}

static const char *user_of(const struct cluster *c, const char *vm, const char *path)
{
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *other = cluster_vm_at(c, i);

		if (strcmp(other->uuid, vm) != 0 &&
		    (names(other->xml, path) || names(other->changes, path)))
			return other->name;
	}
	return NULL;
}

/* NULL: no overlay lies on this one, or several do. */
static Hv__Overlay *only_above(const Hv__HvResult *r, const Hv__Overlay *o)
{
	Hv__Overlay *above = NULL;

	for (size_t i = 0; i < r->n_overlays; i++) {
		if (strcmp(r->overlays[i]->lies_on, o->path) != 0)
			continue;
		if (above)
			return NULL;
		above = r->overlays[i];
	}
	return above != o ? above : NULL;
}

/* A link of a chain that raises no question, and that nobody names, is reported as part of the next. */
static bool fold_link(const struct vm *vm, Hv__HvResult *r, const Hv__Overlay *o)
{
	Hv__Overlay *above = only_above(r, o);
	bool in_order = above && (!o->has_data || o->base_written_us <= o->written_us) &&
			(!above->has_data || o->written_us <= above->written_us);

	if (!above || !(in_order || vm->restored) || *o->used_by ||
	    texts_have(vm->overlays, vm->n_overlays, o->path) ||
	    snapshot_file_find(&vm->snapshots, o->path))
		return false;
	message_set(&above->lies_on, o->lies_on);
	above->base_is_device = o->base_is_device;
	above->base_written_us = o->base_written_us;
	above->created_us = o->created_us;
	if (!above->has_data)
		above->written_us = o->written_us;
	above->has_data |= o->has_data;
	return true;
}

/* Several disks with many snapshots have more overlays than an event takes. */
static void fold_chains(const struct vm *vm, Hv__HvResult *r)
{
	for (size_t i = r->n_overlays; i-- > 0 && r->n_overlays > HV_MAX_OVERLAYS;) {
		if (!fold_link(vm, r, r->overlays[i]))
			continue;
		hv__overlay__free_unpacked(r->overlays[i], NULL);
		r->overlays[i] = r->overlays[--r->n_overlays];
	}
}

void overlay_report(const struct cluster *c, const char *vm, Hv__HvResult *kept, Hv__OpResult *ret)
{
	for (size_t i = 0; i < kept->n_overlays; i++) {
		Hv__Overlay *o = kept->overlays[i];
		const char *user = user_of(c, vm, o->path);

		if (o->used_by != protobuf_c_empty_string)
			free(o->used_by);
		o->used_by = hv_xstrdup(user ? user : "");
	}
	if (cluster_vm(c, vm) && gate_open(c, GATE_NEWEST_CHAIN))
		fold_chains(cluster_vm(c, vm), kept);
	ret->overlays = kept->overlays;
	ret->n_overlays = kept->n_overlays <= HV_MAX_OVERLAYS ? kept->n_overlays : 0;
}
