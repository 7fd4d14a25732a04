/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/channel.h"
#include "proto/sitewire.pb-c.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#define FRAMES 300

Test(channel, a_backlog_arrives_in_order_and_then_the_end)
{
	Hv__SiteResponse m = HV__SITE_RESPONSE__INIT;
	struct channel from = {0}, to = {0};
	static char text[9000];
	const uint8_t *payload;
	uint32_t got = 0;
	int ends[2];
	size_t len;

	cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	from.fd = ends[0];
	to.fd = ends[1];
	m.text = memset(text, 'x', sizeof(text) - 1);
	for (; got < FRAMES; m.rc++) {
		cr_assert(m.rc >= FRAMES || channel_put(&from, &m.base));
		cr_assert_leq((size_t)channel_write(&from, 20000), 20000);
		if (m.rc < FRAMES / 3) /* the socket fills up */
			continue;
		cr_assert(channel_read(&to));
		for (int r; (r = channel_next(&to, &payload, &len)); got++) {
			Hv__SiteResponse *came =
			    r > 0 ? hv__site_response__unpack(NULL, len, payload) : NULL;

			cr_assert(came && came->rc == got);
			hv__site_response__free_unpacked(came, NULL);
		}
	}
	cr_assert_eq(channel_backlog(&from), 0);
	channel_close(&from);
	cr_assert(!channel_read(&to) && errno == 0);
	cr_assert(channel_put(&to, &m.base) && channel_write(&to, SIZE_MAX) < 0 && errno == EPIPE);
	channel_close(&to);
}
