/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/vm_search.h"

#define ABSENT_VMS 250		     /* of one event; the others follow in the next */
#define AGAIN_US (10 * HV_US_PER_MS) /* after a proposal that was not accepted */

void vm_search_answer(struct vm_search *s, uint64_t number)
{
	if (number > s->answered)
		s->answered = number;
}

static bool waits_for(const struct vm *vm, hv_node_id self)
{
	for (size_t i = 0; i < vm->n_sought; i++)
		if (vm->sought[i] == self)
			return true;
	return false;
}

static uint64_t ask_libvirt(struct vm_search *s, const struct cluster *c, uint64_t now_us)
{
	bool answered = s->asked <= s->answered;

	if (answered && s->asked_us && now_us - s->asked_us < VM_SEARCH_PAUSE_US)
		return s->asked_us + VM_SEARCH_PAUSE_US;
	if (answered || now_us - s->asked_us >= VM_SEARCH_ANSWER_US) {
		s->asked = cluster_index(c);
		s->asked_us = now_us;
		s->ops.look(s->user, s->asked);
	}
	return s->asked_us + VM_SEARCH_ANSWER_US;
}

/* Returns when to try again, 0: the proposal was accepted. */
static uint64_t propose_absent(struct vm_search *s, hv_node_id self, char **uuids, size_t n,
			       uint64_t now_us)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__VmsAbsent body = HV__VMS_ABSENT__INIT;

	body.node = self;
	body.looked = s->answered;
	body.uuids = uuids;
	body.n_uuids = n;
	ev.body_case = HV__EVENT__BODY_VMS_ABSENT;
	ev.vms_absent = &body;
	s->mark = s->ops.propose(s->user, &ev);
	return s->mark ? 0 : now_us + AGAIN_US;
}

uint64_t vm_search_reconcile(struct vm_search *s, const struct cluster *c, hv_node_id self,
			     struct domain_mirror *domains, uint64_t now_us)
{
	char *absent[ABSENT_VMS];
	size_t n = 0;
	uint64_t propose_us = 0, ask_us = 0;
	bool ask = false;

	for (size_t i = 0; i < cluster_vm_count(c) && n < ABSENT_VMS; i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (!waits_for(vm, self))
			continue;
		if (vm->sought_index > s->answered)
			ask = true;
		else if (!domain_mirror_has(domains, vm->uuid))
			absent[n++] = vm->uuid;
	}
	if (n && !(s->mark && s->ops.pending(s->user, s->mark)))
		propose_us = propose_absent(s, self, absent, n, now_us);
	if (ask)
		ask_us = ask_libvirt(s, c, now_us);
	return propose_us ? propose_us : ask_us;
}
