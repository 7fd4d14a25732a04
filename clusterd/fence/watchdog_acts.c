/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Connects the feeder with this host's watchdog device: figures from the command line and from
 * corosync, and the end.
 */
#include "clusterd/clusterd_priv.h"

#include "base/clock.h"
#include "base/condition.h"
#include "base/deadline.h"
#include "base/file.h"
#include "clusterd/process/logging.h"
#include "clusterd/fence/watchdog/watchdog.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#define RECORD_DIR "/run/hvcluster"
#define LEAVE_NS (3ULL * 1000000000)
#define ASK_AGAIN_US (50 * HV_US_PER_MS)

static uint64_t suspended_us(void)
{
	uint64_t mono = mono_us(), boot = boot_us();

	return boot > mono ? boot - mono : 0;
}

/* ---- the device */

static struct timing choose_figures(const struct clusterd *d)
{
	const struct options *o = d->options;
	uint32_t least = timing_least_lease_ms(d->list.token_ms, d->list.consensus_ms);
	uint32_t lease = o->watchdog_lease_ms ? o->watchdog_lease_ms : least;
	uint32_t timeout_ms =
	    o->watchdog_timeout_s ? o->watchdog_timeout_s * 1000 : timing_timeout_ms(lease);

	return (struct timing){
	    .watchdog_ms = timeout_ms, .lease_ms = lease, .device_ms = d->list.device_ms};
}

/* NULL: there are figures for corosync's present timeouts. */
static const char *why_none_fit(const struct clusterd *d)
{
	struct timing t = choose_figures(d);

	return timing_wrong(&t, d->list.token_ms, d->list.consensus_ms);
}

/* Does the timeout that the device has chosen fit the lease? If not, the device must not be fed. */
static bool figures_hold(struct clusterd *d, uint32_t watchdog_ms)
{
	struct timing t = d->timing;
	const char *wrong;

	t.watchdog_ms = watchdog_ms;
	wrong = timing_wrong(&t, d->list.token_ms, d->list.consensus_ms);
	if (!wrong)
		return true;
	log_error("watchdog %s waits %u ms, with a lease of %u ms and corosync's token and "
		  "consensus of %u and %u ms: %s",
		  d->options->watchdog, watchdog_ms, t.lease_ms, d->list.token_ms,
		  d->list.consensus_ms, wrong);
	return false;
}

static void note_fed(struct clusterd *d)
{
	d->fed_us = mono_us();
	reset_note_expect(d->reset_note, HV__RESET_BY__RESET_UNKNOWN);
}

/* 0: lease-keeper is to let go of the device. */
static void order_device(struct clusterd *d, uint64_t device)
{
	const struct board *b = d->lease.board;

	if (b && !device) {
		board_link_device(b, d->lease.orders.device, NULL);
		d->linked_dog = 0;
	} else if (b && device != d->linked_dog &&
		   board_link_device(b, device, watchdog_path(d->dog))) {
		d->linked_dog = device;
	}
	d->lease.orders.device = device;
	clusterd_lease_publish(d);
}

static bool dog_open(void *user, uint32_t asked_ms, uint32_t *ret_ms)
{
	struct clusterd *d = user;
	_cleanup_free_ char *text = NULL;
	const char *wrong = why_none_fit(d);

	if (d->keeper_has_dog)
		return false;
	if (wrong) {
		condition_raise(CONDITION_WATCHDOG_CLOSED, "",
				"corosync's timeouts are too long: %s", wrong);
		return false;
	}
	if (watchdog_open(d->dog, asked_ms / 1000, ret_ms, &text) != HV_OK) {
		condition_set(CONDITION_WATCHDOG_CLOSED, "", text);
		return false;
	}
	/* Another timeout is that of the process before, and the feeder will change it. */
	if (asked_ms == d->timing.watchdog_ms && !figures_hold(d, *ret_ms)) {
		if (!watchdog_stop(d->dog))
			log_error("the watchdog cannot be stopped: this host will be reset");
		clusterd_end(d, HV_BAD_CONFIG);
		return false;
	}
	note_fed(d);
	log_notice("watchdog %s (%s): open, resets this host after %u ms without a member's lease",
		   d->options->watchdog, watchdog_name(d->dog), *ret_ms);
	return true;
}

static uint32_t dog_retime(void *user, uint32_t asked_ms)
{
	struct clusterd *d = user;
	uint32_t got_ms = watchdog_retime(d->dog, asked_ms / 1000);

	note_fed(d);
	log_notice("watchdog %s: asked for a timeout of %u ms, has %u ms", d->options->watchdog,
		   asked_ms, got_ms);
	return got_ms;
}

