/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/corosync_conf.h"

#include "base/text_decode.h"
#include "setup/corosync_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define DEPTH_MAX 8

enum section { OTHER, TOTEM, QUORUM, NODELIST, N_SECTIONS };
static const char *const section_names[N_SECTIONS] = {
    [TOTEM] = "totem", [QUORUM] = "quorum", [NODELIST] = "nodelist"};

/* The next line of `*rest`, cut off there; NULL: there is none. */
static char *next_line(char **rest)
{
	char *line = *rest, *end;

	if (!*line)
		return NULL;
	end = strchr(line, '\n');
	*rest = end ? end + 1 : line + strlen(line);
	if (end)
		*end = '\0';
	return line;
}

/* ---------------------------------------------------------------- reading */

struct reader {
	struct ring_conf *conf;
	unsigned line;
	unsigned depth;
	enum section section; /* of depth 1 */
	bool seen[N_SECTIONS];
	struct ring_node node; /* the one that is being read */
	unsigned node_line;
	char *why;
};

static bool wrong(struct reader *r, const char *fmt, ...) _printf_(2, 3);
static bool wrong(struct reader *r, const char *fmt, ...)
{
	_cleanup_free_ char *what = NULL;
	va_list ap;

	va_start(ap, fmt);
	what = hv_xvasprintf(fmt, ap);
	va_end(ap);
	r->why = hv_xasprintf("line %u: %s", r->line, what);
	return false;
}

static bool number(struct reader *r, const char *key, const char *value, uint32_t min,
		   uint32_t *ret)
{
	int64_t n;

	if (!hv_parse_number(value, min, UINT32_MAX, &n))
		return wrong(r, "%s is '%.40s': write a whole number from %" PRIu32 " to %" PRIu32,
			     key, value, min, UINT32_MAX);
	*ret = (uint32_t)n;
	return true;
}

/* corosync takes numbers only; people also write what its other switches take. */
static bool yes_or_no(struct reader *r, const char *key, const char *value, bool *ret)
{
	static const char *const words[] = {"0", "1", "no", "yes", "off", "on", "false", "true"};
	char lower[8] = "";

	for (size_t i = 0; i < sizeof(lower) - 1 && value[i]; i++)
		lower[i] = value[i] >= 'A' && value[i] <= 'Z' ? (char)(value[i] + 32) : value[i];
	for (size_t i = 0; i < ARRAY_SIZE(words); i++) {
		if (strcmp(lower, words[i]) != 0)
			continue;
		*ret = i % 2;
		return true;
	}
	return wrong(r, "%s is '%.40s': write 1 or 0", key, value);
}

/* "ring1_addr" -> 1; -1: another key */
static int link_of(const char *key)
{
	if (strncmp(key, "ring", 4) != 0 || key[4] < '0' || key[4] >= '0' + RING_LINKS ||
	    strcmp(key + 5, "_addr") != 0)
		return -1;
	return key[4] - '0';
}

static bool set_in_node(struct reader *r, const char *key, const char *value)
{
	int link = link_of(key);

	if (strcmp(key, "nodeid") == 0)
		return number(r, key, value, 1, &r->node.id);
	if (strcmp(key, "quorum_votes") == 0)
		return number(r, key, value, 0, &r->node.votes);
	if (strcmp(key, "name") != 0 && link < 0)
		return wrong(
		    r,
		    "a node has no '%.40s': it has nodeid, name, ring0_addr to ring%d_addr "
		    "and quorum_votes",
		    key, RING_LINKS - 1);
	if (link >= 0 && strchr(value, '%'))
		return wrong(r,
			     "'%.80s' is link-local, so it cannot name a host in certificates and "
			     "migrations: give the hosts other addresses, such as fd00::1",
			     value);
	if (link >= 0 && !hv_address_valid(value))
		return wrong(r, "'%.80s' is no address: write an IP address or a host name", value);
	if (link < 0 && !hv_name_valid(value))
		return wrong(r,
			     "'%.80s' is no usable name: write letters, digits, '.', '_' and '-', "
			     "%d at most",
			     value, HV_NAME_MAX);
	if (link >= 0)
		r->node.address[link] = value;
	else
		r->node.name = value;
	return true;
}

