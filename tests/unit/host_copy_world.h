/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host_copy_world.h - local_world.h with copies on host3, and their keepers. */
#ifndef HV_TESTS_UNIT_HOST_COPY_WORLD_H
#define HV_TESTS_UNIT_HOST_COPY_WORLD_H

#include "proto/message.h"
#include "resource/controller/replica/query.h"
#include "resource/forecast/protection.h"
#include "resource/placement/copy_takeover.h"
#include "tests/unit/site_world.h"
#include "tests/unit/local_world.h"

#define DB vm(w, "db")

static uint64_t round_us, round_serial;
static char *damage = ""; /* has ended the keeper */
static char *failure;	  /* has ended the keeper before a whole round */
static bool redated;

/* The host does its chores, or tells of the latest round. */
static inline void answers(const char *name, hv_node_id host)
{
	_cleanup_message_ Hv__ReplicaDuty *duty = replica_duty(w->c, vm(w, name), host);
	Hv__ReplicaSeen seen = HV__REPLICA_SEEN__INIT;
	Hv__ReplicaReport body = HV__REPLICA_REPORT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	cr_assert(duty && duty->keep);
	ev.body_case = HV__EVENT__BODY_REPLICA_REPORT;
	ev.replica_report = &body;
	body.n_vms = 1;
	body.vms = (Hv__ReplicaSeen *[]){&seen};
	seen.serial = duty->serial;
	seen.uuid = duty->uuid;
	seen.chores_done = duty->keep->chores != 0;
	seen.whole = !seen.chores_done && !*damage;
	seen.problem = seen.damage = damage;
	seen.has_old_disks = (duty->keep->chores & CHORE_SET_ASIDE) != 0;
	seen.closed = duty->keep->close && !*damage;
	seen.round_id = round_us;
	seen.round_serial = round_serial;
	seen.age_ms = *damage ? 0 : (w->now_us - round_us) / 1000;
	if (failure) {
		seen.whole = false;
		seen.problem = failure;
		seen.no_room = strstr(failure, "too full") != NULL;
	}
	if (redated && seen.whole) {
		seen.whole = false;
		seen.in_doubt = true;
		seen.damage = "vda.qcow2 has another date";
	}
	step(w, &ev, host);
}

static inline void round_of(const char *name)
{
	round_us = w->now_us;
	round_serial = vm(w, name)->copy->rounds.serial;
	answers(name, vm(w, name)->copy->host);
}

static inline void replicate(char *name, uint32_t max_loss_s)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__ReplicaAdd add = HV__REPLICA_ADD__INIT;
	Hv__ReplicaSettings settings = HV__REPLICA_SETTINGS__INIT;

	cmd.body_case = HV__COMMAND__BODY_REPLICA_ADD;
	cmd.replica_add = &add;
	add.vm = name;
	add.site = "host3";
	add.link = "0123456789abcdef0123456789abcdef";
	add.settings = &settings;
	settings.max_loss_s = max_loss_s;
	command(w, &cmd);
	if (w->rc != HV_OK)
		return;
	answers(name, 3);
	round_of(name);
}

static inline void fail_over_with(bool force)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__ReplicaSwitch body = HV__REPLICA_SWITCH__INIT;

	cmd.body_case = HV__COMMAND__BODY_REPLICA_SWITCH;
	cmd.replica_switch = &body;
	body.how = HV__REPLICA_SWITCH__HOW__UNPLANNED;
	body.vms = (char *[]){"db"};
	body.n_vms = 1;
	body.force = force;
	command(w, &cmd);
}

static inline void fail_over(void)
{
	fail_over_with(false);
}

static inline void lose_host1(uint64_t proof_ms)
{
	view(w, "23", "", false);
	tick(w, proof_ms);
	all_succeed(w);
}

static inline void host1_returns(void)
{
	rebooted(w, 1);
	view(w, "123", "", false);
	report(w, 1, "");
	shows(1, 101);
}

static inline bool is_protected(void)
{
	struct image *image = brain_encode(w->c);
	struct protection *p = protection_of(image, NULL, NULL);
	bool all = !p->n_vms;

	protection_free(p);
	image_unref(image);
	return all;
}

/* Quick fencing lets an accepted loss of a minute protect the VM. */
static inline void with_quick_fencing(void)
{
	setup();
	set(w, "fence_timeout_s", "8");
	set(w, "apart_limit_s", "1");
}

#endif