static void dog_feed(void *user)
{
	struct clusterd *d = user;
	bool fed = watchdog_feed(d->dog);

	condition_set(CONDITION_WATCHDOG_UNFED, "", fed ? NULL : strerror(errno));
	if (fed)
		note_fed(d);
}

static bool dog_close(void *user)
{
	struct clusterd *d = user;
	uint64_t device = d->lease.orders.device;
	bool stopped;

	/* First, or the next clusterd could adopt a stopped device, and take it for a proof. */
	order_device(d, 0);
	stopped = watchdog_stop(d->dog);
	if (!stopped)
		order_device(d, device);
	log_notice("watchdog %s: %s", d->options->watchdog,
		   stopped ? "stopped" : "its driver does not let it be stopped");
	if (stopped)
		reset_note_expect(d->reset_note, HV__RESET_BY__RESET_UNKNOWN);
	return stopped;
}

static void dog_record(void *user, const struct feeder_record *r)
{
	struct clusterd *d = user;
	struct lease_orders *o = &d->lease.orders.lease;
	struct feeder_record kept = *r;

	if (kept.from_us)
		kept.from_us += suspended_us();
	watchdog_record(d->dog, &kept);
	if (!kept.from_us)
		return;
	o->ring_from_us = kept.from_us;
	o->lease_ms = kept.lease_ms;
	o->outage_ms = kept.outage_ms;
	o->timeout_ms = kept.asked_ms;
	order_device(d, d->lease.orders.device ? d->lease.orders.device : boot_us());
}

static uint64_t dog_propose(void *user, const Hv__Event *ev)
{
	struct clusterd *d = user;

	return driver_propose(d->driver, ev, RL_COMMAND, 0);
}

static bool dog_pending(void *user, uint64_t mark)
{
	struct clusterd *d = user;

	return driver_pending(d->driver, mark);
}

static const struct feeder_ops feeder_ops = {.open = dog_open,
					     .retime = dog_retime,
					     .feed = dog_feed,
					     .close = dog_close,
					     .record = dog_record,
					     .propose = dog_propose,
					     .pending = dog_pending};

/* ---- sharing the device with lease-keeper */

/* False: the keeper is feeding just now, so this process must not (fence/timing.h). */
static bool begin_feeding(struct clusterd *d)
{
	struct board *b = d->lease.board;
	bool locked = !b || board_try_lock(b, BOARD_FEEDING);

	d->keeper_has_dog = !locked || (b && board_other_holds(b, BOARD_DEVICE));
	return locked;
}

static void end_feeding(struct clusterd *d)
{
	if (d->lease.board)
		board_unlock(d->lease.board, BOARD_FEEDING);
}

static void adopt(struct clusterd *d, int fd)
{
	const struct lease_orders *o = &d->lease.orders.lease;
	/* The feeder takes no lease from this record: 1 only says that the device runs. */
	const struct feeder_record r = {1, o->timeout_ms, o->lease_ms, o->outage_ms};
	uint32_t timeout_ms = watchdog_adopt(d->dog, fd);

	if (!timeout_ms)
		return;
	feeder_adopt(d->feeder, &r, timeout_ms);
	log_notice("watchdog %s (%s): open, from lease-keeper", d->options->watchdog,
		   watchdog_name(d->dog));
}

/* Whichever of the two has the device gives it to the other. True: an answer is awaited. */
static bool share_device(struct clusterd *d)
{
	const struct keeper_orders *o = &d->lease.orders;
	struct board *b = d->lease.board;
	uint64_t device;
	int fd;

	while (b && board_receive_device(b, &device, &fd))
		if (fd >= 0 && device == o->device && !feeder_is_open(d->feeder))
			adopt(d, fd);
		else
			closep(&fd);
	if (!b || !o->device || feeder_is_open(d->feeder) == d->keeper_has_dog)
		return false;
	/* Until the upgrade is finished the next clusterd may be one that has to open it itself. */
	if (d->keeper_has_dog || o->lease.on)
		board_send_device(b, o->device, watchdog_descriptor(d->dog));
	return d->keeper_has_dog;
}

static uint64_t last_fed_us(const struct clusterd *d)
{
	uint64_t keepers_us = d->lease.report.fed_us, slept_us = suspended_us();

	return keepers_us > d->fed_us + slept_us ? keepers_us - slept_us : d->fed_us;
}

static bool keeper_feeds_on(const struct clusterd *d)
{
	return d->keeper_has_dog && (clusterd_lease_holds(d) || d->lease.orders.lease.unrivalled) &&
	       !d->host_goes_down;
}