/* Two hosts with one address can bring down the cluster. */
static bool fits_beside(struct reader *r, const struct ring_node *a, const struct ring_node *b)
{
	if (a->id == b->id)
		return wrong(r, "two nodes have nodeid %" PRIu32 ": give this one another", a->id);
	if (a->name && b->name && strcmp(a->name, b->name) == 0)
		return wrong(r, "two nodes have the name %s: give this one another", a->name);
	for (size_t i = 0; i < RING_LINKS; i++) {
		if (!a->address[i] != !b->address[i])
			return wrong(r,
				     "some nodes have a ring%zu_addr and some have none: add it to "
				     "all, or to none",
				     i);
		for (size_t k = 0; a->address[i] && k < RING_LINKS; k++)
			if (b->address[k] && strcmp(a->address[i], b->address[k]) == 0)
				return wrong(r,
					     "two nodes have the address %s: correct one of them",
					     a->address[i]);
	}
	return true;
}

static bool end_node(struct reader *r)
{
	struct ring_conf *c = r->conf;
	size_t i = c->n_nodes, links = 0;

	r->line = r->node_line;
	for (size_t k = 0; k < RING_LINKS; k++)
		links += r->node.address[k] != NULL;
	if (!r->node.id)
		return wrong(r, "this node has no nodeid: add one. If corosync runs, it must be "
				"the number that 'corosync-quorumtool -l' shows for this node");
	if (!links)
		return wrong(r, "node %" PRIu32 " has no address: add 'ring0_addr: ADDRESS'",
			     r->node.id);
	if (i == HV_MAX_NODES)
		return wrong(r, "there are more than %d nodes: take some out", HV_MAX_NODES);
	for (size_t k = 0; k < c->n_nodes; k++)
		if (!fits_beside(r, &r->node, &c->nodes[k]))
			return false;
	for (; i > 0 && c->nodes[i - 1].id > r->node.id; i--)
		c->nodes[i] = c->nodes[i - 1];
	c->nodes[i] = r->node;
	c->n_nodes++;
	return true;
}

static bool begin(struct reader *r, const char *name, const char *behind)
{
	if (*behind)
		return wrong(r, "'%.40s' stands behind '{': put it on a line of its own", behind);
	if (r->depth == DEPTH_MAX)
		return wrong(r, "the sections are nested too deep: is a '}' missing above?");
	if (r->depth == 0) {
		r->section = OTHER;
		for (enum section s = TOTEM; s < N_SECTIONS; s++)
			if (strcmp(name, section_names[s]) == 0)
				r->section = s;
		r->seen[r->section] = true;
	} else if (r->section == NODELIST) {
		if (r->depth != 1 || strcmp(name, "node") != 0)
			return wrong(
			    r, "'%.40s {' has no place in nodelist: is a '}' missing above?", name);
		r->node = (struct ring_node){.votes = 1};
		r->node_line = r->line;
	}
	r->depth++;
	return true;
}

static bool end(struct reader *r)
{
	unsigned line = r->line;
	bool ok;

	if (r->depth == 0)
		return wrong(r, "this '}' ends nothing: delete it");
	ok = r->section != NODELIST || r->depth != 2 || end_node(r);
	r->line = line;
	r->depth--;
	return ok;
}

