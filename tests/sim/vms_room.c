/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The memory that a host's VMs hold, seen from the QEMUs. Balloons yield down to their floors. */
#include "tests/sim/vms.h"

#include <string.h>

static void set_floor(struct sim *s, struct host *unused, uint64_t choice)
{
	static char *const floors[] = {"64M", "64M", "128M", "256M", "512M", "off"};
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmSet set = HV__VM_SET__INIT;
	Hv__KeyValue pair = HV__KEY_VALUE__INIT, *pairs[] = {&pair};
	struct host *h = s->healing ? NULL : admin_host(s);

	if (!h || !sim_inject(s, "memory floor"))
		return;
	pair.key = "memory_floor";
	pair.value = floors[choice % ARRAY_SIZE(floors)];
	set.name = vms_of(s)->name[choice / ARRAY_SIZE(floors) % vms_of(s)->max_vms];
	set.attributes = pairs;
	set.n_attributes = 1;
	cmd.body_case = HV__COMMAND__BODY_VM_SET;
	cmd.vm_set = &set;
	admin_ask(s, h, &cmd, 0);
}

void vms_room_setup(struct sim *s)
{
	struct prng *r = sim_stream(s, STREAM_MEMORY);

	if (sim_is_scripted(s) || s->options->duel || s->options->lossy || !prng_chance(r, 200))
		return;
	for (unsigned i = 0; i < 2 * vms_of(s)->max_vms; i++) {
		uint64_t at_us = prng_range(r, 5 * SEC, 120 * SEC);

		sim_at(s, at_us, set_floor, NULL, prng_range(r, 0, UINT32_MAX));
	}
}

static void note_floor(struct mind *m, const char *name, uint64_t mib)
{
	struct vms_world *w = vms_of(m->s);
	const struct vm *vm = cluster_vm_by_name(m->c, name);
	int k = vm ? vms_find(m->s, vm->uuid) : -1;

	if (k < 0 || cluster_index(m->c) < w->floor_index[k])
		return;
	w->floor_mib[k] = mib;
	w->floor_index[k] = cluster_index(m->c);
}

void vms_room_follow(struct mind *m, const Hv__Command *granted)
{
	if (granted->body_case == HV__COMMAND__BODY_VM_ADD)
		note_floor(m, granted->vm_add->name, 0);
	if (granted->body_case != HV__COMMAND__BODY_VM_SET)
		return;
	for (size_t i = 0; i < granted->vm_set->n_attributes; i++) {
		const Hv__KeyValue *kv = granted->vm_set->attributes[i];

		if (strcmp(kv->key, "memory_floor") == 0)
			note_floor(m, granted->vm_set->name, strtoull(kv->value, NULL, 10));
	}
}

uint64_t vms_guaranteed_mib(struct sim *s, int k)
{
	const struct vms_world *w = vms_of(s);

	return w->floor_mib[k] && w->floor_mib[k] < w->mem_mib[k] ? w->floor_mib[k] : w->mem_mib[k];
}

void vms_left_behind(struct sim *s, int k)
{
	for (size_t i = 0; i < s->n; i++)
		if (vms_of(s)->dom[i][k].state != DOM_ABSENT)
			vms_of(s)->dom[i][k].unplanned = true;
}

uint64_t vms_used_mib(struct sim *s, hv_node_id host, bool unplanned)
{
	uint64_t mib = 0;

	for (int k = 0; k < VMS; k++)
		if (vms_dom(s, host, k)->state != DOM_ABSENT &&
		    (unplanned || !vms_dom(s, host, k)->unplanned))
			mib += vms_guaranteed_mib(s, k);
	return mib;
}

void vms_check_room(struct sim *s, hv_node_id host, int k)
{
	const struct vms_world *w = vms_of(s);

	if (vms_used_mib(s, host, false) > w->host_mem_mib[host - 1])
		sim_fail(s, "host %u: with %s its VMs have %llu MiB, of %llu", host, w->name[k],
			 (unsigned long long)vms_used_mib(s, host, false),
			 (unsigned long long)w->host_mem_mib[host - 1]);
}