/* ---- start */

/* The process before may have left the watchdog running. */
static void resume(struct clusterd *d)
{
	struct feeder_record r = watchdog_recorded(d->dog);
	uint64_t now_us = mono_us(), ago_us = now_us + suspended_us() - r.from_us;

	/* Up to level 17 the record has no lease: the same timeout stands for the same lease. */
	if (!r.lease_ms && r.asked_ms == d->timing.watchdog_ms)
		r.lease_ms = d->timing.lease_ms;
	if (!r.lease_ms || ago_us >= now_us)
		return;
	r.from_us = now_us - ago_us;
	feeder_resume(d->feeder, &r, now_us);
}

static void read_reset_note(struct clusterd *d)
{
	const char *boot_id;
	Hv__ResetBy by;

	d->reset_note = reset_note_new(d->options->state_dir, d->boot_id);
	by = reset_note_found(d->reset_note, &boot_id);
	intake_set_reset(d->intake, by, boot_id);
}

enum hv_rc clusterd_watch_start(struct clusterd *d)
{
	struct feeder_config cfg;
	_cleanup_free_ char *text = NULL;

	read_reset_note(d);
	if (!d->options->watchdog)
		return HV_OK;
	d->timing = choose_figures(d);
	if (!figures_hold(d, d->timing.watchdog_ms))
		return HV_BAD_CONFIG;
	mkdir(RECORD_DIR, 0700);
	d->dog = watchdog_new(d->options->watchdog, d->options->watchdog_any_file,
			      RECORD_DIR "/watchdog");
	/* A missing device may still come: the feeder tries again. */
	if (watchdog_check(d->dog, &text) == HV_BAD_CONFIG) {
		log_error("watchdog: %s", text);
		return HV_BAD_CONFIG;
	}
	if (watchdog_has_fired(d->dog))
		intake_set_reset(d->intake, HV__RESET_BY__RESET_WATCHDOG, "");
	cfg = (struct feeder_config){.timing = d->timing,
				     .token_us = d->list.token_ms * HV_US_PER_MS,
				     .left_us = timing_left_us(d->list.consensus_ms),
				     .both_go_on = d->list.two_node};
	d->feeder = feeder_new(&cfg, &feeder_ops, d);
	begin_feeding(d);
	resume(d);
	end_feeding(d);
	return d->end;
}

void clusterd_watch_recheck(struct clusterd *d)
{
	struct timing next = choose_figures(d);
	const char *wrong;

	if (!d->feeder)
		return;
	feeder_set_device_ms(d->feeder, d->list.device_ms);
	feeder_set_timeouts(d->feeder, d->list.token_ms * HV_US_PER_MS,
			    timing_left_us(d->list.consensus_ms));
	feeder_set_both_go_on(d->feeder, d->list.two_node);
	wrong = why_none_fit(d);
	if (wrong) {
		log_error("corosync's timeouts were changed, and the watchdog cannot follow: %s",
			  wrong);
		return;
	}
	if (next.lease_ms != d->timing.lease_ms)
		log_notice("corosync's timeouts were changed: the watchdog's lease becomes %u ms",
			   next.lease_ms);
	d->timing = next;
	feeder_set_figures(d->feeder, next.lease_ms, next.watchdog_ms);
}

void clusterd_watch_conditions(const struct clusterd *d)
{
	enum feeder_trouble trouble = d->feeder ? feeder_trouble(d->feeder) : FEEDER_WELL;
	bool is_open = d->feeder && feeder_is_open(d->feeder);
	struct timing t = is_open ? feeder_goal(d->feeder) : (struct timing){0};

	/* A slow quorum device only takes the proof away, which the state knows. */
	t.device_ms = 0;
	if (is_open && timing_wrong(&t, d->list.token_ms, d->list.consensus_ms))
		condition_raise(CONDITION_WATCHDOG_UNSAFE, "",
				"lease %u ms, token %u ms, consensus %u ms", t.lease_ms,
				d->list.token_ms, d->list.consensus_ms);
	else
		condition_clear(CONDITION_WATCHDOG_UNSAFE, NULL);
	condition_set(CONDITION_WATCHDOG_STUCK, "", trouble == FEEDER_STUCK ? "" : NULL);
	if (trouble != FEEDER_CLOSED)
		condition_clear(CONDITION_WATCHDOG_CLOSED, NULL);
	if (!is_open)
		condition_clear(CONDITION_WATCHDOG_UNFED, NULL);
}

