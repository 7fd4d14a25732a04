/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The journal's lines, and so the alerts, for a copy that is behind and for a VM that waits. */
#include "base/deadline.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/replica/replica.h"
#include "resource/state/journal.h"

static bool is_watched(const struct cluster *c, const struct vm_replica *r)
{
	return (r->role == ROLE(SOURCE) || r->role == ROLE(COPY)) && !r->offered &&
	       !r->settings.paused && !replica_has_ended(c, r);
}

uint64_t rounds_late_us(const struct cluster *c, const struct vm_replica *r)
{
	uint64_t age_ms = replica_age_ms(c, r, c->now_us), limit_ms = replica_late_ms(r);
	uint64_t left_us = (age_ms < limit_ms ? limit_ms - age_ms : 0) * HV_US_PER_MS;

	return deadline_sooner(r->whole ? c->now_us + left_us
					: r->progress_us + REPLICA_PATIENCE_US,
			       replica_failing_us(c, r));
}

void rounds_tell_late(struct cluster *c, struct vm *vm, struct vm_replica *r)
{
	uint64_t age_ms = replica_age_ms(c, r, c->now_us);
	_cleanup_free_ char *cause = NULL;

	if (r->late ? !r->whole || r->problem || age_ms > replica_late_ms(r) / 2
		    : rounds_late_us(c, r) > c->now_us)
		return;
	r->late = !r->late;
	vm_touch(c, vm);
	cause = r->whole ? hv_xasprintf("the replica is %llu s old%s%s",
					(unsigned long long)(age_ms + 999) / 1000,
					r->problem ? ": " : "", r->problem ? r->problem : "")
			 : hv_xasprintf("the first sync makes no progress%s%s",
					r->problem ? ": " : "", r->problem ? r->problem : "");
	journal(c, r->late ? SEV_WARNING : SEV_NOTICE, "vm", vm->name, "replica",
		r->late ? "behind" : "caught up", cause);
}

static void tell_wait(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;
	const struct peer_site *s = peer_site_of(c, r);

	if (r->waits_told || vm->state != VM_PENDING || !s || !s->told || !is_armed(c))
		return;
	r->waits_told = true;
	vm_touch(c, vm);
	journal_why(c, SEV_ERROR, "vm", vm->name, "replica", "waiting",
		    WHY(REPLICA_WAITS, .subject = r->site, .text = vm->name));
}

void replica_alarm_settle(struct cluster *c, struct vm *vm)
{
	if (is_watched(c, vm->replica))
		rounds_tell_late(c, vm, vm->replica);
	if (vm->replica->waits)
		tell_wait(c, vm);
}

uint64_t replica_alarm_deadline_us(const struct cluster *c, const struct vm_replica *r)
{
	return !r->late && is_watched(c, r) ? rounds_late_us(c, r) : 0;
}
