/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `quorum tune`: every host gets the new corosync.conf, or keeps the former one. */
#include "tests/unit/node_list_world.h"

#include "clusterd/requests/ring_text.h"
#include "proto/message.h"
#include "resource/state/level.h"

#include <sys/mman.h>
#include <unistd.h>

#define TUNED BASE "# tuned\n"

/* On a host whose file has this text and version. */
static hv_op_id tune_from(struct world *w, const char *base, uint32_t version)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__QuorumTune m = HV__QUORUM_TUNE__INIT;
	struct ring_text ring;

	m.ring = present(w, &ring);
	m.ring->rest = (char *)base;
	m.ring->version = version;
	m.rest = (char *)TUNED;
	cmd.body_case = HV__COMMAND__BODY_QUORUM_TUNE;
	cmd.quorum_tune = &m;
	command(w, &cmd);
	return cluster_host_list(w->c)->request;
}

static hv_op_id tune(struct world *w)
{
	return tune_from(w, BASE, cluster_host_list(w->c)->version);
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
		tune_from(w, TUNED, 1); /* does not disturb an undoing that works */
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

static hv_op_id get_stuck(struct world *w)
{
	hv_op_id id = tune_from(w, BASE "wrong {\n}\n", 5);
	_cleanup_free_ char *text = NULL;

	done(w, OP_RING_FILE, HV_FAILED, "no");
	done(w, OP_RING_FILE, HV_FAILED, "no");
	text = list_text(w->c);
	cr_assert(strstr(text, "repeat 'hvcluster quorum tune'"), "%s", text);
	return id;
}

Test(quorum_tune, a_corrected_file_ends_an_undoing_that_fails)
{
	for (int fails = 0; fails <= 1; fails++) {
		struct world *w = world_new(3);
		hv_op_id id = get_stuck(w);

		cr_assert(tune_from(w, BASE, 5) == id && w->rc == HV_OK);
		cr_assert_eq(cluster_host_list(w->c)->version, 8);
		if (fails)
			done(w, OP_RING_FILE, HV_FAILED, "no");
		list_spreads(w, 3);
		assert_ended(w, id, fails ? HV_REFUSED : HV_OK, fails ? BASE : TUNED);
		world_free(w);
	}
}

Test(quorum_tune, without_all_hosts_a_corrected_file_is_only_restored)
{
	struct world *w = world_new(3);

	get_stuck(w);
	view(w, "12", "", false);
	tune_from(w, BASE, 20);
	assert_phase(w, UNTUNING);
	cr_assert_str_eq(cluster_host_list(w->c)->base, BASE);
	cr_assert_eq(cluster_host_list(w->c)->version, 21);
	world_free(w);
}

/* What clusterd says to the command, with these keys in quorum {}. */
static enum hv_rc admit(int hosts, const char *quorum)
{
	int fd = memfd_create("corosync.conf", 0);
	_cleanup_free_ char *path = hv_xasprintf("/proc/self/fd/%d", fd);
	_cleanup_message_ Hv__QuorumTune *m = MESSAGE_NEW(quorum_tune);
	struct command_plan plan = {0};
	enum hv_rc rc;

	dprintf(fd, "totem {\n}\nquorum {\n%s}\nnodelist {\n", quorum);
	for (int i = 1; i <= hosts; i++)
		dprintf(fd, "node {\nnodeid: %d\nring0_addr: 192.0.2.%d\n}\n", i, i);
	dprintf(fd, "}\n");
	setenv("COROSYNC_MAIN_CONFIG_FILE", path, 1);
	rc = ring_text_tune(m, &plan);
	free(plan.text);
	close(fd);
	return rc;
}

#define DEVICE "device {\nmodel: net\nvotes: 1\nnet {\nalgorithm: ffsplit\n}\n}\n"

Test(quorum_tune, expected_votes_other_than_the_sum_are_refused)
{
	cr_assert_eq(admit(3, ""), HV_OK);
	cr_assert_eq(admit(3, "expected_votes: 3\n"), HV_OK);
	cr_assert_eq(admit(3, "expected_votes: 5\n"), HV_REFUSED);
	cr_assert_eq(admit(3, "expected_votes: 1\n"), HV_REFUSED);
	cr_assert_eq(admit(2, "expected_votes: 3\n" DEVICE), HV_OK);
	cr_assert_eq(admit(2, "expected_votes: 4\n" DEVICE), HV_REFUSED);
}

Test(ring_text, the_witness_cannot_become_a_host)
{
	static const struct {
		const char *name;
		char *address;
		enum hv_rc rc;
	} cases[] = {{"host3", "192.0.2.3", HV_OK},
		     {"host3", "192.0.2.9", HV_REFUSED},
		     {NULL, "192.0.2.9", HV_REFUSED}};
	int fd = memfd_create("corosync.conf", 0);
	_cleanup_free_ char *path = hv_xasprintf("/proc/self/fd/%d", fd);

	dprintf(fd, "totem {\n}\nquorum {\ndevice {\nmodel: net\nnet {\nhost: 192.0.2.9\n}\n}\n}\n"
		    "nodelist {\nnode {\nnodeid: 1\nring0_addr: 192.0.2.1\n}\n}\n");
	setenv("COROSYNC_MAIN_CONFIG_FILE", path, 1);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_message_ Hv__NodeJoin *join = MESSAGE_NEW(node_join);
		struct command_plan plan = {0};

		cr_assert_eq(
		    ring_text_fill_for(&join->ring, cases[i].name, &cases[i].address, 1, &plan),
		    cases[i].rc, "case %zu", i);
		free(plan.text);
	}
	close(fd);
}
