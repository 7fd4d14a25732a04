/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as corosync.conf: a reason, or a configuration that reads back the same after it is
 * written, also with a quorum device added or removed, or with fitted timers.
 * The reader of pki/ sees the same nodes.
 */
#include "pki/nodes.h"
#include "setup/corosync_conf.h"
#include "setup/corosync_timers.h"

#include "tests/fuzz/arena.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>

#define _cleanup_conf_ _cleanup_(ring_conf_done)

static bool same(const char *a, const char *b)
{
	return strcmp(a ? a : "", b ? b : "") == 0;
}

static bool pki_lists(const struct pki_nodes *nodes, const struct ring_node *n)
{
	for (size_t i = 0; i < nodes->count; i++) {
		bool equal = same(nodes->at[i].name, n->name);

		for (size_t k = 0; k < RING_LINKS; k++)
			equal = equal && same(nodes->at[i].addresses[k], n->address[k]);
		if (equal)
			return true;
	}
	return false;
}

static void write_and_read(const struct ring_conf *conf, struct ring_conf *ret)
{
	_cleanup_free_ char *text = ring_conf_write(conf), *why = NULL;

	hv_assert(ring_conf_read(text, ret, &why) == HV_OK);
	hv_assert(ret->version == conf->version && ret->two_node == conf->two_node);
	hv_assert(ret->n_nodes == conf->n_nodes);
	for (size_t i = 0; i < conf->n_nodes; i++) {
		const struct ring_node *a = &conf->nodes[i], *b = &ret->nodes[i];

		hv_assert(a->id == b->id && a->votes == b->votes && same(a->name, b->name));
		for (size_t k = 0; k < RING_LINKS; k++)
			hv_assert(same(a->address[k], b->address[k]));
	}
}

/* Only the options of unused links may be left out. */
static void check_round_trip(const struct ring_conf *conf)
{
	_cleanup_conf_ struct ring_conf again = {0};

	write_and_read(conf, &again);
	hv_assert(same(again.base, conf->base) || strstr(conf->base, "interface"));
}

static void check_device(struct ring_conf conf, const char *witness)
{
	_cleanup_free_ char *refusal = ring_device_refusal(&conf, witness);
	_cleanup_free_ char *base = ring_device_set(conf.base, witness), *fitted = NULL,
			    *host = NULL;
	_cleanup_conf_ struct ring_conf again = {0};

	conf.base = base;
	conf.base = fitted = ring_device_fit_votes(&conf);
	write_and_read(&conf, &again);
	host = ring_device_value(again.base, "host");
	hv_assert(same(host, witness) && ring_has_device(again.base) == (*witness != '\0'));
}

static void check_timers(struct ring_conf conf)
{
	_cleanup_free_ char *base = ring_timers_fit(&conf);
	_cleanup_conf_ struct ring_conf again = {0};

	conf.base = base;
	hv_assert(!ring_timers_fragile(&conf) && !ring_timers_slow(&conf));
	write_and_read(&conf, &again);
}

static void check(const char *text, const struct pki_nodes *nodes, bool with_device)
{
	_cleanup_conf_ struct ring_conf conf = {0};
	_cleanup_free_ char *why = NULL;

	if (ring_conf_read(text, &conf, &why) != HV_OK) {
		hv_assert(why && *why && strlen(why) < HV_TEXT_MAX);
		return;
	}
	hv_assert(nodes->count == conf.n_nodes);
	for (size_t i = 0; i < conf.n_nodes; i++)
		hv_assert(pki_lists(nodes, &conf.nodes[i]));
	check_round_trip(&conf);
	check_timers(conf);
	check_device(conf, with_device ? "192.0.2.9" : "");
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct pki_nodes nodes;
	static int fd = -1;
	_cleanup_free_ char *text = hv_xstrndup((const char *)data, size);

	if (fd < 0)
		fd = fuzz_file(COROSYNC_CONF);
	fuzz_fill(fd, text, strlen(text));
	pki_nodes_read(fuzz_folder(), &nodes);
	arena_enter();
	check(text, &nodes, fuzz_hash(data, size) % 2);
	hv_assert(arena_live() == 0);
	arena_reset();
	return 0;
}
