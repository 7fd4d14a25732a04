/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/snapshot_vms.h"

#include "resource/state/cluster_priv.h"
#include "resource/state/state_fields.h"

#define AHEAD_MOST ((size_t)8 << 20) /* bytes of records that were made before the image */

/*
 * vm->written: up to HV_MAX_VMS a place in the last image, from 1; above it one in `ahead`, which
 * has the records of VMs that have changed since, without their contents. So the work of an image
 * is spread over the steps before it.
 */
struct written {
	struct image *image;
	struct record_place *vms; /* where each begins; behind them where the last one ends */
	struct record_writer ahead;
	struct ahead_vm {
		size_t at, len;
	} *ahead_vms;
	size_t n_ahead, cap_ahead;
};

struct written *written_new(void)
{
	return hv_xcalloc(1, sizeof(struct written));
}

static void forget_ahead(struct written *last)
{
	free(last->ahead.data);
	free(last->ahead.contents);
	free(last->ahead_vms);
	last->ahead = (struct record_writer){0};
	last->ahead_vms = NULL;
	last->n_ahead = last->cap_ahead = 0;
}

void written_free(struct written *last)
{
	forget_ahead(last);
	image_unref(last->image);
	free(last->vms);
	free(last);
}

void snapshot_make_room(const struct cluster *c, struct record_writer *w)
{
	const struct image *last = c->written->image;

	if (!last)
		return;
	w->cap = last->record_len + last->record_len / 8;
	w->data = hv_xmalloc_large(&w->cap);
	w->cap_contents = last->n_contents + last->n_contents / 16 + 1;
	w->contents = hv_xrealloc(NULL, w->cap_contents, sizeof(*w->contents));
}

/* Over the VM's former one, if it fits: many VMs change several times between two images. */
static struct ahead_vm *place_ahead(struct written *last, const struct vm *vm, size_t len)
{
	struct ahead_vm *one;

	if (vm->written > HV_MAX_VMS) {
		one = &last->ahead_vms[vm->written - HV_MAX_VMS - 1];
		if (len <= one->len)
			return one;
	}
	if (last->n_ahead == last->cap_ahead) {
		last->cap_ahead = last->cap_ahead ? 2 * last->cap_ahead : 64;
		last->ahead_vms =
		    hv_xrealloc(last->ahead_vms, last->cap_ahead, sizeof(*last->ahead_vms));
	}
	one = &last->ahead_vms[last->n_ahead++];
	one->at = last->ahead.len;
	return one;
}

void snapshot_vm_changed(struct cluster *c, struct vm *vm)
{
	struct written *last = c->written;
	struct record_writer *w = &last->ahead;
	size_t begin = w->len, len;
	struct ahead_vm *one;

	/* Most copies of a state are never encoded. */
	if (!last->image || begin >= AHEAD_MOST) {
		vm->written = 0;
		return;
	}
	record_put_item(w, SNAPSHOT_VM, &record_vm, vm);
	len = w->len - begin;
	w->len = begin;
	one = place_ahead(last, vm, len);
	if (one->at == begin)
		w->len += len;
	else
		memcpy(w->data + one->at, w->data + begin, len);
	one->len = len;
	vm->written = (uint32_t)(HV_MAX_VMS + 1 + (one - last->ahead_vms));
	/* The VM may get another XML before the image is made: none is kept for its old one. */
	contents_unref(w->contents, w->n_contents);
	w->n_contents = 0;
}

static void copy_ahead(const struct written *last, struct record_writer *w, const struct vm *vm)
{
	const struct ahead_vm *one = &last->ahead_vms[vm->written - HV_MAX_VMS - 1];

	record_copy_bytes(w, last->ahead.data + one->at, one->len);
	record_name_content(w, vm->xml);
	record_name_content(w, vm->changes);
	record_name_content(w, vm->task ? vm->task->data : NULL);
	for (size_t i = 0; vm->copy && i < vm->copy->n_holders; i++) {
		record_name_content(w, vm->copy->holders[i].xml);
		record_name_content(w, vm->copy->holders[i].changes);
	}
}

/* How many VMs from this one on stand side by side in the last image, as they are now. */
static size_t run_length(const struct cluster *c, size_t first)
{
	size_t place = ((const struct vm *)c->vms.items[first])->written, n = 0;

	while (place && place + n <= HV_MAX_VMS && first + n < c->vms.count &&
	       ((const struct vm *)c->vms.items[first + n])->written == place + n)
		n++;
	return n;
}

static void copy_vms(const struct written *last, struct record_writer *w, size_t place, size_t n,
		     struct record_place *ret)
{
	const struct record_place *from = &last->vms[place - 1];
	struct record_place here = record_here(w);

	record_copy(w, last->image, from[0], from[n]);
	for (size_t i = 0; i < n; i++)
		ret[i] = (struct record_place){here.at + (from[i].at - from[0].at),
					       here.content + (from[i].content - from[0].content)};
}

void snapshot_put_vms(const struct cluster *c, struct record_writer *w)
{
	struct record_place *places = hv_xcalloc(c->vms.count + 1, sizeof(*places));

	for (size_t i = 0, n; i < c->vms.count; i += n) {
		struct vm *vm = c->vms.items[i];

		n = run_length(c, i);
		if (n) {
			copy_vms(c->written, w, vm->written, n, &places[i]);
			continue;
		}
		places[i] = record_here(w);
		if (vm->written)
			copy_ahead(c->written, w, vm);
		else
			record_put_item(w, SNAPSHOT_VM, &record_vm, vm);
		n = 1;
	}
	places[c->vms.count] = record_here(w);
	for (size_t i = 0; i < c->vms.count; i++)
		((struct vm *)c->vms.items[i])->written = (uint32_t)i + 1;
	forget_ahead(c->written);
	free(c->written->vms);
	c->written->vms = places;
}

void snapshot_written(const struct cluster *c, struct image *image)
{
	image_unref(c->written->image);
	c->written->image = image_ref(image);
}
