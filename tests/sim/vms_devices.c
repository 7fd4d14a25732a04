/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Disks that change while their VM runs: snapshots, moves, other media. Each set of disks has a
 * number, which rises; 0 is that of the VM's XML. hypervisord sees it every LOOK_US, and right
 * after it starts a VM or before it ends one.
 *
 * D1: a VM starts with the disks that it had last. After the death of a host also with those that
 * were not reported yet: an overlay tells. What changes in the last seconds of a VM that ends by
 * itself may be lost; a scenario leaves time for the report. When all is healed the cluster knows
 * the disks of each VM (vms_devices_wrong()).
 */
#include "resource/state/level.h"
#include "tests/sim/vms_images.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOOK_US (5 * SEC)
#define OVERLAY "/disks-"

/* The XML that a task has committed is such a number, too. */
static unsigned number_in(const struct content *text)
{
	return (unsigned)strtoul((const char *)text->data, NULL, 10);
}

unsigned vms_devices_of(const struct vm *vm)
{
	return number_in(vm->changes ? vm->changes : vm->xml);
}

Hv__VmDefinition *vms_devices_compare(const struct cluster *c _unused_, const struct vm *vm,
				      const char *devices)
{
	Hv__VmDefinition *d = hv_xcalloc(1, sizeof(*d));

	hv__vm_definition__init(d);
	d->changes = hv_xstrdup(strtoul(devices, NULL, 10) == number_in(vm->xml) ? "" : devices);
	d->text = hv_xasprintf("disks %s", devices);
	d->storage = vm->n_storage ? hv_xcalloc(vm->n_storage, sizeof(char *)) : NULL;
	d->n_storage = vm->n_storage;
	for (size_t i = 0; i < vm->n_storage; i++)
		d->storage[i] = hv_xstrdup(vm->storage[i]);
	return d;
}

/* ---- hypervisord */

void vms_devices_tell(struct sim *s, struct host *h, int k)
{
	struct mind *m = h->power && h->proc.up ? h->proc.mind : NULL;
	const struct domain *d = vms_dom(s, h->id, k);
	Hv__HvDevices seen = HV__HV_DEVICES__INIT;
	char number[16];

	if (!vms_of(s)->disks_change || !m || !m->inventory_sent || !vms_layer_well(s, h->id) ||
	    d->state == DOM_ABSENT || (d->state == DOM_INCOMING && !d->whole) ||
	    m->devices_told[k] == d->disks + 1)
		return;
	snprintf(number, sizeof(number), "%u", d->disks);
	seen.uuid = vms_of(s)->uuid[k];
	seen.devices = number;
	m->devices_told[k] = d->disks + 1;
	intake_devices(m->intake, &seen);
	m->unsettled = true;
}

void vms_devices_outdated(struct mind *m, int k)
{
	const Hv__HvDevices none = {.uuid = vms_of(m->s)->uuid[k], .devices = ""};

	intake_devices(m->intake, &none);
	m->devices_told[k] = 0;
}

/* A new run: hypervisord tells of it even if nothing differs. */
void vms_devices_appear(struct sim *s, struct host *h, int k, bool by_cluster)
{
	struct domain *d = vms_dom(s, h->id, k);

	/* A person who starts a VM by hand sees to its disks. */
	d->disks = by_cluster ? d->start_disks : vms_of(s)->disks[k];
	if (h->proc.up)
		h->proc.mind->devices_told[k] = 0;
}

static void look(struct sim *s, struct host *h, uint64_t arg)
{
	for (int k = 0; k < VMS; k++)
		vms_devices_tell(s, h, k);
	if (process_runs(h))
		mind_wake(h->proc.mind);
	sim_at(s, LOOK_US, look, h, arg);
}

/* ---- what becomes of them */

static void look_from_now_on(struct sim *s, unsigned change)
{
	vms_of(s)->disks_change = change;
	for (size_t i = 0; i < s->n; i++)
		sim_at(s, prng_range(sim_stream(s, STREAM_DEVICES), 1, LOOK_US), look, &s->hosts[i],
		       0);
}

void vms_devices_new_host(struct sim *s, struct host *h)
{
	if (vms_of(s)->disks_change)
		sim_at(s, LOOK_US, look, h, 0);
}

void vms_devices_setup(struct sim *s)
{
	struct prng *r = sim_stream(s, STREAM_DEVICES);

	if (sim_is_scripted(s) || s->options->lossy || s->options->duel)
		return;
	look_from_now_on(s, (unsigned)prng_range(r, 1, 80));
}

void vms_devices_change(struct sim *s, struct host *h, int k)
{
	struct vms_world *w = vms_of(s);
	struct domain *d = vms_dom(s, h->id, k);

	if (!w->disks_change) /* a scenario */
		look_from_now_on(s, 1);
	d->disks = w->disks[k] = ++w->disks_made;
	sim_trace(s, "host %u: %s goes on with disks %u", h->id, w->name[k], d->disks);
}

void vms_devices_step(struct sim *s)
{
	struct vms_world *w = vms_of(s);
	struct prng *r = sim_stream(s, STREAM_DEVICES);
	struct host *h = &s->hosts[prng_range(r, 0, s->n - 1)];
	int k = (int)prng_range(r, 0, w->max_vms - 1);
	const struct domain *d = vms_dom(s, h->id, k);

	if (s->options->snapshots || !w->disks_change || !prng_chance(r, 10 * w->disks_change) ||
	    !h->power || h->hung || d->state != DOM_RUNNING || d->stray || d->stalled ||
	    w->hyper[h->id - 1].hung || w->hyper[h->id - 1].down || vms_move_active(s, h->id, k) ||
	    !sim_inject(s, "disks-change"))
		return;
	vms_devices_change(s, h, k);
}

