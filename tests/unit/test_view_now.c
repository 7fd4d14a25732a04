/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The views of a degraded cluster on host1, compared with the truth that the test has set up. */
#include "base/condition.h"
#include "base/text.h"
#include "clusterd/views/view_loss.h"
#include "clusterd/views/view_now.h"
#include "fence/grant_note.h"
#include "proto/condition_list.h"
#include "resource/controller/alerts/node_condition.h"
#include "resource/state/cluster_priv.h"
#include "tests/unit/world_server.h"

#include <unistd.h>

#define HOSTS_MAX 5
#define NOW_US (100 * HV_US_PER_S)

enum fate { WORKS, NO_CLUSTERD, HUNG_CLUSTERD, NO_COROSYNC, OFF, FATES };

static struct world *w;
static unsigned hosts;
static enum fate fates[HOSTS_MAX + 1];
static bool crashed[HOSTS_MAX + 1]; /* the guest of that host */
static struct lease_report probes;

static const char *vm_of(hv_node_id id)
{
	static const char *const names[] = {"", "vm1", "vm2", "vm3", "vm4", "vm5"};

	return names[id];
}

/* Each host has a watchdog and one VM. */
static void begin(unsigned count)
{
	hosts = count;
	served_log.n_view = served_list.n_nodes = 0;
	w = serve(world_new(count));
	for (hv_node_id id = 1; id <= count; id++) {
		running_vm(w, vm_of(id), id);
		watchdog(w, id, true);
	}
	hosts_check_vms(w, 0);
	served_log.last_index = w->index;
}

static void end(void)
{
	if (w)
		world_free(steal_ptr(w));
}

TestSuite(view_now, .fini = end);

static Hv__Observed own_guest(const void *guests, const char *uuid)
{
	return !crashed[1] && strcmp(uuid, uuid_of("vm1")) == 0 ? RUNNING : ABSENT;
}

/* What corosync, lease-keeper and hypervisord on host1 would say of `fates`. */
static void see(void)
{
	struct lease_orders orders = {.self = 1, .on = true, .n_hosts = hosts, .heard_us = 1};

	served_seen =
	    (struct seen){.votes = &served_votes, .guests = crashed, .observed = own_guest};
	served_log.n_view = 0;
	for (hv_node_id id = 1; id <= hosts; id++) {
		struct lease_heard *h = &probes.hosts[id - 1];

		orders.hosts[id - 1].id = id;
		*h = (struct lease_heard){.id = id, .guests_known = true};
		h->echoed_us = h->link_us = id != 1 && fates[id] != OFF ? NOW_US : 0;
		if (!crashed[id])
			lease_guests_add(&h->guests, vm_of(id));
		if (fates[id] < NO_COROSYNC)
			node_set_add(&served_seen.ring, id);
		if (fates[id] == WORKS || fates[id] == HUNG_CLUSTERD)
			served_log.view[served_log.n_view++] = id;
		if (fates[id] == HUNG_CLUSTERD)
			node_set_add(&served_seen.silent, id);
	}
	seen_take_probes(&served_seen, &orders, &probes, NOW_US);
	served_log.votes = (uint32_t)served_log.n_view;
	served_log.quorate = served_seen.ring.n >= served_log.votes_needed;
}

/* The log has stopped a minute ago, before it learnt of any fate. */
static void stall(void)
{
	see();
	served_inactive = true;
	served_log.coordinator = 0;
	served_log.phase = served_log.quorate ? RL_HELLO : RL_NO_QUORUM;
	served_seen.stuck_ms = served_seen.state_age_ms = 60000;
}

static unsigned working(void)
{
	unsigned count = 0;

	for (hv_node_id id = 1; id <= hosts; id++)
		count += fates[id] == WORKS;
	return count;
}

static Hv__ControlResponse *status_now(void)
{
	Hv__ControlResponse *r = MESSAGE_NEW(control_response);
	struct view v = served_view();

	cr_assert_eq(view_status(&v, NULL, r), HV_OK);
	return r;
}

