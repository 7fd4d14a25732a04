/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `vm display`. Each viewer has a connection of its own to QEMU's VNC server, and a thread that
 * copies. Nothing is queued: a slow viewer makes QEMU skip pictures, and one that does not read for
 * FRAME_SEND_MS is cut off.
 */
#include "base/frame_io.h"
#include "base/pump.h"
#include "hypervisor/query/guest_call.h"
#include "hypervisor/query/screen_call.h"

#include <stdatomic.h>
#include <sys/socket.h>
#include <unistd.h>

#define VIEWERS_MAX 32 /* on a host; leaves room in QUERY_MAX_CALLS */
#define VERSION_LEN 12 /* "RFB 003.008\n" */
#define MINOR_DIGIT 10

static atomic_uint viewers;

struct handshake {
	int viewer;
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

static ssize_t read_viewer(void *handshake, void *data, size_t len)
{
	struct handshake *h = handshake;
	ssize_t n = recv(h->viewer, data, len, MSG_DONTWAIT);

	if (n > 0)
		force_sharing(h, data, (size_t)n);
	return n;
}

static void copy_streams(int viewer, int qemu)
{
	struct handshake handshake = {.viewer = viewer, .shared_flag = VERSION_LEN};

	pump_run(&(struct pump){.a = {.fd = viewer, .read = read_viewer, .user = &handshake},
				.b = {.fd = qemu},
				.stall_ms = FRAME_SEND_MS});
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
