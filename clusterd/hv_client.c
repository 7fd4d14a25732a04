/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/hv_client.h"

#include "base/channel.h"
#include "base/child_watch.h"
#include "base/clock.h"
#include "clusterd/process/logging.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define PAUSE_MIN_US (50 * HV_US_PER_MS)
#define PAUSE_MAX_US (5 * HV_US_PER_S)
#define HEALTHY_US (10 * HV_US_PER_S)
#define EXIT_MS 1000

struct hv_client {
	qb_loop_t *loop;
	char *path, *uri, *state_dir;
	struct hv_client_ops ops;
	void *user;
	struct child_watch process;
	struct channel channel;
	bool ready; /* hypervisord has sent Ready */
	uint64_t began_us, heard_us, pause_us;
	uint64_t ping_seq;
	/* hypervisord is killed for this reason as soon as no callback runs; "": it is not. */
	char why[128];
	qb_loop_timer_handle restart, ping;
};

static void start(void *user);
static int32_t on_socket(int32_t fd, int32_t revents, void *user);
static child_ended on_end;
static void on_ping(void *user);

/* ---- starting */

/* Returns 0 or errno. */
static int spawn(struct hv_client *c, int child_sock)
{
	const char *argv[8] = {c->path, "--fd", "3", "--state-dir", c->state_dir};

	if (c->uri) {
		argv[5] = "--uri";
		argv[6] = c->uri;
	}
	child_watch_start(&c->process, c->loop, QB_LOOP_MED,
			  &(struct child_spec){.argv = argv, .fd3 = child_sock}, on_end, c);
	return child_start_error(c->process.child);
}

static void start_later(struct hv_client *c)
{
	qb_loop_timer_add(c->loop, QB_LOOP_MED, c->pause_us * 1000, c, start, &c->restart);
	c->pause_us *= 2;
	if (c->pause_us > PAUSE_MAX_US)
		c->pause_us = PAUSE_MAX_US;
}

static void start(void *user)
{
	struct hv_client *c = user;
	int sv[2], r;

	c->restart = 0;
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, sv) < 0) {
		log_error("hypervisord: socketpair: %s", strerror(errno));
		start_later(c);
		return;
	}
	r = spawn(c, sv[1]);
	close(sv[1]);
	if (r != 0) {
		log_error("hypervisord: cannot start %s: %s", c->path, strerror(r));
		child_watch_stop(&c->process);
		close(sv[0]);
		start_later(c);
		return;
	}
	c->channel.fd = sv[0];
	c->began_us = c->heard_us = mono_us();
	qb_loop_poll_add(c->loop, QB_LOOP_HIGH, c->channel.fd, POLLIN, c, on_socket);
	log_info("hypervisord: started, pid %d", (int)child_pid(c->process.child));
}

/* ---- ending */

static void close_socket(struct hv_client *c)
{
	if (c->channel.fd < 0)
		return;
	qb_loop_poll_del(c->loop, c->channel.fd);
	channel_close(&c->channel);
}

/* Closes the socket and kills hypervisord. When the process has ended, the next one is started. */
static void give_up(struct hv_client *c, const char *why)
{
	bool was_ready = c->ready;

	if (c->channel.fd < 0)
		return;
	log_warning("hypervisord: %s", why);
	close_socket(c);
	c->ready = false;
	if (c->process.child)
		child_kill(c->process.child);
	if (was_ready)
		c->ops.down(c->user, why);
}

static void on_end(const struct child_result *r, void *user)
{
	struct hv_client *c = user;
	char text[64];

	snprintf(text, sizeof(text), "ended %s %d",
		 r->end == CHILD_EXITED ? "with status" : "by signal", r->code);
	if (mono_us() - c->began_us > HEALTHY_US)
		c->pause_us = PAUSE_MIN_US;
	give_up(c, text);
	start_later(c);
}

/* ---- sending */

/* `polled`: the events that the loop waits for. An error shows when the socket is read. */
static void flush(struct hv_client *c, short polled)
{
	channel_write(&c->channel, SIZE_MAX);
	if (channel_events(&c->channel) != polled)
		qb_loop_poll_mod(c->loop, QB_LOOP_HIGH, c->channel.fd, channel_events(&c->channel),
				 c, on_socket);
}

void hv_client_send(struct hv_client *c, const Hv__HvRequest *req)
{
	size_t backlog = channel_backlog(&c->channel);

	if (c->channel.fd < 0 || !c->ready)
		return;
	if (backlog > HV_CLIENT_UNSENT_MAX || !channel_put(&c->channel, &req->base))
		snprintf(c->why, sizeof(c->why), "it takes no more requests");
	else if (!backlog)
		flush(c, POLLIN);
}