/* Calls `check` for each way in which the other hosts can leave host1 without a majority. */
static void each_stall(void (*check)(void))
{
	for (unsigned count = 2; count <= 4; count++) {
		unsigned ways = 1;

		begin(count);
		for (unsigned i = 1; i < count; i++)
			ways *= FATES;
		for (unsigned way = 0; way < 2 * ways; way++) {
			for (unsigned id = 2, rest = way / 2; id <= count; id++, rest /= FATES)
				fates[id] = rest % FATES;
			crashed[1] = crashed[2] = way % 2;
			if (2 * working() > count)
				continue;
			stall();
			check();
		}
		end();
	}
}

static void check_states(void)
{
	_cleanup_message_ Hv__ControlResponse *r = status_now(),
					      *list = MESSAGE_NEW(control_response);
	const Hv__StatusResponse *s = r->status;
	const Hv__VmListRequest all = HV__VM_LIST_REQUEST__INIT;
	struct view v = served_view();

	cr_assert(!s->quorate && !s->deciding && !s->vms_protected && !s->may_lose);
	cr_assert_eq(s->votes, working());
	cr_assert_eq(s->state_age_ms, 60000);
	cr_assert_eq(view_vm_list(&v, &all, list), HV_OK);
	for (hv_node_id id = 1; id <= hosts; id++) {
		const Hv__NodeInfo *n = s->nodes[id - 1];
		const Hv__VmInfo *guest = list->vm_list->vms[id - 1];

		cr_assert_str_eq(n->state, fates[id] == WORKS ? "online"
					   : fates[id] == OFF ? "lost"
							      : "manager-down");
		cr_assert_eq(n->apart, fates[id] != WORKS && fates[id] != OFF);
		cr_assert_str_eq(n->logged_state, fates[id] == WORKS ? "" : "online");
		cr_assert_str_eq(guest->state, fates[id] == OFF ? "recovering"
					       : crashed[id]	? "checking"
								: "running");
		cr_assert_eq(guest->attention, fates[id] == OFF || crashed[id]);
		cr_assert_str_neq(guest->protection, "protected");
	}
}

Test(view_now, a_stalled_host_says_nothing_against_what_it_sees)
{
	each_stall(check_states);
}

/* Each step must meet the fault that it is for. */
static void follow(const Hv__NextStep *next)
{
	enum fate *fate = &fates[cluster_node_by_name(w->c, next->node)->id];

	must_have(next->text, next->node);
	if (strcmp(next->code, "restart-clusterd") == 0)
		cr_assert(*fate == NO_CLUSTERD || *fate == HUNG_CLUSTERD);
	else if (strcmp(next->code, "restart-corosync") == 0)
		cr_assert_eq(*fate, NO_COROSYNC);
	else
		cr_assert(strcmp(next->code, "bring-back") == 0 && *fate == OFF, "%s", next->code);
	*fate = WORKS;
}

static void check_steps(void)
{
	for (; 2 * working() <= hosts; stall()) {
		_cleanup_message_ Hv__ControlResponse *r = status_now();

		follow(r->status->health->step);
	}
}

Test(view_now, the_steps_of_status_lead_back_to_a_majority)
{
	each_stall(check_steps);
}

static void check_force(void)
{
	_cleanup_message_ Hv__ControlResponse *r = MESSAGE_NEW(control_response);
	struct view v = served_view();
	bool rest_is_off = true;

	for (hv_node_id id = 2; id <= hosts; id++)
		rest_is_off &= fates[id] == WORKS || fates[id] == OFF;
	cr_assert_eq(view_quorum(&v, NULL, r), HV_OK);
	cr_assert_eq(r->quorum->can_force, rest_is_off);
	cr_assert_eq(r->quorum->n_missing, hosts - working());
}

Test(view_now, quorum_offers_force_only_if_all_missing_hosts_may_be_off)
{
	each_stall(check_force);
}

Test(view_now, status_in_words_with_one_host_dead_and_one_apart)
{
	const char *out;

	begin(3);
	fates[2] = OFF;
	fates[3] = NO_CLUSTERD;
	stall();
	out = ask("status")->out;
	must_have(out, "NOT QUORATE (1 of 3 votes, 2 needed)\n");
	must_have(out, "is 1 min old");
	must_have(out, "try: on host3: systemctl restart clusterd\n");
	must_have(out, "1 recovering");
	must_lack(out, "manager-down");
	must_have(ask("vm list")->err, "may be old, by up to 1 min");
	must_lack(ask("quorum")->out, "quorum force");
	must_have(ask("metrics")->out, "hvcluster_quorate{cluster=\"lab\"} 0");
}

