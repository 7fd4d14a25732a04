/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/corosync_hold.h"

#include "base/child_watch.h"
#include "base/clock.h"
#include "base/file.h"
#include "clusterd/process/logging.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define RUN_US (20 * HV_US_PER_S)  /* the program may take so long */
#define AGAIN_US (5 * HV_US_PER_S) /* pause before the program is run again */
#define LOOK_US (1 * HV_US_PER_S)  /* between two looks while corosync is not as wanted */

#define STAYS_OUT                                                                                  \
	"clusterd has stopped corosync, because this host loses packets and stalled the others; "  \
	"its VMs run on, and it returns after a minute without loss"

struct corosync_hold {
	qb_loop_t *loop;
	const char *program;
	char boot_id[64];
	char *record;
	struct ringwatch watch;
	bool down;	/* what ringwatch wants: corosync is down */
	bool ours;	/* clusterd stopped corosync, and has not seen it up since */
	bool went_down; /* corosync was seen down since clusterd stopped it */
	bool link_up;
	bool stays_out;
	uint64_t self_us;
	struct child_watch control;
	const char *verb;
	uint64_t run_us; /* when the program was started last */
	qb_loop_timer_handle timer;
	char text[192];
};

static void look(struct corosync_hold *h);

/* ---- the record: clusterd stopped corosync in this boot */

static bool record_found(const struct corosync_hold *h)
{
	char text[sizeof(h->boot_id)] = "";
	ssize_t n = file_peek(h->record, text, sizeof(text));

	text[strcspn(text, "\n")] = '\0';
	return n > 0 && strcmp(text, h->boot_id) == 0;
}

/*
 * Written before corosync is stopped: without the record the next clusterd would leave corosync
 * down.
 */
static bool record_write(const struct corosync_hold *h)
{
	return file_replace(h->record, h->boot_id, strlen(h->boot_id),
			    &(struct file_options){.flags = FILE_VOLATILE});
}

/* ---- the program */

static void on_end(const struct child_result *r, void *user)
{
	struct corosync_hold *h = user;

	if (r->end == CHILD_NOT_STARTED)
		log_error("%s cannot be run: %s; %s corosync by hand (clusterd's option "
			  "--corosync-control)",
			  h->program, strerror(r->code), h->verb);
	else if (r->status)
		log_error("'%s %s' failed (%s %d): %s corosync by hand", h->program, h->verb,
			  r->end == CHILD_EXITED ? "status" : "signal", r->code, h->verb);
	look(h);
}

static void run(struct corosync_hold *h, const char *verb)
{
	const char *const argv[] = {h->program, verb, NULL};

	h->verb = verb;
	h->run_us = mono_us();
	child_watch_start(&h->control, h->loop, QB_LOOP_HIGH,
			  &(struct child_spec){.argv = argv, .in = CHILD_NOTHING}, on_end, h);
}

/* ---- looking */

static void on_timer(void *user)
{
	struct corosync_hold *h = user;

	h->timer = 0;
	look(h);
}

static void arm(struct corosync_hold *h, uint64_t now)
{
	uint64_t due = ringwatch_due_us(&h->watch, now, h->self_us), wait;

	if (h->timer)
		qb_loop_timer_del(h->loop, h->timer);
	h->timer = 0;
	if (h->ours && (!due || due > now + LOOK_US))
		due = now + LOOK_US;
	if (!due)
		return;
	wait = due > now ? due - now : 0;
	qb_loop_timer_add(h->loop, QB_LOOP_HIGH, (wait + HV_US_PER_MS) * 1000, h, on_timer,
			  &h->timer);
}

static void changed(struct corosync_hold *h, bool down)
{
	h->down = down;
	h->run_us = 0;
	if (!down) {
		log_notice(
		    "starting corosync again, to see whether this host hears the others now");
		return;
	}
	if (!record_write(h))
		log_error("%s cannot be written: %s; should clusterd end now, start corosync by "
			  "hand",
			  h->record, strerror(errno));
	h->ours = true;
	h->went_down = false;
	if (h->stays_out) {
		log_error(STAYS_OUT);
		return;
	}
	log_error(
	    "corosync on this host forms one ring after the other without quorum, which keeps the "
	    "other hosts from working: it is stopped for %llu s. The usual cause is a link that "
	    "loses packets in one direction: check the cables, switch and firewall of this host",
	    (unsigned long long)((h->watch.until_us - mono_us() + HV_US_PER_S / 2) / HV_US_PER_S));
}

