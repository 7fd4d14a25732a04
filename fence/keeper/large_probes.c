/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/keeper/large_probes.h"

#include "base/file.h"
#include "base/text.h"

#define FILE_PATH "%s/large-probes"
#define FILE_MAX 8192
#define SILENT_US (5 * HV_US_PER_S)

static struct large_count *count_for(struct large_probes *l, const struct lease_orders *o,
				     const Hv__Probe *p)
{
	for (size_t i = 0; p->to == o->self && p->link < BOARD_LINKS && i < o->n_hosts; i++)
		if (o->hosts[i].id == p->from)
			return &l->counts[i][p->link];
	return NULL;
}

void large_probes_receive(struct large_probes *l, const struct lease_orders *o, const Hv__Probe *p,
			  uint64_t now_us)
{
	struct large_count *c = p->mtu && !p->repeated ? count_for(l, o, p) : NULL;

	if (!c)
		return;
	if (c->way.from != p->from || c->way.mtu != p->mtu || now_us >= c->heard_us + SILENT_US)
		*c = (struct large_count){.way = {p->from, p->link, p->mtu}};
	c->heard_us = now_us;
	c->passed |= p->padding.len > 0;
	c->small = p->padding.len ? 0 : c->small + (c->small < LARGE_MISSED);
	c->way.lost = c->small == LARGE_MISSED;
}

/* A way that has begun to miss them must not speak for this host's port. */
static bool has_verdict(const struct large_count *c, uint64_t now_us)
{
	return now_us < c->heard_us + SILENT_US &&
	       (c->way.lost || (c->passed && c->small < LARGE_MISSED / 2));
}

void large_probes_tell(struct large_probes *l, const char *folder, uint64_t now_us)
{
	_cleanup_free_ char *path = NULL, *text = NULL;
	struct buffer lines = {0};

	for (size_t i = 0; i < (size_t)HV_MAX_NODES * BOARD_LINKS; i++) {
		const struct large_count *c = &l->counts[i / BOARD_LINKS][i % BOARD_LINKS];

		if (has_verdict(c, now_us))
			buffer_printf(&lines, "%u %u %u %d\n", c->way.from, c->way.link, c->way.mtu,
				      c->way.lost);
	}
	text = buffer_take(&lines);
	if (l->told && l->told_sum == lease_name_sum(text))
		return;
	path = hv_xasprintf(FILE_PATH, folder);
	l->told_sum = lease_name_sum(text);
	l->told =
	    file_replace(path, text, strlen(text), &(struct file_options){.flags = FILE_VOLATILE});
}

static bool parse(char *line, struct large_way *ret)
{
	int64_t numbers[4];

	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
		if (!line || !hv_parse_number(strsep(&line, " "), 0, UINT32_MAX, &numbers[i]))
			return false;
	*ret = (struct large_way){(hv_node_id)numbers[0], (uint32_t)numbers[1],
				  (uint32_t)numbers[2], numbers[3] != 0};
	return true;
}

void large_probes_read(const char *folder, struct large_verdicts *ret)
{
	_cleanup_free_ char *path = hv_xasprintf(FILE_PATH, folder);
	_cleanup_free_ char *text = file_load(path, FILE_MAX, NULL);

	ret->count = 0;
	for (char *rest = text; rest && ret->count < ARRAY_SIZE(ret->ways);)
		ret->count += parse(strsep(&rest, "\n"), &ret->ways[ret->count]);
}

hv_node_id large_probes_blame(const struct large_verdicts *v, const struct large_way *way,
			      hv_node_id self)
{
	size_t lost = 0;

	for (size_t i = 0; i < v->count; i++) {
		const struct large_way *other = &v->ways[i];

		if (other->link != way->link)
			continue;
		if (!other->lost && other->mtu >= way->mtu)
			return way->from;
		lost += other->lost;
	}
	return lost > 1 ? self : 0;
}