Test(view_now, a_change_of_the_members_corrects_nothing)
{
	begin(3);
	fates[2] = fates[3] = OFF;
	stall();
	served_seen.stuck_ms = SEEN_SETTLED_MS - 1;
	must_lack(ask("host list")->out, "lost");
	must_have(ask("status --json")->out, "\"code\": \"wait\"");
}

Test(view_now, a_host_without_corosync_is_the_one_that_is_apart)
{
	_cleanup_message_ Hv__ControlResponse *r = NULL;

	begin(3);
	fates[1] = fates[2] = fates[3] = NO_COROSYNC;
	stall();
	served_log.phase = RL_DOWN;
	r = status_now();
	cr_assert(r->status->nodes[0]->apart && !r->status->nodes[1]->apart);
	cr_assert_str_eq(r->status->health->step->text, "on host1: systemctl restart corosync");
}

Test(view_now, a_host_whose_corosync_hangs_is_not_quorate)
{
	begin(2);
	served_log.votes_needed = 1;
	fates[1] = HUNG_CLUSTERD;
	stall();
	must_have(ask("status")->out, "NOT QUORATE");
	served_seen.on_links.n = 0;
	must_have(ask("status")->out, "try: on host1: systemctl restart corosync");
}

Test(view_now, a_stalled_host_does_not_vouch_for_the_vms_of_one_that_has_booted)
{
	begin(4);
	fates[3] = fates[4] = OFF;
	stall();
	must_have(ask("vm show vm2 --json")->out, "\"state\": \"running\"");
	served_seen.heard.n = served_seen.probed.n = 0;
	must_have(ask("vm show vm2 --json")->out, "\"state\": \"checking\"");
}

Test(view_now, a_host_that_is_heard_only_on_the_disk_witness_may_lack_its_corosync)
{
	begin(2);
	fates[2] = NO_COROSYNC;
	stall();
	served_seen.on_links.n = 0;
	must_have(ask("status --json")->out, "\"repair-network\"");
	served_seen.probed.n = 0;
	must_have(ask("status --json")->out, "\"reconnect\"");
	must_have(ask("status")->out, "on host2: systemctl restart corosync hvcluster-lease");
}

Test(view_now, a_disarmed_cluster_is_told_to_arm_only_if_it_can)
{
	begin(2);
	disarm(w, false);
	see();
	must_have(ask("status --json")->out, "\"code\": \"arm\"");
	view(w, "1", "", true);
	fates[2] = OFF;
	see();
	served_log.quorate = true;
	must_have(ask("status")->out, "try: switch host2 on");
}

Test(view_now, the_step_for_a_vm_that_is_down_removes_what_holds_it)
{
	begin(3);
	view(w, "12", "", false);
	fence_confirm(w, "host3");
	fates[3] = OFF;
	see();
	must_have(ask("status")->out, "try: hvcluster vm explain vm3");
	health(w, 2, false);
	must_have(ask("status")->out, "try: on host2: systemctl restart libvirtd");
	disarm(w, false);
	must_have(ask("status")->out, "try: hvcluster arm");
}

Test(view_now, a_vm_without_a_host_that_takes_it_gets_a_drained_one_resumed)
{
	begin(3);
	view(w, "12", "", false);
	node_drain(w, "host1");
	node_drain(w, "host2");
	fence_confirm(w, "host3");
	fates[3] = OFF;
	see();
	must_have(ask("status")->out, "try: hvcluster host resume host1");
}

/* ---- one of two, after a boot */

static void boot_alone(const hv_node_id *last_members, size_t count)
{
	begin(2);
	fates[2] = OFF;
	served_log.votes_needed = 1;
	stall();
	served_log.quorate = false;
	served_log.phase = RL_NO_QUORUM;
	node_set_from(&served_seen.last_members, last_members, count);
}

