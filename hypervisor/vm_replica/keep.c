/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verb `keep`: waits for duties, callers and the one sender's frames, and reports. */
#include "hypervisor/vm_replica/keep.h"

#include "base/clock.h"
#include "base/frame_io.h"
#include "hypervisor/vm_replica/host_files.h"
#include "proto/wire.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define CALLERS_MAX 4
#define HELLO_MS 30000
#define REPORT_MS 30000
#define HOLD_POLL_MS 1000
#define QUIET_MS 1000 /* after a frame, until a move goes on */

/* A connection that has not said hello yet. */
struct caller {
	int fd;
	struct wire_reader reader;
	Hv__ReplicaCaller *who;
	uint64_t since_ms;
};

static struct keeper keeper = {.session.fd = -1};
static struct caller callers[CALLERS_MAX];
static struct wire_reader from_sender;
static struct sockaddr_un address = {.sun_family = AF_UNIX};
static uint64_t reported_ms, heard_ms;

void keep_report(struct keeper *k)
{
	const Hv__KeptCopy *copy = k->copy;
	Hv__ReplicaSeen seen = HV__REPLICA_SEEN__INIT;

	state_age(k);
	seen.uuid = k->duty->uuid;
	seen.serial = k->duty->serial;
	if (k->move_problem && copy->applied && !*copy->applied->xml && !k->duty->keep->close)
		seen.problem = k->move_problem;
	seen.problem = k->problem ? k->problem : seen.problem;
	seen.codes = seen.problem == k->move_problem ? k->move_codes : 0;
	seen.closed = copy->closed;
	seen.advances = copy->latest ? 0 : k->advances.count;
	seen.held = copy->held && k->duty->keep->hold;
	KEPT_EACH (d, copy)
		seen.disk_bytes += d->bytes;
	seen.damage = copy->damage;
	if (copy->latest && (!*copy->damage || copy->in_doubt)) {
		seen.whole = !copy->in_doubt;
		seen.in_doubt = copy->in_doubt;
		seen.age_ms = copy->latest->age_ms;
		seen.frozen = copy->latest->frozen;
		seen.last_round = copy->latest->last_round;
		seen.round_serial = copy->latest->serial;
		seen.round_id = k->duty->keep->of_host ? copy->latest->date_ms : 0;
	}
	if (copy->applied) {
		seen.xml = copy->applied->xml;
		seen.held_age_ms = seen.held ? copy->applied->age_ms : 0;
		seen.held_frozen = seen.held && copy->applied->frozen;
	}
	if (!frame_send(STDOUT_FILENO, &seen.base, FRAME_SEND_MS))
		fail(HV_IO, "hypervisord does not listen");
	reported_ms = mono_ms();
}

static void last_words(enum hv_rc rc, const char *text)
{
	if (keeper.session.fd >= 0)
		sender_refuse(keeper.session.fd, rc, text);
	unlink(address.sun_path);
	if (keeper.copy && *keeper.copy->damage) /* else hypervisord repeats the last "whole" */
		keep_report(&keeper);
}

/* Never waits, so a slow line holds up no duty. HV_TRY_AGAIN: no whole frame yet; else as frame_receive(). */
static enum hv_rc receive(int fd, struct wire_reader *r, const ProtobufCMessageDescriptor *type,
			  void *ret_message)
{
	const uint8_t *payload;
	size_t len;
	int whole;

	while ((whole = wire_reader_next(r, &payload, &len)) == 0) {
		size_t missing = wire_reader_missing(r);
		ssize_t n = recv(fd, wire_reader_room(r, missing), missing, MSG_DONTWAIT);

		if (n <= 0)
			return n < 0 && (errno == EAGAIN || errno == EINTR) ? HV_TRY_AGAIN : HV_IO;
		wire_reader_added(r, (size_t)n);
	}
	*(void **)ret_message =
	    whole > 0 ? protobuf_c_message_unpack(type, NULL, len, payload) : NULL;
	return *(void **)ret_message ? HV_OK : HV_PROTOCOL;
}

/* ---- callers */