/* ---- receiving */

static void take(struct hv_client *c, const Hv__HvMessage *msg)
{
	c->heard_us = mono_us();
	switch (msg->body_case) {
	case HV__HV_MESSAGE__BODY_READY:
		c->ready = true;
		log_info("hypervisord: ready");
		c->ops.up(c->user);
		break;
	case HV__HV_MESSAGE__BODY_RESULT:
	case HV__HV_MESSAGE__BODY_PROGRESS:
	case HV__HV_MESSAGE__BODY_DOMAIN:
	case HV__HV_MESSAGE__BODY_INVENTORY:
	case HV__HV_MESSAGE__BODY_HEALTH:
	case HV__HV_MESSAGE__BODY_STORAGE:
	case HV__HV_MESSAGE__BODY_LOAD:
	case HV__HV_MESSAGE__BODY_OWN_LOAD:
	case HV__HV_MESSAGE__BODY_SETUP:
	case HV__HV_MESSAGE__BODY_CONDITIONS:
	case HV__HV_MESSAGE__BODY_FITNESS:
	case HV__HV_MESSAGE__BODY_REPLICA:
	case HV__HV_MESSAGE__BODY_GUEST:
	case HV__HV_MESSAGE__BODY_DEVICES:
		c->ops.message(c->user, msg);
		break;
	case HV__HV_MESSAGE__BODY_PONG:
	case HV__HV_MESSAGE__BODY__NOT_SET:
	case _HV__HV_MESSAGE__BODY__CASE_IS_INT_SIZE:
		break;
	}
}

/* False: the stream is broken. */
static bool take_frames(struct hv_client *c)
{
	const uint8_t *payload;
	size_t len;
	int r;

	while ((r = channel_next(&c->channel, &payload, &len)) == 1) {
		Hv__HvMessage *msg = hv__hv_message__unpack(NULL, len, payload);

		if (!msg)
			return false;
		take(c, msg);
		hv__hv_message__free_unpacked(msg, NULL);
	}
	return r == 0;
}

static int32_t on_socket(int32_t fd, int32_t revents, void *user)
{
	struct hv_client *c = user;

	if (revents & POLLOUT)
		flush(c, POLLIN | POLLOUT);
	if (!channel_read(&c->channel))
		give_up(c, errno ? strerror(errno) : "closed its socket");
	else if (!take_frames(c))
		give_up(c, "sent what is not a message");
	return 0;
}

static void on_ping(void *user)
{
	struct hv_client *c = user;
	Hv__HvPing ping = HV__HV_PING__INIT;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	qb_loop_timer_add(c->loop, QB_LOOP_LOW, HV_CLIENT_PING_US * 1000, c, on_ping, &c->ping);
	if (c->channel.fd < 0)
		return;
	if (!c->why[0] && mono_us() - c->heard_us > HV_CLIENT_SILENCE_US)
		snprintf(c->why, sizeof(c->why), "does not answer");
	if (c->why[0]) {
		give_up(c, c->why);
		c->why[0] = '\0';
		return;
	}
	ping.seq = ++c->ping_seq;
	req.body_case = HV__HV_REQUEST__BODY_PING;
	req.ping = &ping;
	hv_client_send(c, &req);
}

/* ---- life */

bool hv_client_up(const struct hv_client *c)
{
	return c->ready;
}

struct hv_client *hv_client_new(qb_loop_t *loop, const char *path, const char *uri,
				const char *state_dir, const struct hv_client_ops *ops, void *user)
{
	struct hv_client *c = hv_xcalloc(1, sizeof(*c));

	c->loop = loop;
	c->path = hv_xstrdup(path);
	c->uri = uri ? hv_xstrdup(uri) : NULL;
	c->state_dir = hv_xstrdup(state_dir);
	c->ops = *ops;
	c->user = user;
	c->channel.fd = -1;
	c->pause_us = PAUSE_MIN_US;
	start(c);
	qb_loop_timer_add(loop, QB_LOOP_LOW, HV_CLIENT_PING_US * 1000, c, on_ping, &c->ping);
	return c;
}

void hv_client_free(struct hv_client *c)
{

	if (!c)
		return;
	close_socket(c);
	if (c->process.child && !child_wait(c->process.child, EXIT_MS)) {
		child_kill(c->process.child);
		/* Only at clusterd's exit: the next one's hypervisord must not work beside this one. */
		child_wait(c->process.child, CHILD_FOREVER);
	}
	child_watch_stop(&c->process);
	if (c->restart)
		qb_loop_timer_del(c->loop, c->restart);
	qb_loop_timer_del(c->loop, c->ping);
	free(c->path);
	free(c->uri);
	free(c->state_dir);
	free(c);
}