Test(view_now, a_host_that_ran_last_says_so_and_names_force)
{
	boot_alone((hv_node_id[]){1}, 1);
	must_have(ask("status")->out, "It waits for host2. By its own log it ran last");
	must_lack(ask("status")->out, "1 of the 1 votes");
	must_have(ask("status --json")->out, "\"code\": \"force-quorum\"");
	must_have(ask("quorum --json")->out, "\"ran_last\": true");
	served_log.needs_state = true;
	must_have(ask("quorum --json")->out, "\"ran_last\": false");
}

Test(view_now, a_host_that_left_first_waits_for_its_peer)
{
	boot_alone((hv_node_id[]){1, 2}, 2);
	must_have(ask("status")->out, "host2 may have gone on");
	must_have(ask("status")->out, "off for good");
	must_have(ask("status")->out, "try: switch host2 on");
}

Test(view_now, one_of_two_that_may_have_missed_decisions_is_not_quorate)
{
	boot_alone((hv_node_id[]){1, 2}, 2);
	served_log.quorate = true;
	served_log.caught_up = false;
	served_log.phase = RL_HELLO;
	served_log.votes_needed = 1;
	must_have(ask("status")->out, "NOT QUORATE (1 of 2 votes)\n");
}

/* A view of host1 with or without host2, or a proof that host2 is off. */
static struct rl_entry entry_of(char kind, uint64_t epoch, uint64_t index, uint8_t *data)
{
	Hv__Member one = HV__MEMBER__INIT, two = HV__MEMBER__INIT, *members[] = {&one, &two};
	Hv__Event ev = HV__EVENT__INIT;
	Hv__View view = HV__VIEW__INIT;

	one.node = 1;
	two.node = 2;
	view.members = members;
	view.lost = &two.node;
	view.minority = view.n_lost = kind == '1';
	view.n_members = 2 - view.n_lost;
	ev.body_case = HV__EVENT__BODY_VIEW;
	ev.view = &view;
	if (kind == 'f')
		return (struct rl_entry){{epoch, 1, 1}, index, RL_FENCE, 2, 0, data};
	return (struct rl_entry){{epoch, 1, 1}, index, RL_VIEW, 0, hv__event__pack(&ev, data),
				 data};
}

static size_t last_members_of(const char *kinds)
{
	struct rl_entry entries[8];
	struct rl_boot boot = {.entries = entries, .n_entries = strlen(kinds)};
	uint8_t data[8][64] = {0};
	struct node_set members;
	uint64_t epoch = 0;

	for (size_t i = 0; kinds[i]; i++) {
		epoch += kinds[i] != 'f';
		entries[i] = entry_of(kinds[i], epoch, i + 1, data[i]);
	}
	seen_last_members(&boot, &members);
	return members.n;
}

Test(view_now, an_epoch_counts_as_the_last_only_when_its_barrier_was_lifted)
{
	cr_assert_eq(last_members_of(""), 0);
	cr_assert_eq(last_members_of("21"), 2);
	cr_assert_eq(last_members_of("21f"), 1);
	cr_assert_eq(last_members_of("21f1"), 1);
	cr_assert_eq(last_members_of("21f2"), 2);
}

/* ---- a host that is apart, while the log goes on */

static void set_apart(hv_node_id id, const char *members, enum fate fate)
{
	static char digit[2];

	digit[0] = (char)('0' + id);
	w->heard = digit;
	fates[id] = fate;
	view(w, members, fate == NO_COROSYNC ? "" : digit, 2 * strlen(members) <= hosts);
	see();
	served_log.quorate = true;
}

Test(view_now, a_dead_guest_is_named_while_the_other_of_two_is_apart)
{
	begin(2);
	crashed[1] = true;
	set_apart(2, "1", NO_CLUSTERD);
	must_have(ask("status")->out, "VM vm1 is down");
	must_have(ask("status")->out, "try: on host2: systemctl restart clusterd");
	must_have(ask("what-if drain host1")->out, "The command would be refused");
	must_have(ask("status --json")->out, "the other host is away");
	must_have(ask("vm show vm1")->out, "checking");
	must_have(ask("metrics")->out, "hvcluster_deciding{cluster=\"lab\"} 0");
	must_have(
	    runs(answer_from_world, "hvcluster shutdown --dry-run", hv_rc_exit_status(HV_REFUSED))
		->err,
	    "host2 is apart");
}

