/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `vm display`. Each viewer has a connection of its own to QEMU's VNC server, and a thread that
 * copies. Nothing is queued: a slow viewer makes QEMU skip pictures, and one that does not read for
 * FRAME_SEND_MS is cut off.
 */
#include "base/frame_io.h"
#include "hypervisor/query/guest_call.h"
#include "hypervisor/query/screen_call.h"

#include <errno.h>
#include <poll.h>
#include <stdatomic.h>
#include <unistd.h>

#define VIEWERS_MAX 32 /* on a host; leaves room in QUERY_MAX_CALLS */
#define CHUNK 65536
#define VERSION_LEN 12 /* "RFB 003.008\n" */
#define MINOR_DIGIT 10

static atomic_uint viewers;

struct handshake {
	size_t position, shared_flag;
};

/*
 * Some viewers ask for the screen alone by default, and QEMU would throw the others out. The flag
 * follows the version, and from version 3.7 on the choice of a security type (RFC 6143, 7.3.1).
 */
static void force_sharing(struct handshake *h, uint8_t *data, size_t len)
{
	for (size_t i = 0; i < len && h->position <= h->shared_flag; i++, h->position++) {
		if (h->position == MINOR_DIGIT && data[i] >= '7')
			h->shared_flag++;
		if (h->position == h->shared_flag)
			data[i] = 1;
	}
}

static void copy_streams(int viewer, int qemu)
{
	struct pollfd ends[] = {{.fd = viewer, .events = POLLIN}, {.fd = qemu, .events = POLLIN}};
	struct handshake handshake = {.shared_flag = VERSION_LEN};
	uint8_t data[CHUNK];

	for (;;) {
		if (poll(ends, ARRAY_SIZE(ends), -1) < 0) {
			if (errno == EINTR)
				continue;
			return;
		}
		for (size_t i = 0; i < ARRAY_SIZE(ends); i++) {
			ssize_t n;

			if (!ends[i].revents)
				continue;
			n = read(ends[i].fd, data, sizeof(data));
			if (n > 0 && ends[i].fd == viewer)
				force_sharing(&handshake, data, (size_t)n);
			if (n <= 0 || !socket_send(ends[1 - i].fd, data, (size_t)n, FRAME_SEND_MS))
				return;
		}
	}
}

static enum hv_rc serve_viewer(struct query *q, const Hv__NoArguments *reply)
{
	unsigned vnc = 0;
	enum hv_rc rc = screen_call_check(q, &vnc);
	int qemu;

	if (rc == HV_OK)
		rc = guest_call_begin(q);
	if (rc != HV_OK)
		return rc;
	/* clusterd has checked the user's role, so a VNC password is not asked for. */
	qemu = virDomainOpenGraphicsFD(q->domain, vnc, VIR_DOMAIN_OPEN_GRAPHICS_SKIPAUTH);
	guest_call_end(q);
	if (qemu < 0)
		return screen_call_failed(q);
	query_leave_libvirt(q);
	if (query_reply(q, HV_OK, &reply->base))
		copy_streams(q->fd, qemu);
	close(qemu);
	return HV_OK;
}

enum hv_rc query_display_check(struct query *q, const Hv__NoArguments *request _unused_,
			       Hv__NoArguments *reply _unused_)
{
	return screen_call_check(q, &(unsigned){0});
}

enum hv_rc query_display(struct query *q, const Hv__NoArguments *request _unused_,
			 Hv__NoArguments *reply)
{
	enum hv_rc rc = atomic_fetch_add(&viewers, 1) < VIEWERS_MAX
			    ? serve_viewer(q, reply)
			    : query_fail(q, HV_LIMIT, "close another screen",
					 "the VM's host serves %d screens already", VIEWERS_MAX);

	atomic_fetch_sub(&viewers, 1);
	return rc;
}