static int listen_for_senders(const Hv__ReplicaRun *run)
{
	_cleanup_free_ char *folder = path_join(run->run_dir, "replica");
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if ((size_t)snprintf(address.sun_path, sizeof(address.sun_path), "%s/%s.sock", folder,
			     run->duty->uuid) >= sizeof(address.sun_path))
		fail(HV_BAD_CONFIG, "the path %s is too long for a socket", folder);
	mkdir(folder, 0700);
	unlink(address.sun_path);
	if (fd < 0 || bind(fd, (struct sockaddr *)&address, sizeof(address)) != 0 ||
	    chmod(address.sun_path, 0600) != 0 || listen(fd, CALLERS_MAX) != 0)
		fail_errno("listen on", address.sun_path);
	return fd;
}

static void drop_caller(struct caller *c)
{
	if (c->fd >= 0)
		close(c->fd);
	wire_reader_done(&c->reader);
	message_freep(&c->who);
	*c = (struct caller){.fd = -1};
}

/* Takes a free place, or else that of the oldest. */
static void accept_caller(int listener)
{
	struct caller *place = callers;
	int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);

	if (fd < 0)
		return;
	for (struct caller *c = callers; c < callers + CALLERS_MAX; c++)
		if (c->since_ms < place->since_ms)
			place = c;
	drop_caller(place);
	*place = (struct caller){.fd = fd, .since_ms = mono_ms()};
}

static void greet(struct keeper *k, struct caller *c, const Hv__RoundHello *hello)
{
	_cleanup_free_ char *why = check_hello(k->duty, c->who, hello);
	Hv__KeeperFrame frame = HV__KEEPER_FRAME__INIT;
	Hv__RoundBasis none = HV__ROUND_BASIS__INIT;

	hv_assert(why || hello);
	if (!why && k->session.fd >= 0 && hello->serial < k->session.serial)
		why = hv_xstrdup("a newer sender has the replica");
	if (why) {
		sender_refuse(c->fd, HV_REFUSED, why);
		return;
	}
	if (k->session.fd >= 0)
		sender_refuse(k->session.fd, HV_SUPERSEDED, "a newer sender has the replica");
	session_end(k, HV_OK, NULL);
	wire_reader_done(&from_sender);
	wire_reader_init(&from_sender);
	k->session.fd = c->fd;
	k->session.serial = hello->serial;
	k->session.hears_merging = hello->hears_merging;
	c->fd = -1;
	frame.body_case = HV__KEEPER_FRAME__BODY_BASIS;
	frame.basis = k->copy->basis ? k->copy->basis : &none;
	if (!frame_send(k->session.fd, &frame.base, FRAME_SEND_MS))
		session_end(k, HV_OK, NULL);
}

static void hear_caller(struct keeper *k, struct caller *c)
{
	_cleanup_message_ Hv__SenderFrame *frame = NULL;
	enum hv_rc rc = HV_OK;

	if (!c->who)
		rc = receive(c->fd, &c->reader, &hv__replica_caller__descriptor, &c->who);
	if (rc == HV_OK)
		rc = receive(c->fd, &c->reader, &hv__sender_frame__descriptor, &frame);
	if (rc == HV_OK)
		greet(k, c, frame->body_case == HV__SENDER_FRAME__BODY_HELLO ? frame->hello : NULL);
	else if (rc == HV_PROTOCOL)
		sender_refuse(c->fd, rc, "the sender's hello has arrived damaged");
	if (rc != HV_TRY_AGAIN || mono_ms() - c->since_ms > HELLO_MS)
		drop_caller(c);
}

/* ---- the loop */

static void hear_sender(struct keeper *k)
{
	_cleanup_message_ Hv__SenderFrame *frame = NULL;
	enum hv_rc rc = receive(k->session.fd, &from_sender, &hv__sender_frame__descriptor, &frame);

	heard_ms = mono_ms();
	if (rc == HV_OK)
		session_take(k, frame);
	else if (rc == HV_PROTOCOL)
		session_end(k, rc, "a frame has arrived damaged, and its sync is sent again");
	else if (rc == HV_IO)
		session_end(k, from_sender.len ? rc : HV_OK,
			    "the line was cut within a frame, and its sync is sent again");
}