Test(view_now, what_if_names_the_faults_that_a_barrier_keeps_from_the_state)
{
	begin(2);
	set_apart(2, "1", NO_COROSYNC);
	must_lack(ask("what-if lose host2")->out, "DO NOT RELY");
	served_seen.storage_news = "";
	must_have(ask("what-if lose host2")->out, "FORECAST: the storages on host1 work again");
	served_seen.storage_news = "/srv/a";
	must_have(ask("what-if lose host2")->out, "FORECAST: storage /srv/a cannot be used on");
	served_seen.guests = NULL;
	must_have(ask("what-if lose host2")->out, "FORECAST: libvirt on host1 does not answer");
}

Test(view_now, what_if_behind_a_barrier_does_not_vouch_for_other_members)
{
	begin(4);
	served_log.n_members = 4;
	see();
	must_lack(ask("what-if lose host2")->out, "DO NOT RELY");
	view(w, "12", "", true);
	served_log.n_members = 2;
	must_have(ask("what-if lose host2")->out, "may have failed on another member");
}

Test(view_now, a_hung_clusterd_has_no_vote_and_its_vms_no_protection)
{
	_cleanup_message_ Hv__ControlResponse *r = NULL;

	begin(5);
	set_apart(5, "1234", HUNG_CLUSTERD);
	r = status_now();
	cr_assert(r->status->votes == 4 && r->status->may_lose == 1);
	must_have(ask("status")->out, "host5  is on a host that is apart");
	must_have(ask("shutdown --dry-run")->err, "host5 is apart. Unless");
	must_have(ask("host show host5")->out, "online -> apart");
}

#define STAYS_DOWN "stays down after a crash while nothing can be decided"

static void awaits_more_memory(const char *name)
{
	struct vm *v = vm_find_name(w->c, name);

	v->next_size = (struct vm_size){.mem_mib = (uint32_t)v->mem_mib + 1, .vcpus = v->vcpus};
	vm_touch(w->c, v);
	digest_update(w->c);
}

Test(view_now, a_vm_that_is_not_restarted_in_place_is_named_one_loss_before)
{
	begin(3);
	see();
	awaits_more_memory("vm1");
	awaits_more_memory("vm2");
	must_lack(ask("status --json")->out, STAYS_DOWN);
	set_apart(3, "12", NO_CLUSTERD);
	must_have(ask("status --json")->out,
		  "VM vm1 (like 1 more) " STAYS_DOWN ": its next start needs more room");
	fates[2] = OFF;
	stall();
	must_have(ask("status --json")->out, "VM vm1 (like 1 more) " STAYS_DOWN);
}

Test(view_now, a_host_without_corosync_restarts_most_of_its_vms)
{
	begin(5);
	awaits_more_memory("vm1");
	set_apart(5, "1234", NO_COROSYNC);
	must_have(ask("status --json")->out, "restarts it only if clusterd runs there");
	must_lack(ask("status --json")->out, STAYS_DOWN);
	awaits_more_memory("vm5");
	must_have(ask("status --json")->out, "nothing would restart it there");
	must_have(ask("status --json")->out, "VM vm5 " STAYS_DOWN);
}

Test(view_now, a_migration_to_the_other_of_two_may_leave_its_guest_paused)
{
	begin(2);
	vm_migrate(w, "vm1", "host2");
	set_apart(2, "1", NO_CLUSTERD);
	must_have(ask("status --json")->out, "VM vm1 may stay paused, because the end of its");
}

Test(view_now, a_stalled_host_names_a_migration_that_may_leave_its_guest_paused)
{
	begin(3);
	vm_migrate(w, "vm1", "host2");
	fates[2] = fates[3] = OFF;
	stall();
	must_have(ask("status --json")->out, "VM vm1 may stay paused until this host takes part");
}

Test(view_now, the_capacity_warning_counts_a_host_that_is_apart)
{
	begin(3);
	vm_add(w, "big", 6000, 0, true);
	all_succeed(w);
	vm_add(w, "huge", 6000, 0, true);
	all_succeed(w);
	vm_add(w, "vast", 6000, 0, true);
	all_succeed(w);
	set_apart(3, "12", NO_COROSYNC);
	must_have(ask("host show host3 --json")->out, "if host3 fails, the other hosts have no");
	must_have(ask("status")->out, "try: on host3: systemctl restart corosync");
}

