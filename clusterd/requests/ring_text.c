/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/ring_text.h"

#include "base/file.h"
#include "setup/corosync_conf.h"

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

enum hv_rc ring_text_fill(Hv__RingText **field, struct command_plan *plan)
{
	_cleanup_free_ char *text = read_file(), *why = NULL;
	struct ring_conf conf = {0};
	Hv__RingText *ring;

	plan->hint = HINT;
	if (!text) {
		plan->text = hv_xasprintf("%s cannot be read: %s", path(), strerror(errno));
		return HV_IO;
	}
	if (ring_conf_read(text, &conf, &why) != HV_OK) {
		plan->text = hv_xasprintf("%s: %s", path(), why);
		return HV_BAD_INPUT;
	}
	ring = hv_xcalloc(1, sizeof(*ring));
	hv__ring_text__init(ring);
	ring->version = conf.version;
	ring->rest = hv_xstrdup(conf.base);
	ring->device = ring_has_device(conf.base);
	ring->nodes = hv_xcalloc(conf.n_nodes, sizeof(*ring->nodes));
	for (; ring->n_nodes < conf.n_nodes; ring->n_nodes++)
		ring->nodes[ring->n_nodes] = node_out(&conf.nodes[ring->n_nodes]);
	ring_conf_done(&conf);
	if (*field)
		hv__ring_text__free_unpacked(*field, NULL);
	*field = ring;
	plan->hint = NULL;
	return HV_OK;
}
