/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host1's watchdog and self-fencing while other hosts go down in order. */
#include "clusterd/fence/watchdog/feeder.h"
#include "clusterd/fence/watchdog/quorum_loss.h"
#include "proto/change.pb-c.h"
#include "tests/unit/site_world.h"

static struct world *w;
static struct feeder *f;
static bool close_works = true;
static unsigned feeds;
static uint64_t now_us = HV_US_PER_S;
static Hv__NodeWatchdog said;

static bool dev_open(void *user, uint32_t asked_ms, uint32_t *ret_ms)
{
	*ret_ms = 5000;
	return true;
}

static void dev_feed(void *user)
{
	feeds++;
}

static bool dev_close(void *user)
{
	return close_works;
}

static void dev_record(void *user, const struct feeder_record *r)
{
}

static uint64_t propose(void *user, const Hv__Event *ev)
{
	said = *ev->node_watchdog;
	return 1;
}

static bool pending(void *user, uint64_t mark)
{
	return false;
}

/* Five seconds, with a heartbeat back every half if the node is current. */
static void run(bool current)
{
	for (int i = 0; i < 10; i++) {
		Hv__Event ev = HV__EVENT__INIT;

		now_us += 500 * HV_US_PER_MS;
		feeder_look(f, w->c,
			    &(struct feeder_now){.now_us = now_us,
						 .current = current,
						 .heartbeat_back_us = current ? now_us : 0});
		ev.body_case = HV__EVENT__BODY_NODE_WATCHDOG;
		ev.node_watchdog = &said;
		if (said.node)
			step(w, &ev, 1);
		said.node = 0;
	}
}

static void make(unsigned nodes)
{
	static const struct feeder_ops ops = {.open = dev_open,
					      .feed = dev_feed,
					      .close = dev_close,
					      .record = dev_record,
					      .propose = propose,
					      .pending = pending};
	const struct feeder_config cfg = {
	    .timing = {5000, 2000, 0, 0}, .token_us = HV_US_PER_S, .left_us = HV_US_PER_S};

	w = site_world(nodes, 1, 1);
	f = feeder_new(&cfg, &ops, NULL);
	feeder_set_self(f, 1, w->incarnation[1]);
	run(true);
	cr_assert(feeder_is_open(f));
}

static void done(void)
{
	feeder_free(f);
	world_free(w);
}

TestSuite(feeder_site, .fini = done);

Test(feeder_site, the_host_that_stays_closes_its_watchdog_and_says_so)
{
	make(3);
	set(w, "quorum_loss", "self-fence");
	node_goes(w, 3, false);
	run(true);
	cr_assert(feeder_is_open(f) && quorum_loss_policy(w->c) == SELFGUARD_SELF_FENCE);
	node_goes(w, 2, false);
	cr_assert(node(w, 1)->watchdog_closing);
	run(true);
	cr_assert(!feeder_is_open(f) && !node(w, 1)->watchdog_closing);
	cr_assert_eq(quorum_loss_policy(w->c), SELFGUARD_FREEZE);
}

Test(feeder_site, a_device_that_cannot_be_closed_is_fed_without_quorum)
{
	make(3);
	close_works = false;
	site_shutdown(w, false);
	run(true);
	cr_assert_not(node(w, 1)->watchdog_closing);
	feeds = 0;
	run(false);
	cr_assert_geq(feeds, 3);
}

Test(feeder_site, behind_a_barrier_the_device_stays_open_and_needs_the_lease)
{
	make(2);
	site_shutdown(w, false);
	view(w, "1", "", true);
	feeds = 0;
	run(true);
	cr_assert(feeder_is_open(f) && feeds >= 3);
	feeds = 0;
	run(false);
	cr_assert(feeder_is_open(f) && feeds == 0);
}

Test(feeder_site, the_device_is_not_given_up_while_a_task_step_may_write)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmChange change = HV__VM_CHANGE__INIT;
	uint8_t data[64];

	make(1);
	vm_stop(w, "web", false);
	all_succeed(w);
	change.new_file = "/srv/new";
	change.skip_hosts = true;
	task.name = "web";
	task.kind = "change";
	task.data = (ProtobufCBinaryData){hv__vm_change__pack(&change, data), data};
	task.claims = &change.new_file;
	task.n_claims = 1;
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	command(w, &cmd);
	cr_assert(node(w, 1)->task_steps, "%s", w->text);
	feeder_give_up(f, w->c);
	cr_assert(feeder_is_open(f));
	for (int i = 0; i < 5 && node(w, 1)->task_steps; i++)
		result_of(w, running(w, OP_TASK_STEP, 0), HV_OK, ABSENT, "");
	feeder_give_up(f, w->c);
	cr_assert_not(feeder_is_open(f));
}