Test(view_now, a_new_vm_says_that_it_waits_for_a_host_that_is_apart)
{
	begin(3);
	set_apart(3, "12", NO_CLUSTERD);
	vm_add(w, "new", 256, 0, true);
	must_have(ask("op list")->out, "held by host3: the host is apart");
}

static void raise_on(hv_node_id id, const char *code, const char *guest)
{
	Hv__Condition it = HV__CONDITION__INIT, *list[] = {&it};
	Hv__Conditions all = HV__CONDITIONS__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	it.code = S(code);
	it.severity = S("warning");
	it.unprotects = S("none");
	it.text = it.remedy = S("words");
	it.vms = (char **)&guest;
	it.n_vms = guest != NULL;
	all.items = list;
	all.n_items = code != NULL;
	ev.body_case = HV__EVENT__BODY_CONDITIONS;
	ev.conditions = &all;
	step(w, &ev, id);
}

Test(view_now, a_drain_says_that_it_waits_for_a_frozen_qemu)
{
	begin(3);
	raise_on(2, QEMU_FROZEN_CODE, "vm2");
	node_drain(w, "host2");
	must_have(ask("op list")->out, "held by vm vm2: its QEMU does not respond");
}

Test(view_now, a_failover_is_dated_from_the_loss)
{
	struct absences absences = {0};
	struct view v;

	begin(3);
	see();
	absences_look(&absences, &served_seen, true, w->now_us);
	fates[2] = OFF;
	see();
	absences_look(&absences, &served_seen, false, w->now_us);
	w->now_us += 67 * HV_US_PER_S;
	view(w, "13", "", false);
	absences_look(&absences, &served_seen, true, w->now_us);
	served_seen.absences = &absences;
	must_have(ask("report failover")->out, "nothing could be decided for 1 min");
	v = served_view();
	cr_assert_eq(
	    (view_failover_delay_us(&v, cluster_failover_at(w->c, 0)) + 1000) / HV_US_PER_S, 67);
	w->now_us += 60 * HV_US_PER_S;
	fence_confirm(w, "host2");
	view(w, "123", "", false);
	report(w, 2, "");
	running_vm(w, "later", 2);
	view(w, "13", "", false);
	v = served_view();
	cr_assert_eq(view_failover_delay_us(&v, cluster_failover_at(w->c, 1)), 0);
}

/* ---- the forecast, against the real lease */

static struct keeper_pair {
	struct lease lease;
	struct lease_orders orders;
} keepers[HOSTS_MAX + 1];
static uint64_t lease_now_us;

/* The last host is apart. `marks` has a bit for each host that it does not grant. */
static void start_keepers(unsigned marks)
{
	for (hv_node_id id = 1; id <= hosts; id++) {
		struct lease_orders *o = &keepers[id].orders;

		keepers[id].lease = (struct lease){.nonce = id};
		*o = (struct lease_orders){.self = id,
					   .on = true,
					   .list = 1,
					   .n_hosts = hosts,
					   .heard_us = HV_US_PER_S,
					   .lease_ms = 2000};
		for (hv_node_id k = 1; k <= hosts; k++)
			o->hosts[k - 1] = (struct lease_host){
			    .id = k, .votes = 1, .granted = id != hosts || !(marks >> k & 1)};
	}
}

/* Four seconds of probes between the hosts whose bits are set. Returns those that have a lease. */
static unsigned exchange(unsigned alive)
{
	static const struct lease_guests none;
	unsigned leased = 0;

	for (unsigned turn = 0; turn < 20 * hosts; turn++) {
		hv_node_id id = turn % hosts + 1;
		struct keeper_pair *k = &keepers[id];

		lease_now_us += LEASE_PROBE_US / hosts;
		lease_tick(&k->lease, &k->orders, lease_now_us);
		for (hv_node_id to = 1; to <= hosts; to++) {
			Hv__Probe p;

			if (alive >> id & alive >> to & 1 &&
			    lease_probe(&k->lease, &k->orders, to - 1, &none, &p))
				lease_receive(&keepers[to].lease, &keepers[to].orders, &p,
					      lease_now_us);
		}
	}
	for (hv_node_id id = 1; id <= hosts; id++)
		leased |= (unsigned)lease_holds(&keepers[id].lease.report, &keepers[id].orders,
						lease_now_us)
			  << id;
	return leased & alive;
}

