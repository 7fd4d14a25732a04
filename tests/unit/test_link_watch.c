/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When a link of corosync that is down becomes a condition. */
#include "clusterd/background/link_watch.h"

#include "base/condition.h"
#include "proto/message.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <string.h>

#define LINK(node, link, up) "stats.knet.node" #node ".link" #link ".connected (u8) = " #up "\n"

/* `words` NULL: no condition. */
static void look(struct world *w, unsigned times, const char *output, const char *words)
{
	static struct link_watch watch;
	_cleanup_message_ Hv__Conditions *raised = NULL;

	while (times--)
		link_watch_take(&watch, w->c, output);
	raised = conditions_raised();
	cr_assert_eq(raised->n_items, words ? 1 : 0, "%s", output);
	cr_assert(!words || strstr(raised->items[0]->text, words));
}

Test(link_watch, a_link_counts_if_it_stays_down_while_its_host_is_reached)
{
	struct world *w = world_new(3);

	look(w, 9, LINK(2, 0, 1) LINK(2, 1, 1) LINK(3, 0, 0) LINK(3, 1, 0), NULL);
	look(w, LINK_WATCH_FAILURES - 1, LINK(3, 0, 1) LINK(3, 1, 0), NULL);
	look(w, 1, LINK(3, 0, 1) LINK(3, 1, 0), "host3: link 1");
	look(w, 1, LINK(3, 0, 1) LINK(3, 1, 1), NULL);
	look(w, 9, LINK(2, 0, 0) LINK(2, 1, 1), "host2: link 0");
	look(w, 9, LINK(2, 0, 1) "stats.knet.node2.link1.connected\n" LINK(22, 1, 0), NULL);
	world_free(w);
}