/* False: the input has ended. */
static bool hear_duty(struct keeper *k)
{
	static Hv__ReplicaDuty *owned;
	_cleanup_message_ Hv__ReplicaDuty *former = owned;
	bool same_site;

	owned = NULL;
	if (frame_receive(STDIN_FILENO, &hv__replica_duty__descriptor, FRAME_SEND_MS, &owned) !=
		HV_OK ||
	    !owned->keep) {
		owned = steal_ptr(former);
		return false;
	}
	if (strcmp(owned->link, k->duty->link) != 0 || owned->term != k->duty->term ||
	    (k->copy->closed && !owned->keep->close))
		fail(HV_TRY_AGAIN, "the replica begins anew");
	host_redirect(owned);
	same_site = firmware_same(owned->keep->ca, k->duty->keep->ca);
	k->session.changed |= strcmp(owned->name, k->duty->name) != 0; /* it is in the definition */
	k->duty = owned;
	if (!same_site)
		session_end(k, HV_REFUSED, "the replica belongs to another site");
	copy_take_duty(k);
	keep_report(k);
	return true;
}

/* False: the input has ended. */
static bool serve_once(struct keeper *k, int listener)
{
	bool awaits_hold = k->hold_ms && !k->copy->held && k->copy->latest;
	struct pollfd fds[3 + CALLERS_MAX] = {
	    {STDIN_FILENO, POLLIN, 0}, {listener, POLLIN, 0}, {k->session.fd, POLLIN, 0}};

	for (size_t i = 0; i < CALLERS_MAX; i++)
		fds[3 + i] = (struct pollfd){callers[i].fd, POLLIN, 0};
	if (awaits_hold) {
		poll(fds, ARRAY_SIZE(fds), HOLD_POLL_MS);
	} else if (move_has_slice(k)) {
		if (poll(fds, ARRAY_SIZE(fds), mono_ms() - heard_ms < QUIET_MS ? QUIET_MS : 0) == 0)
			move_slice(k);
	} else if (poll(fds, ARRAY_SIZE(fds), REPORT_MS / 2) == 0) {
		copy_need_untouched(k); /* the next round may be a day away */
	}
	if (fds[0].revents)
		return hear_duty(k);
	if (fds[2].revents)
		hear_sender(k);
	if (fds[1].revents)
		accept_caller(listener);
	for (struct caller *c = callers; c < callers + CALLERS_MAX; c++)
		if (c->fd >= 0)
			hear_caller(k, c);
	if (awaits_hold)
		copy_follow(k);
	if ((awaits_hold && k->copy->held) || mono_ms() - reported_ms >= REPORT_MS)
		keep_report(k);
	return true;
}

int replica_keep(const Hv__ReplicaRun *run)
{
	struct keeper *k = &keeper;
	int listener;

	if (!run->duty || !run->duty->keep || !hv_uuid_valid(run->duty->uuid))
		fail(HV_PROTOCOL, "the duty is incomplete");
	umask(022); /* QEMU's user must be able to enter the folders */
	if (run->duty->keep->chores)
		return host_do_chores(run);
	host_redirect(run->duty);
	k->run = run;
	k->duty = run->duty;
	for (struct caller *c = callers; c < callers + CALLERS_MAX; c++)
		c->fd = -1;
	replica_last_words = last_words;
	copy_open(k);
	copy_take_duty(k);
	listener = listen_for_senders(run);
	keep_report(k);
	while (serve_once(k, listener))
		continue;
	unlink(address.sun_path);
	session_end(k, HV_OK, NULL);
	return HV_OK;
}

int replica_plan(void)
{
	static uint8_t input[HV_HV_FRAME_MAX];
	size_t len = fread(input, 1, sizeof(input), stdin);
	_cleanup_message_ Hv__ReplicaPlanQuery *query =
	    hv__replica_plan_query__unpack(NULL, len, input);
	_cleanup_message_ Hv__ReplicaPlan *plan = MESSAGE_NEW(replica_plan);
	ProtobufCBinaryData packed;

	if (!query || !query->keep || !query->offer || !query->offer->word)
		fail(HV_PROTOCOL, "the offer is incomplete");
	plan->xml = definition_plan(query->offer, query->keep);
	packed = message_pack(&plan->base);
	for (size_t i = 0; i < packed.len; i++)
		printf("%02x", packed.data[i]);
	free(packed.data);
	return HV_OK;
}
