/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The exclusive lock of an image. The caller has proof that the VM's former QEMU is dead, but the
 * holder may be a client outside the cluster. So the holder is asked first, and one that answers
 * keeps the lock. So does a silent one on another machine, until Ceph itself gives it up.
 */
#include "storage/rbd/program/rbd_volume.h"

#include "base/text.h"

#include <poll.h>
#include <syslog.h>

#define GLANCE_MS 200	/* a start waits so long for the holder's answer */
#define SILENCE_MS 1000 /* the least that an OSD waits */
#define POLL_MS 5
#define WORD_SIZE 256
#define WATCHERS_MAX 64

struct holder {
	char client[WORD_SIZE], cookie[WORD_SIZE], address[WORD_SIZE];
	char image_id[WORD_SIZE];
};

/* False: there is no lock, or it is one of `rbd lock add`. */
static bool find_holder(const struct ceph *c, struct holder *h)
{
	size_t sizes[] = {WORD_SIZE, WORD_SIZE, WORD_SIZE, WORD_SIZE};
	rbd_image_t image = image_open(c, false);
	char tag[WORD_SIZE];
	int exclusive;
	bool found = rbd_list_lockers(image, &exclusive, tag, &sizes[0], h->client, &sizes[1],
				      h->cookie, &sizes[2], h->address, &sizes[3]) == 1 &&
		     strncmp(h->cookie, "auto ", strlen("auto ")) == 0 &&
		     rbd_get_id(image, h->image_id, WORD_SIZE) == 0;

	rbd_close(image);
	return found;
}

/* An empty `client` stands for any. */
static bool has_answer_of(char *reply, size_t len, const char *client)
{
	struct notify_timeout_t *silent = NULL;
	struct notify_ack_t *answers = NULL;
	size_t n_answers = 0, n_silent = 0;
	bool found = false;

	if (!len ||
	    rados_decode_notify_response(reply, len, &answers, &n_answers, &silent, &n_silent) < 0)
		fail(HV_IO, "Ceph does not tell whether %s is alive", client);
	for (size_t i = 0; i < n_answers; i++) {
		_cleanup_free_ char *name = hv_xasprintf("client.%" PRIu64, answers[i].notifier_id);

		found |= !*client || strcmp(name, client) == 0;
	}
	rados_free_notify_response(answers, n_answers, silent);
	return found;
}

/* An empty notification only makes clients read the image's header again. */
static bool is_alive(const struct ceph *c, const struct holder *h, bool glance)
{
	_cleanup_free_ char *header = hv_xasprintf("rbd_header.%s", h->image_id);
	static char *reply; /* may be written after a glance has ended */
	static size_t len;
	rados_completion_t call;

	ceph_must(c, rados_aio_create_completion2(NULL, NULL, &call), "ask the users of");
	ceph_must(c, rados_aio_notify(c->pool, header, call, "", 0, SILENCE_MS, &reply, &len),
		  "ask the users of");
	for (unsigned ms = 0; !rados_aio_is_complete(call); ms += POLL_MS) {
		if (glance && ms >= GLANCE_MS)
			return false;
		poll(NULL, 0, POLL_MS);
	}
	return has_answer_of(reply, len, h->client);
}

static bool is_connected_outsider(const struct ceph *c, const struct holder *h)
{
	_cleanup_free_ char *host = ceph_host_of(h->address);
	const Hv__RbdHosts *hosts = c->request->hosts;
	rbd_image_watcher_t watchers[WATCHERS_MAX];
	size_t count = WATCHERS_MAX;
	bool connected = false;
	rbd_image_t image;

	if (!hosts || !hosts->complete || texts_have(hosts->addresses, hosts->n_addresses, host))
		return false;
	image = image_open(c, false);
	ceph_must(c, rbd_watchers_list(image, watchers, &count), "list the users of");
	for (size_t i = 0; i < count; i++)
		connected |= watchers[i].id == strtoll(h->client + strlen("client."), NULL, 10);
	rbd_watchers_list_cleanup(watchers, count);
	rbd_close(image);
	return connected;
}

void lock_show(const struct ceph *c)
{
	struct holder h;

	if (!find_holder(c, &h))
		return;
	if (is_connected_outsider(c, &h) || is_alive(c, &h, true))
		fail(HV_BUSY,
		     "image %s/%s is being written by %s at %s: stop that program or VM first",
		     c->request->pool, c->request->name, h.client, h.address);
	fputs(h.client, stdout);
}

/* True in doubt. */
static bool is_on_this_host(const struct ceph *c, const struct holder *h)
{
	_cleanup_free_ char *host = ceph_host_of(h->address), *own = ceph_own_host(c);

	return !*own || strcmp(own, host) == 0;
}

/* librbd puts the holder on the blocklist, so that none of its writes arrives later. */
static void break_if_silent(const struct ceph *c, const struct holder *h)
{
	rbd_image_t image;
	int result;

	if (is_connected_outsider(c, h) || is_alive(c, h, false))
		return;
	image = image_open(c, true);
	result = rbd_break_lock(image, h->client, h->cookie);
	rbd_close(image);
	ceph_must(c, result == -ENOENT ? 0 : result, "break the lock of");
	syslog(LOG_NOTICE, "%s/%s: the lock of %s at %s is broken", c->request->pool,
	       c->request->name, h->client, h->address);
}

void lock_break(const struct ceph *c)
{
	const char *named = c->request->holder;
	struct holder h;

	if (find_holder(c, &h) && (*named ? strcmp(h.client, named) == 0 : !is_on_this_host(c, &h)))
		break_if_silent(c, &h);
}

void lock_break_dead(const struct ceph *c)
{
	struct holder h;

	if (find_holder(c, &h))
		break_if_silent(c, &h);
}

void lock_check_unused(const struct ceph *c)
{
	const Hv__RbdImage *r = c->request;
	rbd_image_t image = image_open(c, false);
	struct holder anybody = {0};

	ceph_must(c, rbd_get_id(image, anybody.image_id, WORD_SIZE), "identify");
	rbd_close(image);
	if (is_alive(c, &anybody, false))
		fail(HV_BUSY, "image %s/%s is still open: see 'rbd status %s/%s'", r->pool, r->name,
		     r->pool, r->name);
}
