/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/background/link_watch.h"

#include "base/condition.h"
#include "clusterd/requests/ring_text.h"
#include "setup/corosync_links.h"
#include "setup/corosync_timers.h"

#define RUN_MS 20000
#define KEYS_MAX ((size_t)HV_MAX_NODES * RING_LINKS)

/* A link to that host that is down while another is up; RING_LINKS: none. */
static size_t dead_link(const char *output, hv_node_id peer)
{
	size_t dead = RING_LINKS;
	bool reached = false;

	for (size_t link = 0; link < RING_LINKS; link++) {
		enum ring_link state = ring_link_state(output, peer, link);

		reached = reached || state == RING_LINK_UP;
		dead = state == RING_LINK_DOWN ? link : dead;
	}
	return reached ? dead : RING_LINKS;
}

void link_watch_take(struct link_watch *w, const struct cluster *c, const char *output)
{
	condition_clear(CONDITION_LINK_DOWN, NULL);
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);
		size_t link = dead_link(output, n->id);

		w->failures[i] = link < RING_LINKS ? w->failures[i] + 1 : 0;
		if (w->failures[i] >= LINK_WATCH_FAILURES)
			condition_raise(CONDITION_LINK_DOWN, n->name, "link %zu", link);
	}
}

/* NULL: no other host has several links. */
static struct child *ask(const struct ring_conf *conf, hv_node_id self)
{
	static const char *const command[] = {RING_LINK_COMMAND};
	const char *argv[ARRAY_SIZE(command) + KEYS_MAX + 1] = {RING_LINK_COMMAND};
	char *keys[KEYS_MAX];
	struct child *child = NULL;
	size_t n = 0;

	for (size_t i = 0; i < conf->n_nodes; i++)
		for (size_t link = 0; link < RING_LINKS; link++)
			if (conf->nodes[i].id != self && conf->nodes[i].address[link])
				keys[n++] = ring_link_key(conf->nodes[i].id, link);
	for (size_t i = 0; i < n; i++)
		argv[ARRAY_SIZE(command) + i] = keys[i];
	if (n >= conf->n_nodes)
		child = child_start(&(struct child_spec){.argv = argv,
							 .in = CHILD_NOTHING,
							 .out = CHILD_KEEP,
							 .err = CHILD_NOTHING,
							 .timeout_ms = RUN_MS});
	while (n)
		free(keys[--n]);
	return child;
}

static void forget_conf(struct link_watch *w)
{
	if (w->conf)
		ring_conf_done(w->conf);
	free(steal_ptr(w->conf));
}

void link_watch_follow(struct link_watch *w, unsigned loads)
{
	_cleanup_free_ char *why = NULL;

	if (loads == w->loads)
		return;
	w->loads = loads;
	forget_conf(w);
	w->conf = hv_xcalloc(1, sizeof(*w->conf));
	if (ring_text_read(w->conf, &why) != HV_OK)
		forget_conf(w);
}

static void begin_look(struct link_watch *w, const struct cluster *c, hv_node_id self)
{
	_cleanup_free_ char *slow = w->conf ? ring_timers_slow(w->conf) : NULL;

	w->child = w->conf ? ask(w->conf, self) : NULL;
	condition_set(CONDITION_PING_TIMEOUT, "", slow);
	if (!w->child)
		link_watch_take(w, c, "");
}

void link_watch_look(struct link_watch *w, const struct cluster *c, hv_node_id self,
		     uint64_t now_us)
{
	const struct child_result *result = w->child ? child_wait(w->child, 0) : NULL;

	if (result) {
		link_watch_take(w, c, result->output);
		child_free(steal_ptr(w->child));
	}
	/* An address change checks its spare link itself. */
	if (w->child || now_us < w->next_us || cluster_host_list(c)->change == LIST_ADDRESS)
		return;
	w->next_us = now_us + LINK_WATCH_US;
	begin_look(w, c, self);
}

void link_watch_done(struct link_watch *w)
{
	forget_conf(w);
	child_free(steal_ptr(w->child));
}