/* *ret_ours: the key is not a part of `base`. */
static bool set(struct reader *r, const char *key, const char *value, bool *ret_ours)
{
	/* corosync 1 had this key; later ones pass over it. */
	*ret_ours = r->depth > 0 || strcmp(key, "compatibility") != 0;
	if (!*ret_ours)
		return true;
	if (r->depth == 0)
		return wrong(r, "'%.40s' stands outside of a section: is a '{' missing above?",
			     key);
	if (r->section == NODELIST && r->depth == 1)
		return wrong(r, "'%.40s' stands in nodelist: put it into a node", key);
	if (r->section == NODELIST)
		return set_in_node(r, key, value);
	if (r->depth == 1 && r->section == TOTEM && strcmp(key, "config_version") == 0)
		return number(r, key, value, 0, &r->conf->version);
	if (r->depth == 1 && r->section == QUORUM && strcmp(key, "two_node") == 0)
		return yes_or_no(r, key, value, &r->conf->two_node);
	/* crmsh writes this key. It would be wrong after a change, and corosync counts the nodes itself. */
	if (r->depth == 1 && r->section == QUORUM && strcmp(key, "expected_votes") == 0)
		return true;
	*ret_ours = false;
	return true;
}

/* False: `why` is set. */
static bool read_line(struct reader *r, char *line, bool *ret_ours)
{
	char *key, *value;
	bool listed = r->depth > 0 && r->section == NODELIST;

	*ret_ours = listed;
	switch (line_split(line, &key, &value)) {
	case NOTHING:
		return true;
	case OPENS:
		if (!begin(r, key, value))
			return false;
		*ret_ours = r->section == NODELIST;
		return true;
	case SETS:
		return set(r, key, value, ret_ours);
	case CLOSES:
		return end(r);
	case STRANGE:
		break;
	}
	return wrong(r, "'%.40s' is neither 'KEY: VALUE' nor 'SECTION {' nor '}'", key);
}

static bool whole(struct reader *r)
{
	if (r->depth)
		return wrong(r, "the file ends within a section: is a '}' missing?");
	if (!r->seen[TOTEM])
		return wrong(r, "there is no section 'totem': see corosync.conf(5)");
	if (!r->seen[QUORUM])
		return wrong(r, "there is no section 'quorum': add one with 'provider: "
				"corosync_votequorum'");
	if (!r->conf->n_nodes)
		return wrong(r,
			     "no node is listed: add a section 'nodelist' with a 'node' for each "
			     "host");
	return true;
}

/* Line by line of `conf->strings`, which is cut up; what is not ours goes to `conf->base` as it
 * was. */
static bool read_all(struct reader *r)
{
	char *rest = r->conf->strings, *base = r->conf->base, *line;

	while ((line = next_line(&rest))) {
		size_t len = strlen(line);
		bool ours;

		r->line++;
		while (len && line[len - 1] == '\r')
			len--;
		memcpy(base, line, len);
		base[len] = '\n';
		if (!read_line(r, line, &ours))
			return false;
		base += ours ? 0 : len + 1;
	}
	*base = '\0';
	return whole(r);
}

enum hv_rc ring_conf_read(const char *text, struct ring_conf *ret, char **ret_why)
{
	struct ring_conf *conf;
	struct reader r = {0};
	bool ok;

	if (strlen(text) > RING_CONF_MAX) {
		*ret_why = hv_xasprintf("it has more than %d bytes", RING_CONF_MAX);
		return HV_BAD_INPUT;
	}
	text += text_mark_len(text);
	conf = hv_xcalloc(1, sizeof(*conf));
	conf->strings = hv_xstrdup(text);
	conf->base = hv_xcalloc(strlen(text) + 2, 1);
	r.conf = conf;
	ok = read_all(&r);
	if (ok) {
		*ret = *conf;
	} else {
		ring_conf_done(conf);
		*ret_why = r.why;
	}
	free(conf);
	return ok ? HV_OK : HV_BAD_INPUT;
}

void ring_conf_done(struct ring_conf *r)
{
	free(r->base);
	free(r->strings);
	memset(r, 0, sizeof(*r));
}