/* As each member's clusterd does. */
static void tell_refusals(void)
{
	for (hv_node_id id = 1; id < hosts; id++) {
		struct grant_note note = grant_note_of(&keepers[id].lease, &keepers[id].orders);

		raise_on(id, note.refusers[0] ? LEASE_REFUSED_CODE : NULL, NULL);
		if (id == 1)
			node_set_from(&served_seen.refusers, note.refusers, HV_MAX_NODES);
	}
}

static void check_loss(unsigned marks, unsigned lost_bits)
{
	unsigned all = (2U << hosts) - 2, alive = all & ~lost_bits;
	hv_node_id lost[HOSTS_MAX];
	struct aftermath a;
	size_t count = 0;
	struct view v;

	start_keepers(marks);
	exchange(all);
	tell_refusals();
	for (hv_node_id id = 1; id <= hosts; id++)
		if (lost_bits >> id & 1)
			lost[count++] = id;
	v = served_view();
	a = view_aftermath(&v, NULL, lost, count);
	cr_assert_eq(a.quorate, 2 * (unsigned)__builtin_popcount(alive & ~(1U << hosts)) > hosts);
	for (unsigned before = 0; !a.quorate && before != alive;)
		alive = exchange(before = alive);
	for (hv_node_id id = 1; id <= hosts; id++)
		cr_assert_eq(node_set_has(&a.runs, id), alive >> id & 1,
			     "%u hosts, marks %#x, lost %#x: host%u", hosts, marks, lost_bits, id);
}

Test(view_now, the_forecast_resets_exactly_the_hosts_that_lose_their_lease)
{
	static const char *const members[] = {[3] = "12", [4] = "123", [5] = "1234"};

	for (unsigned count = 3; count <= HOSTS_MAX; count++) {
		memset(fates, 0, sizeof(fates));
		begin(count);
		set_apart(count, members[count], NO_CLUSTERD);
		for (unsigned marks = 0; marks < 8; marks += 2)
			for (unsigned lost = 2; lost < 2U << count; lost += 2)
				check_loss(marks, lost);
		end();
	}
}

Test(view_now, what_if_names_the_mark_that_resets_the_others)
{
	begin(3);
	set_apart(3, "12", NO_CLUSTERD);
	must_have(ask("what-if lose host2")->out, "host1 and host3 keep their VMs");
	must_lack(ask("what-if lose host2")->out, "reset");
	node_set_add(&served_seen.refusers, 3);
	must_have(ask("what-if lose host2")->out, "host1 and host3 reset themselves, because");
	must_have(ask("what-if lose host2")->out, "3 VMs would stay down");
	must_have(ask("quorum --json")->out, "host3 is apart and grants host1 no lease");
}

static void begin_pair(void)
{
	begin(2);
	served_votes.two_node = true;
	served_votes.quorum = served_log.votes_needed = 1;
	see();
}

Test(view_now, a_bound_host_does_not_outlive_its_peer_and_the_disk_witness)
{
	struct aftermath a;
	struct view v;

	begin_pair();
	for (hv_node_id id = 1; id <= 2; id++)
		((struct node *)node(w, id))->witness = 7;
	served_seen.witness_missed = true;
	v = served_view();
	a = view_aftermath(&v, NULL, (hv_node_id[]){2}, 1);
	cr_assert(!a.quorate && a.by_disk_witness && node_set_has(&a.resets, 1));
	v.seen.witness_missed = false;
	cr_assert(view_aftermath(&v, NULL, (hv_node_id[]){2}, 1).quorate);
}

Test(view_now, the_other_of_two_may_lack_the_vote_of_the_witness)
{
	begin_pair();
	must_lack(ask("what-if lose host1")->out, "QUORUM IS LOST");
	raise_on(2, NEEDS_BOTH_CODE, NULL);
	must_have(ask("what-if lose host1")->out, "host2 resets itself");
	must_have(ask("status --json")->out, "\"may_lose\": 0");
}