/* Runs the program until corosync is as wanted. */
static void see_to_it(struct corosync_hold *h, uint64_t now)
{
	if (h->control.child) {
		if (now > h->run_us + RUN_US)
			child_kill(h->control.child);
		return;
	}
	if (!h->down && h->link_up) {
		h->ours = false;
		unlink(h->record);
		return;
	}
	if (h->down != h->link_up && h->run_us)
		return;
	if (!h->run_us || now > h->run_us + AGAIN_US)
		run(h, h->down ? "stop" : "start");
}

static void look(struct corosync_hold *h)
{
	uint64_t now = mono_us();
	bool down;

	if (!*h->program)
		return;
	h->went_down = h->went_down || (h->ours && !h->link_up);
	/* An administrator has started corosync meanwhile. */
	if (h->down && h->link_up && h->went_down && !h->control.child)
		ringwatch_came_up(&h->watch);
	down = ringwatch_step(&h->watch, now, h->self_us) || h->stays_out;
	if (down != h->down)
		changed(h, down);
	if (h->ours)
		see_to_it(h, now);
	arm(h, now);
}

/* ---- what the links report */

void corosync_hold_token(struct corosync_hold *h, uint32_t token_ms)
{
	h->watch.cfg = ringwatch_default(token_ms);
}

void corosync_hold_ring(struct corosync_hold *h, struct rl_ring ring, const hv_node_id *members,
			size_t n)
{
	ringwatch_ring(&h->watch, mono_us(), ring, members, n);
}

void corosync_hold_votes(struct corosync_hold *h, struct rl_ring ring, bool quorate)
{
	ringwatch_votes(&h->watch, mono_us(), ring, quorate);
}

void corosync_hold_look(struct corosync_hold *h, uint64_t self_us, bool link_up)
{
	h->self_us = self_us;
	h->link_up = link_up;
	look(h);
}

void corosync_hold_stay_out(struct corosync_hold *h, bool out)
{
	if (h->stays_out == out)
		return;
	h->stays_out = out;
	look(h);
}

const char *corosync_hold_doing(struct corosync_hold *h)
{
	uint64_t now = mono_us(), until = h->watch.until_us;

	if (!h->ours)
		return NULL;
	if (!h->down)
		return "clusterd has stopped corosync and is starting it again";
	if (h->stays_out)
		return STAYS_OUT;
	snprintf(h->text, sizeof(h->text),
		 "clusterd has stopped corosync for another %llu s, because it formed ring after "
		 "ring without quorum (packets lost in one direction?)",
		 (unsigned long long)(until > now ? (until - now) / HV_US_PER_S + 1 : 0));
	return h->text;
}

/* ---- life */

struct corosync_hold *corosync_hold_new(qb_loop_t *loop, const struct corosync_hold_config *cfg)
{
	struct corosync_hold *h = hv_xcalloc(1, sizeof(*h));
	struct ringwatch_cfg start = ringwatch_default(0);

	h->loop = loop;
	h->program = cfg->program;
	snprintf(h->boot_id, sizeof(h->boot_id), "%s", cfg->boot_id);
	h->record = hv_xasprintf("%s/corosync-taken-down", cfg->state_dir);
	ringwatch_init(&h->watch, &start);
	if (*h->program && record_found(h)) {
		log_notice("an earlier clusterd has stopped corosync: starting it");
		ringwatch_resume(&h->watch);
		h->ours = true;
		look(h);
	} else {
		unlink(h->record);
	}
	return h;
}

void corosync_hold_free(struct corosync_hold *h)
{
	if (!h)
		return;
	if (h->timer)
		qb_loop_timer_del(h->loop, h->timer);
	child_watch_stop(&h->control);
	free(h->record);
	free(h);
}