char *ring_conf_value(const struct ring_conf *r, const char *section, const char *key)
{
	_cleanup_free_ char *text = hv_xstrdup(r->base);
	char *rest = text, *line, *found = NULL;
	unsigned depth = 0;
	bool inside = false;

	while ((line = next_line(&rest))) {
		char *k, *v;
		enum line_kind kind = line_split(line, &k, &v);

		if (kind == OPENS && depth++ == 0)
			inside = strcmp(k, section) == 0;
		else if (kind == CLOSES)
			depth -= depth > 0;
		else if (kind == SETS && depth == 1 && inside && strcmp(k, key) == 0) {
			free(found);
			found = hv_xstrdup(v);
		}
	}
	return found;
}

/* ---------------------------------------------------------------- writing */

/* The keys that `base` lacks, in the first section of that name. */
static void put_own(struct writer *w, const struct ring_conf *r, enum section s)
{
	if (s == TOTEM && r->version)
		writer_printf(w, "    config_version: %" PRIu32 "\n", r->version);
	if (s == QUORUM && r->two_node)
		writer_printf(w, "    two_node: 1\n");
}

/* Where the `interface` section that is being written began (0: none), its link, and how many sections
 * are open inside it. */
struct interface {
	size_t begin;
	int64_t link;
	unsigned inner;
};

/* Call after each line, which began at `at`. corosync refuses options for a link without addresses. */
static void drop_unused_interface(struct writer *w, const struct ring_conf *r, struct interface *in,
				  size_t at)
{
	_cleanup_free_ char *line = hv_xstrndup(w->text + at, w->len - at - 1);
	char *key, *value;
	enum line_kind kind = line_split(line, &key, &value);

	if (in->begin && (kind == OPENS || in->inner)) {
		in->inner += kind == OPENS;
		in->inner -= kind == CLOSES;
		return;
	}
	if (kind == OPENS && strcmp(key, "interface") == 0)
		*in = (struct interface){.begin = at};
	if (kind == SETS && (strcmp(key, "linknumber") == 0 || strcmp(key, "ringnumber") == 0) &&
	    !hv_parse_number(value, 0, RING_LINKS - 1, &in->link))
		in->begin = 0;
	if (kind != CLOSES || !in->begin)
		return;
	if (!r->nodes[0].address[in->link])
		w->len = in->begin;
	in->begin = 0;
}

static void put_base(struct writer *w, const struct ring_conf *r)
{
	_cleanup_free_ char *text = hv_xstrdup(r->base);
	bool done[N_SECTIONS] = {false};
	struct interface interface = {0};
	char *rest = text, *line;
	unsigned depth = 0;

	while ((line = next_line(&rest))) {
		char *key, *value;
		size_t at = w->len;
		enum line_kind kind;

		writer_printf(w, "%s\n", line);
		drop_unused_interface(w, r, &interface, at);
		kind = line_split(line, &key, &value);
		depth -= kind == CLOSES && depth;
		if (kind != OPENS || depth++)
			continue;
		for (enum section s = TOTEM; s < NODELIST; s++) {
			if (done[s] || strcmp(key, section_names[s]) != 0)
				continue;
			put_own(w, r, s);
			done[s] = true;
		}
	}
}

static void put_node(struct writer *w, const struct ring_node *n)
{
	writer_printf(w, "    node {\n        nodeid: %" PRIu32 "\n", n->id);
	if (n->name)
		writer_printf(w, "        name: %s\n", n->name);
	for (size_t i = 0; i < RING_LINKS; i++)
		if (n->address[i])
			writer_printf(w, "        ring%zu_addr: %s\n", i, n->address[i]);
	if (n->votes != 1)
		writer_printf(w, "        quorum_votes: %" PRIu32 "\n", n->votes);
	writer_printf(w, "    }\n");
}

char *ring_conf_write(const struct ring_conf *r)
{
	struct writer w = {0};

	put_base(&w, r);
	writer_printf(&w, "nodelist {\n");
	for (size_t i = 0; i < r->n_nodes; i++)
		put_node(&w, &r->nodes[i]);
	writer_printf(&w, "}\n");
	return w.text;
}