Test(view_now, a_drain_or_shutdown_of_a_host_that_the_quorum_needs_warns)
{
	Hv__NodeShutdown down = HV__NODE_SHUTDOWN__INIT;
	Hv__NodeDrain drain = HV__NODE_DRAIN__INIT;
	Hv__Command cmds[] = {HV__COMMAND__INIT, HV__COMMAND__INIT};
	struct view v;

	down.node = drain.node = "host1";
	cmds[0].body_case = HV__COMMAND__BODY_NODE_DRAIN;
	cmds[0].node_drain = &drain;
	cmds[1].body_case = HV__COMMAND__BODY_NODE_SHUTDOWN;
	cmds[1].node_shutdown = &down;
	begin_pair();
	v = served_view();
	cr_assert(!view_leaving_warning(&v, &cmds[0]) && !view_leaving_warning(&v, &cmds[1]));
	raise_on(2, NEEDS_BOTH_CODE, NULL);
	v = served_view();
	for (size_t i = 0; i < ARRAY_SIZE(cmds); i++) {
		_cleanup_free_ char *warning = view_leaving_warning(&v, &cmds[i]);

		must_have(warning, "host2 resets itself");
	}
	down.now = true;
	cr_assert_null(view_leaving_warning(&v, &cmds[1]));
}

Test(view_now, a_host_that_is_also_the_witness_takes_both_votes_along)
{
	begin(2);
	served_votes = (struct vote_info){.known = true,
					  .expected = 3,
					  .quorum = 2,
					  .device = true,
					  .device_votes = true,
					  .device_has = 1};
	must_lack(ask("what-if lose host2")->out, "QUORUM IS LOST");
	w->c->list.device = true;
	text_set(&w->c->list.base, "quorum {\ndevice {\nmodel: net\nnet {\nhost: host2\n}\n}\n}\n");
	must_have(ask("what-if lose host2")->out, "QUORUM IS LOST");
	must_lack(ask("what-if lose host1")->out, "QUORUM IS LOST");
	must_have(ask("status --json")->out, "\"may_lose\": 0");
}

Test(view_now, the_last_host_outlives_its_witness_and_warns_of_its_reboot)
{
	begin(2);
	served_votes = (struct vote_info){.known = true,
					  .expected = 3,
					  .quorum = 2,
					  .device = true,
					  .device_votes = true,
					  .device_has = 1};
	view(w, "1", "", true);
	fence_result(w, 2, HV_OK);
	fates[2] = OFF;
	see();
	served_log.quorate = served_log.minority = true;
	served_log.n_members = 1;
	must_have(ask("status")->out, "after a reboot it starts no VM");
	must_have(ask("quorum")->out, "host1 resets itself");
	served_log.leads_alone = true;
	must_lack(ask("quorum")->out, "resets itself");
	served_list.device_ms = 10000;
	must_lack(ask("status")->out, "the witness gives no vote");
	served_votes = (struct vote_info){.known = true, .expected = 3, .quorum = 2};
	must_have(ask("status")->out, "the witness gives no vote");
	must_have(ask("status")->out, "1 of 3 votes");
	must_have(ask("quorum")->out, "1 of 3 votes");
}

Test(view_now, the_last_host_blames_its_own_corosync_if_it_does_not_hear_itself)
{
	begin(2);
	view(w, "1", "", true);
	fence_result(w, 2, HV_OK);
	fates[1] = HUNG_CLUSTERD;
	fates[2] = OFF;
	stall();
	served_log.phase = RL_HELLO;
	served_log.leads_alone = true;
	must_have(ask("status --json")->out, "\"restart-corosync\"");
	must_lack(ask("status")->out, "may go on without it");
}

Test(view_now, the_keeper_tells_its_refusers_by_a_file)
{
	char folder[] = "/tmp/hvcluster-grants-XXXXXX";
	_cleanup_free_ char *path = hv_xasprintf("%s/refusers", mkdtemp(folder));

	cr_assert_eq(grant_note_read(folder).refusers[0], 0);
	grant_note_write(folder, (struct grant_note){{3}});
	cr_assert_eq(grant_note_read(folder).refusers[0], 3);
	grant_note_write(folder, (struct grant_note){0});
	cr_assert_eq(grant_note_read(folder).refusers[0], 0);
	cr_assert(unlink(path) == 0 && rmdir(folder) == 0);
}
