/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/replica/duties.h"

#include "base/sorted.h"
#include "base/text.h"
#include "clusterd/jobs/overlay_facts.h"
#include "clusterd/process/logging.h"
#include "clusterd/requests/need_question.h"
#include "clusterd/requests/need_storages.h"
#include "clusterd/requests/vm_xml.h"
#include "clusterd/mirrors/trash.h"
#include "proto/message.h"
#include "resource/controller/replica/query.h"
#include "resource/placement/copy_takeover.h"

#include <stdio.h>
#include <string.h>

/* The index of the VM's duty, or the one at which it would be inserted. */
static size_t place_of(const struct duties *d, const char *uuid)
{
	return LOWER_BOUND(i, d->count, strcmp(d->at[i].uuid, uuid) < 0);
}

struct duty *duties_find(const struct duties *d, const char *uuid)
{
	size_t i = place_of(d, uuid);

	return i < d->count && strcmp(d->at[i].uuid, uuid) == 0 ? &d->at[i] : NULL;
}

static struct duty *add(struct duties *d, const char *uuid)
{
	size_t i = place_of(d, uuid);

	d->at = hv_xrealloc(d->at, d->count + 1, sizeof(*d->at));
	memmove(&d->at[i + 1], &d->at[i], (d->count++ - i) * sizeof(*d->at));
	d->at[i] = (struct duty){0};
	snprintf(d->at[i].uuid, sizeof(d->at[i].uuid), "%s", uuid);
	return &d->at[i];
}

static void duty_done(struct duty *duty)
{
	free(duty->told.data);
	message_freep(&duty->seen);
}

void duties_forget(struct duties *d)
{
	for (size_t i = 0; i < d->count; i++)
		duty_done(&d->at[i]);
	free(d->at);
	*d = (struct duties){0};
}

static void send_duty(const struct replica_world *world, Hv__ReplicaDuty *duty)
{
	Hv__HvRequest request = HV__HV_REQUEST__INIT;

	request.body_case = HV__HV_REQUEST__BODY_REPLICA;
	request.replica = duty;
	world->ops.request(world->user, &request);
}

/* Returns whether `wanted` differs from the duty that hypervisord has. */
static bool remember(struct duty *duty, const struct vm *vm, const Hv__ReplicaDuty *wanted)
{
	ProtobufCBinaryData packed = message_pack(&wanted->base);
	uint8_t definition[2][CONTENT_NAME_LEN] = {0};
	bool same;

	memcpy(definition[0], vm->xml->name, CONTENT_NAME_LEN);
	if (vm->changes)
		memcpy(definition[1], vm->changes->name, CONTENT_NAME_LEN);
	same = packed.len == duty->told.len &&
	       memcmp(packed.data, duty->told.data, packed.len) == 0 &&
	       memcmp(definition, duty->definition, sizeof(definition)) == 0;
	free(duty->told.data);
	duty->told = packed;
	memcpy(duty->definition, definition, sizeof(definition));
	duty->withdrawn = !wanted->send && !wanted->keep;
	return !same;
}

static void add_overlay_places(const struct cluster *c, Hv__SendDuty *send)
{
	size_t count;
	_cleanup_free_ char **places = overlay_places(c, &count);

	texts_set(&send->overlay_places, &send->n_overlay_places, places, count);
}

/* The host finds the files. Meanwhile a name in each local storage tells where they may be. */
static void add_need(const struct replica_moment *m, Hv__KeepDuty *keep)
{
	Hv__NeedQuestion *q = keep->need = MESSAGE_NEW(need_question);

	for (size_t i = 0; i < keep->n_storages; i++)
		MESSAGE_APPEND(q, files, hv_xasprintf("%s/file", keep->storages[i]->to));
	need_question_add_vms(m->kept, m->c, q);
	need_storages_add(m->c, q, cluster_node(m->c, m->self));
	while (q->n_files)
		free(q->files[--q->n_files]);
}

/* A host that the VM has left finds its files by the definition of that time. */
static struct vm as_defined_on(const struct vm *vm, hv_node_id node)
{
	const struct copy_holder *h = copy_holder(vm, node);

	if (h && h->xml && (h->chores & CHORES_OF_LEAVING))
		return (struct vm){.xml = h->xml, .changes = h->changes};
	return (struct vm){.xml = vm->xml, .changes = vm->changes};
}

static void look_at_vm(struct duties *d, const struct replica_world *world,
		       const struct replica_moment *m, const struct vm *vm)
{
	_cleanup_message_ Hv__ReplicaDuty *wanted = replica_duty(m->c, vm, m->self);
	_cleanup_free_ char *xml = NULL, *why = NULL;
	struct duty *duty = duties_find(d, vm->uuid);
	const struct vm defined = as_defined_on(vm, m->self);
	size_t len;

	if (duty)
		duty->listed = d->pass;
	if (!wanted)
		return;
	if (!duty)
		duty = add(d, vm->uuid);
	duty->wanted = d->pass;
	if (wanted->send && wanted->send->find_overlays)
		add_overlay_places(m->c, wanted->send);
	if (!remember(duty, &defined, wanted))
		return;
	if (wanted->keep && wanted->keep->chores) {
		if (!d->index || !kept_cache_fill(m->kept, m->c)) {
			/* Forgetting these makes the next turn tell the duty. */
			memset(duty->definition, 0, sizeof(duty->definition));
			d->index = 0;
			world->ops.wake(world->user);
			return;
		}
		add_need(m, wanted->keep);
		wanted->keep->trash =
		    trash_order_of_chores(m->c, vm, m->self, wanted->keep->chores);
	}
	/* Without a definition the program fails, and that is reported as its problem. */
	if (vm_xml(&defined, &xml, &len, &why))
		wanted->xml = hv_xstrndup(xml, len);
	else
		log_error("VM %s cannot be replicated: %s", vm->name, why);
	send_duty(world, wanted);
}

static void withdraw(const struct replica_world *world, const struct duty *duty, bool ended)
{
	_cleanup_message_ Hv__ReplicaDuty *told =
	    message_unpack(&hv__replica_duty__descriptor, duty->told);

	if (duty->withdrawn)
		return;
	told->ended = ended && told->send;
	message_freep(&told->send);
	message_freep(&told->keep);
	told->send = NULL;
	told->keep = NULL;
	told->serial = 0;
	send_duty(world, told);
}

void duties_look(struct duties *d, const struct replica_world *world,
		 const struct replica_moment *m)
{
	uint64_t index = m->current && m->hypervisor_up ? cluster_index(m->c) : 0;
	size_t kept = 0;

	if (index == d->index && (index || !d->count))
		return;
	d->index = index;
	d->pass++;
	for (size_t i = 0; index && i < replica_vm_count(m->c); i++)
		look_at_vm(d, world, m, replica_vm_at(m->c, i));
	for (size_t i = 0; i < d->count; i++) {
		if (d->at[i].wanted == d->pass) {
			d->at[kept++] = d->at[i];
			continue;
		}
		withdraw(world, &d->at[i], index && d->at[i].listed != d->pass);
		duty_done(&d->at[i]);
	}
	d->count = kept;
}
