/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `quorum tune`: every host gets the new corosync.conf, or keeps the former one. */
#include "tests/unit/node_list_world.h"

#include "resource/state/level.h"

#define TUNED BASE "# tuned\n"

static hv_op_id tune(struct world *w)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__QuorumTune m = HV__QUORUM_TUNE__INIT;
	struct ring_text ring;

	m.ring = present(w, &ring);
	m.rest = (char *)TUNED;
	cmd.body_case = HV__COMMAND__BODY_QUORUM_TUNE;
	cmd.quorum_tune = &m;
	command(w, &cmd);
	return cluster_host_list(w->c)->request;
}

static void assert_ended(const struct world *w, hv_op_id id, enum hv_rc rc, const char *base)
{
	assert_phase(w, NONE);
	cr_assert(cluster_op(w->c, id)->state != OP_RUNNING && cluster_op(w->c, id)->rc == rc);
	cr_assert_str_eq(cluster_host_list(w->c)->base, base);
	cr_assert_null(list_text(w->c));
}

Test(quorum_tune, every_host_gets_the_file_before_the_reload)
{
	struct world *w = world_new(3);
	hv_op_id id = tune(w);

	cr_assert(tune(w) == id && w->rc == HV_OK);
	cr_assert(!list_distrusts_time(w->c));
	node_remove(w, "host3");
	assert_refused(w, HV_BUSY, "new timers");
	list_spreads(w, 3);
	assert_ended(w, id, HV_OK, TUNED);
	world_free(w);
}

Test(quorum_tune, a_failed_write_or_reload_is_undone)
{
	for (unsigned written = 0; written <= 3; written++) {
		struct world *w = world_new(3);
		hv_op_id id = tune(w);

		for (unsigned i = 0; i < written; i++)
			done(w, OP_RING_FILE, HV_OK, "");
		done(w, written < 3 ? OP_RING_FILE : OP_RING_RELOAD, HV_FAILED, "no");
		assert_phase(w, UNTUNING);
		list_spreads(w, 3);
		assert_ended(w, id, HV_REFUSED, BASE);
		world_free(w);
	}
}

Test(quorum_tune, it_needs_all_hosts_and_their_release)
{
	struct world *w = world_new(3);

	view(w, "12", "", false);
	tune(w);
	assert_refused(w, HV_TRY_AGAIN, "host3");
	world_free(w);

	w = world_of_level(3, 18);
	cr_assert_eq(command_closed(w->c, HV__COMMAND__BODY_QUORUM_TUNE), GATE_TIMERS);
	world_free(w);
}