uint64_t clusterd_watch_look(struct clusterd *d)
{
	struct feeder_now now;
	bool may_feed, asks;
	uint64_t next_us;

	if (!d->feeder)
		return 0;
	if (d->leaving && !feeder_is_open(d->feeder))
		clusterd_end(d, HV_OK);
	d->lease.orders.lease.starves = roll_step_starves(d->roll_step);
	may_feed = begin_feeding(d);
	asks = share_device(d);
	now =
	    (struct feeder_now){.suspended_us = suspended_us(),
				.current = driver_current(d->driver),
				.bound = d->lease.orders.binding.bound,
				.offer = d->lease.orders.binding.offer,
				.witnessed = lease_is_witnessed(&d->lease.orders.lease, boot_us()),
				.starves = d->lease.orders.lease.starves || !may_feed,
				.heartbeat_back_us = driver_status(d->driver)->heartbeat_back_us};
	now.now_us = mono_us();
	next_us = feeder_look(d->feeder, driver_cluster(d->driver), &now);
	end_feeding(d);
	quorum_loss_set_outage(d->quorum_loss, feeder_figures(d->feeder).outage_ms);
	if (last_fed_us(d) > d->fed_us + HV_US_PER_MS) {
		d->fed_us = last_fed_us(d);
		reset_note_expect(d->reset_note, HV__RESET_BY__RESET_UNKNOWN);
	}
	/* Looks come at each quarter of the timeout, so the disk has at least the last quarter. */
	if (feeder_is_open(d->feeder) &&
	    now.now_us > d->fed_us + feeder_figures(d->feeder).watchdog_ms * HV_US_PER_MS / 2)
		reset_note_expect(d->reset_note, HV__RESET_BY__RESET_WATCHDOG);
	return asks ? deadline_sooner(next_us, now.now_us + ASK_AGAIN_US) : next_us;
}

/* ---- end */

static bool may_hold_vms(const struct clusterd *d, bool unmanaged_too)
{
	const struct cluster *c = driver_cluster(d->driver);
	const char *why;

	for (size_t i = 0; i < cluster_vm_count(c); i++)
		if ((cluster_vm_at(c, i)->managed || unmanaged_too) &&
		    intake_has(d->intake, cluster_vm_at(c, i)->uuid))
			return true;
	return !intake_health_ok(d->intake, &why);
}

static void end_armed(struct clusterd *d, const char *why)
{
	if (going_down_is_over(d->going_down) && !may_hold_vms(d, true))
		feeder_give_up(d->feeder, driver_cluster(d->driver));
	if (feeder_is_open(d->feeder) && keeper_feeds_on(d))
		log_warning(
		    "the watchdog stays armed (%s): lease-keeper feeds it while a majority "
		    "hears this host and has not given it up, or no other host can take over",
		    why);
	else if (feeder_is_open(d->feeder))
		log_warning(
		    "the watchdog stays armed (%s): this host is reset in %u s unless clusterd is "
		    "started again before. To stop clusterd for longer: 'hvcluster host drain' "
		    "this host first, or 'hvcluster disarm'",
		    why, feeder_figures(d->feeder).watchdog_ms / 1000);
	clusterd_end(d, HV_OK);
}

static void on_leave_late(void *user)
{
	end_armed(user, "the cluster did not answer in time");
}

void clusterd_leave(struct clusterd *d)
{
	if (!d->feeder || !feeder_is_open(d->feeder)) {
		clusterd_end(d, HV_OK);
	} else if (d->leaving) {
		end_armed(d, "a second signal");
	} else if (!driver_current(d->driver)) {
		end_armed(d, "this host is not active");
	} else if (may_hold_vms(d, false)) {
		end_armed(d, "VMs of the cluster run here");
	} else {
		d->leaving = true;
		feeder_retire(d->feeder, true);
		qb_loop_timer_add(d->loop, QB_LOOP_HIGH, LEAVE_NS, d, on_leave_late,
				  &d->leave_late);
		driver_wake(d->driver);
	}
}

void clusterd_watch_stop(struct clusterd *d)
{
	if (d->leave_late)
		qb_loop_timer_del(d->loop, d->leave_late);
	/* systemd may be faster than the watchdog: then only the driver can tell which it was. */
	if (d->feeder && feeder_is_open(d->feeder))
		reset_note_expect(d->reset_note, d->host_goes_down || keeper_feeds_on(d)
						     ? HV__RESET_BY__RESET_UNKNOWN
						     : HV__RESET_BY__RESET_WATCHDOG);
	reset_note_free(d->reset_note);
	feeder_free(d->feeder);
	watchdog_free(d->dog);
}