/* ---- D1 */

/* The executor of this node starts the VM with the disks that the state has now. */
void vms_devices_start(struct mind *m, const struct vm *vm, int k)
{
	if (k < 0 || !vm)
		return;
	vms_dom(m->s, m->h->id, k)->start_disks =
	    vm->n_overlays ? (unsigned)strtoul(vm->overlays[0] + strlen(OVERLAY), NULL, 10)
			   : vms_devices_of(vm);
	vms_dom(m->s, m->h->id, k)->finds_overlays = vm->find_overlays;
	m->devices_told[k] = 0; /* as hypervisord: what runs already is told of again */
}

bool vms_devices_held(struct sim *s, hv_node_id host, int k)
{
	const struct domain *d = vms_dom(s, host, k);

	return !s->options->snapshots && d->finds_overlays && d->start_disks < vms_of(s)->disks[k];
}

void vms_devices_found(struct mind *m, const struct operation *op, Hv__OpResult *ret)
{
	static char path[32];
	static Hv__Overlay overlay, *list[] = {&overlay};
	int k = vms_find(m->s, op->vm);

	hv__overlay__init(&overlay);
	snprintf(path, sizeof(path), OVERLAY "%u", k < 0 ? 0U : vms_of(m->s)->disks[k]);
	overlay.path = path;
	overlay.lies_on = (char *)"/disks";
	overlay.written_us = 2;
	overlay.base_written_us = 1;
	overlay.has_data = true;
	ret->overlays = list;
	ret->n_overlays = 1;
}

void vms_devices_started(struct sim *s, hv_node_id host, int k)
{
	struct vms_world *w = vms_of(s);
	struct domain *d = vms_dom(s, host, k);

	if (s->options->snapshots) { /* the disks' numbers do not rise, so their data is checked */
		d->disks = w->disks[k] = d->start_disks;
		images_of(s, k)->mirrors = false;
		images_check(s, k, d->disks, "start");
		return;
	}
	if ((s->scenario || (w->host_died[k] && !s->options->upgrade)) &&
	    d->start_disks != w->disks[k])
		sim_fail(s, "D1: %s starts on host %u with disks %u, it had %u", w->name[k], host,
			 d->start_disks, w->disks[k]);
	w->host_died[k] = false;
	d->disks = w->disks[k] = d->start_disks;
	if (d->disks < w->disks_known[k])
		sim_fail(s, "D1: %s starts on host %u with disks %u, the cluster knew of %u",
			 w->name[k], host, d->disks, w->disks_known[k]);
}

/* A person has started the VM after its host died, and so has chosen its disks. */
static void note_adopted(struct mind *m)
{
	struct vms_world *w = vms_of(m->s);

	for (int k = 0; k < VMS; k++) {
		const struct vm *vm = w->host_died[k] ? cluster_vm(m->c, w->uuid[k]) : NULL;
		const struct domain *d = vm && vm->node ? vms_dom(m->s, vm->node, k) : NULL;

		if (d && d->unplanned && d->state == DOM_RUNNING)
			w->host_died[k] = false;
	}
}

static void note_step(struct mind *m, const Hv__OpResult *res)
{
	const struct operation *op = cluster_op(m->c, res->op);
	const struct vm *vm = op ? cluster_vm(m->c, op->vm) : NULL;

	if (vm && res->step && res->step->definition)
		vms_of(m->s)->disks_known[vms_find(m->s, vm->uuid)] = vms_devices_of(vm);
}

/* Called by each node; the first one counts. An entry behind a barrier may be undone. */
void vms_devices_applied(struct mind *m, uint64_t index, const Hv__Event *ev)
{
	struct vms_world *w = vms_of(m->s);
	const char *uuid = NULL;
	const struct vm *vm;
	int k;

	if (index <= w->disks_index || cluster_barrier(m->c) || rl_status(m->h->proc.log)->barrier)
		return;
	w->disks_index = index;
	note_adopted(m);
	if (ev->body_case == HV__EVENT__BODY_OP_RESULT)
		note_step(m, ev->op_result);
	if (ev->body_case == HV__EVENT__BODY_VM_DEFINITION)
		uuid = ev->vm_definition->uuid;
	else if (ev->body_case == HV__EVENT__BODY_COMMAND &&
		 ev->command->body_case == HV__COMMAND__BODY_VM_ADD)
		uuid = ev->command->vm_add->uuid;
	vm = uuid ? cluster_vm(m->c, uuid) : NULL;
	k = vm ? vms_find(m->s, uuid) : -1;
	if (k < 0)
		return;
	if (ev->body_case == HV__EVENT__BODY_COMMAND)
		w->disks_known[k] = vms_devices_of(vm);
	else if (vms_devices_of(vm) > w->disks_known[k] &&
		 !vms_dom(m->s, ev->vm_definition->node, k)
		      ->unplanned) /* nor a person's own copy */
		w->disks_known[k] = vms_devices_of(vm);
}

bool vms_devices_wrong(struct sim *s, const struct cluster *c, const struct vm *vm, int k)
{
	const struct domain *d = vm->node ? vms_dom(s, vm->node, k) : NULL;

	return vms_of(s)->disks_change && gate_open(c, GATE_VM_DEFINITION) && d &&
	       vm->state == VM_RUNNING && d->state == DOM_RUNNING && vms_devices_of(vm) != d->disks;
}
