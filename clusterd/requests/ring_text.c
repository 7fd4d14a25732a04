/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/ring_text.h"

#include "base/file.h"
#include "base/text_decode.h"
#include "setup/corosync_conf.h"
#include "setup/corosync_timers.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define HINT "correct /etc/corosync/corosync.conf on every host, then run 'corosync-cfgtool -R'"

/* As corosync finds it. */
static const char *path(void)
{
	const char *set = getenv("COROSYNC_MAIN_CONFIG_FILE");

	return set && *set ? set : COROSYNC_CONF;
}

/* NULL: errno says why. */
static char *read_file(void)
{
	char *text = hv_xcalloc(RING_CONF_MAX + 2, 1);

	if (file_peek(path(), text, RING_CONF_MAX + 2) >= 0)
		return text;
	free(text);
	return NULL;
}

static Hv__RingNode *node_out(const struct ring_node *from)
{
	Hv__RingNode *n = hv_xcalloc(1, sizeof(*n));
	size_t links = RING_LINKS;

	hv__ring_node__init(n);
	n->id = from->id;
	n->votes = from->votes;
	n->name = hv_xstrdup(from->name ? from->name : "");
	while (links && !from->address[links - 1])
		links--;
	n->addresses = hv_xcalloc(links, sizeof(char *));
	for (; n->n_addresses < links; n->n_addresses++)
		n->addresses[n->n_addresses] =
		    hv_xstrdup(from->address[n->n_addresses] ? from->address[n->n_addresses] : "");
	return n;
}

/* `text`: what read_file() has just returned. */
static enum hv_rc parse(const char *text, struct ring_conf *ret, char **ret_why)
{
	_cleanup_free_ char *why = NULL;

	if (!text) {
		*ret_why = hv_xasprintf("%s cannot be read: %s", path(), strerror(errno));
		return HV_IO;
	}
	if (ring_conf_read(text, ret, &why) != HV_OK) {
		*ret_why = hv_xasprintf("%s: %s", path(), why);
		return HV_BAD_INPUT;
	}
	return HV_OK;
}

enum hv_rc ring_text_read(struct ring_conf *ret, char **ret_why)
{
	_cleanup_free_ char *text = read_file();

	return parse(text, ret, ret_why);
}

static enum hv_rc read_conf(const char *text, struct ring_conf *ret, struct command_plan *plan)
{
	enum hv_rc rc = parse(text, ret, &plan->text);

	plan->hint = rc == HV_OK ? NULL : HINT;
	return rc;
}

static void set_ring(Hv__RingText **field, const struct ring_conf *conf)
{
	Hv__RingText *ring = hv_xcalloc(1, sizeof(*ring));

	hv__ring_text__init(ring);
	ring->version = conf->version;
	ring->rest = hv_xstrdup(conf->base);
	ring->device = ring_has_device(conf->base);
	ring->nodes = hv_xcalloc(conf->n_nodes, sizeof(*ring->nodes));
	for (; ring->n_nodes < conf->n_nodes; ring->n_nodes++)
		ring->nodes[ring->n_nodes] = node_out(&conf->nodes[ring->n_nodes]);
	if (*field)
		hv__ring_text__free_unpacked(*field, NULL);
	*field = ring;
}

enum hv_rc ring_text_fill(Hv__RingText **field, struct command_plan *plan)
{
	_cleanup_(ring_conf_done) struct ring_conf conf = {0};
	_cleanup_free_ char *text = read_file();
	enum hv_rc rc = read_conf(text, &conf, plan);

	if (rc == HV_OK)
		set_ring(field, &conf);
	return rc;
}

enum hv_rc ring_text_fill_for(Hv__RingText **field, const char *name, char *const *addresses,
			      size_t count, struct command_plan *plan)
{
	enum hv_rc rc = ring_text_fill(field, plan);

	if (rc != HV_OK || !ring_witness_is((*field)->rest, name, addresses, count))
		return rc;
	plan->text =
	    hv_xstrdup("that name or address is the witness's: as a host it would have two "
		       "votes, and its loss would stop the other hosts");
	plan->hint =
	    "use another machine" OR_ELSE "remove the absent hosts and the quorum device first";
	return HV_REFUSED;
}

/* In each file that the cluster writes, two_node and the device's votes follow from the nodes. */
static bool quorum_would_change(const struct ring_conf *conf)
{
	_cleanup_free_ char *fitted = ring_device_fit_votes(conf);
	_cleanup_free_ char *votes = ring_device_value(conf->base, "votes");
	_cleanup_free_ char *fitted_votes = ring_device_value(fitted, "votes");
	unsigned voters = 0;

	if (ring_has_device(conf->base))
		return votes && fitted_votes && strcmp(votes, fitted_votes) != 0;
	for (size_t i = 0; i < conf->n_nodes; i++)
		voters += conf->nodes[i].votes > 0;
	return voters == 2 && !conf->two_node;
}

/* The cluster writes no expected_votes, and corosync then takes the sum of all votes. */
static bool expects_other_votes(char *text, const struct ring_conf *conf)
{
	const struct ring_conf whole = {.base = text + text_mark_len(text)};
	_cleanup_free_ char *expected = ring_conf_value(&whole, "quorum", "expected_votes");
	_cleanup_free_ char *fitted = ring_device_fit_votes(conf);
	_cleanup_free_ char *device = ring_device_value(fitted, "votes");
	int64_t sum = 0, n;

	if (!expected || strcmp(expected, "0") == 0)
		return false;
	if (device && !hv_parse_number(device, 0, UINT32_MAX, &sum))
		return true;
	for (size_t i = 0; i < conf->n_nodes; i++)
		sum += conf->nodes[i].votes;
	return !hv_parse_number(expected, 0, UINT32_MAX, &n) || n != sum;
}

enum hv_rc ring_text_tune(Hv__QuorumTune *tune, struct command_plan *plan)
{
	_cleanup_(ring_conf_done) struct ring_conf conf = {0};
	_cleanup_free_ char *text = read_file();
	enum hv_rc rc = read_conf(text, &conf, plan);

	if (rc != HV_OK)
		return rc;
	if (quorum_would_change(&conf) || expects_other_votes(text, &conf)) {
		plan->text = hv_xstrdup(
		    "a corosync.conf written by hvcluster would also change this "
		    "cluster's quorum, by two_node, expected_votes or the quorum device's votes");
		plan->hint = "set the timers by hand on every host, as " QUOTED_CMD(
		    "hvcluster help quorum tune") " lists them, then run 'corosync-cfgtool -R'";
		return HV_REFUSED;
	}
	set_ring(&tune->ring, &conf);
	if (tune->rest != protobuf_c_empty_string)
		free(tune->rest);
	tune->rest = ring_timers_fit(&conf);
	return HV_OK;
}
