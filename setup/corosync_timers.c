/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/corosync_timers.h"

#include "setup/corosync_text.h"

#include <inttypes.h>
#include <string.h>

#define RESENDS_KEY "token_retransmits_before_loss_const"
#define RESENDS 20
#define RESEND_LEAST_MS 50
#define RESEND_LEGAL_MS 30 /* corosync refuses less */
#define KNET_TICK_MS 200   /* how often knet looks at its links */
#define SHORT_TOKEN_MS 600 /* below it, knet's defaults make idle links flap */
#define PINGS_LEAST 10	   /* that must be lost before the only link is down */

/* corosync.conf(5) */
#define DEFAULT_TOKEN_MS 3000
#define DEFAULT_COEFFICIENT_MS 650
#define DEFAULT_RESENDS 4
#define DEFAULT_PONGS 2

enum ping_key { INTERVAL, TIMEOUT, PONGS, PING_KEYS };
static const char *const ping_keys[PING_KEYS] = {"knet_ping_interval", "knet_ping_timeout",
						 "knet_pong_count"};
struct pings {
	int64_t value[PING_KEYS]; /* 0: not set */
};
static const struct pings patient = {{KNET_TICK_MS, 3000, 1}}, shortest = {{KNET_TICK_MS, 500, 0}},
			  defaults = {{0}};

struct timers {
	int64_t token_ms; /* with what further hosts add */
	int64_t resends, wanted_resends;
	bool used[RING_LINKS]; /* by knet */
	size_t n_used;
	struct pings pings[RING_LINKS];
};

/* ---- reading */

static int64_t number_or(const char *text, int64_t otherwise)
{
	int64_t n;

	return text && hv_parse_number(text, 0, UINT32_MAX, &n) ? n : otherwise;
}

static int64_t totem_number(const struct ring_conf *r, const char *key, int64_t otherwise)
{
	_cleanup_free_ char *text = ring_conf_value(r, "totem", key);

	return number_or(text, otherwise);
}

/* PING_KEYS: the line sets none of them. */
static enum ping_key ping_key_of(const struct cursor *c)
{
	for (enum ping_key k = 0; k < PING_KEYS; k++)
		if (c->kind == SETS && strcmp(c->key, ping_keys[k]) == 0)
			return k;
	return PING_KEYS;
}

struct interface {
	size_t link;   /* RING_LINKS: not a valid one */
	bool has_more; /* than its number and the pings */
};

static bool is_interface_line(const struct cursor *c, enum line_kind kind)
{
	return c->in_interface && c->depth == 2 && c->kind == kind;
}

/* The section that `text` begins with. Its number may stand behind its other keys. */
static struct interface read_interface(const char *text)
{
	struct cursor c = {.line = text};
	int64_t link = 0;
	bool has_more = false;

	cursor_advance(&c);
	while (cursor_advance(&c) && (c.kind != CLOSES || c.depth > 1)) {
		if (c.kind == SETS && c.depth == 1 &&
		    (strcmp(c.key, "linknumber") == 0 || strcmp(c.key, "ringnumber") == 0))
			link = number_or(c.value, RING_LINKS);
		else if (ping_key_of(&c) == PING_KEYS)
			has_more = true;
	}
	free(c.copy);
	return (struct interface){link < RING_LINKS ? (size_t)link : RING_LINKS, has_more};
}

static struct timers read_timers(const struct ring_conf *r)
{
	_cleanup_free_ char *transport = ring_conf_value(r, "totem", "transport");
	struct timers t = {.token_ms = totem_number(r, "token", DEFAULT_TOKEN_MS),
			   .resends = totem_number(r, RESENDS_KEY, DEFAULT_RESENDS)};
	size_t link = RING_LINKS;

	/* By the bare token, so that corosync still takes the value when hosts have left. */
	t.wanted_resends = t.token_ms / RESEND_LEAST_MS;
	if (t.wanted_resends > RESENDS)
		t.wanted_resends = RESENDS;
	if (r->n_nodes > 2)
		t.token_ms += (int64_t)(r->n_nodes - 2) *
			      totem_number(r, "token_coefficient", DEFAULT_COEFFICIENT_MS);
	for (size_t i = 0; i < RING_LINKS; i++) {
		t.used[i] =
		    r->nodes[0].address[i] && (!transport || strcmp(transport, "knet") == 0);
		t.n_used += t.used[i];
	}
	for (struct cursor c = {.line = r->base}; cursor_advance(&c);) {
		enum ping_key key = ping_key_of(&c);

		if (is_interface_line(&c, OPENS))
			link = read_interface(c.line).link;
		else if (is_interface_line(&c, SETS) && link < RING_LINKS && key < PING_KEYS)
			t.pings[link].value[key] = number_or(c.value, 0);
	}
	return t;
}

/* ---- judging */

/* The link's interval or timeout. corosync derives one that is not set from the token. */
static int64_t ping_ms(const struct timers *t, size_t link, enum ping_key key)
{
	const int64_t *value = t->pings[link].value;
	int64_t timeout_ms = t->token_ms / (value[PONGS] ? value[PONGS] : DEFAULT_PONGS);

	if (value[key])
		return value[key];
	return key == TIMEOUT ? timeout_ms : timeout_ms / 2;
}

static bool is_fragile(const struct timers *t, size_t link)
{
	int64_t timeout_ms = ping_ms(t, link, TIMEOUT);

	return t->used[link] && t->n_used == 1 &&
	       (timeout_ms < patient.value[TIMEOUT] ||
		timeout_ms < PINGS_LEAST * ping_ms(t, link, INTERVAL));
}

/* knet notices a tick late, and the token must then be sent again. */
static bool is_slow(const struct timers *t, size_t link)
{
	int64_t timeout_ms = ping_ms(t, link, TIMEOUT);

	return t->used[link] && t->n_used > 1 && timeout_ms > shortest.value[TIMEOUT] &&
	       timeout_ms + 2 * (int64_t)KNET_TICK_MS > t->token_ms;
}

char *ring_timers_fragile(const struct ring_conf *r)
{
	struct timers t = read_timers(r);

	for (size_t i = 0; i < RING_LINKS; i++)
		if (is_fragile(&t, i))
			return hv_xasprintf("corosync pings its only link every %" PRId64
					    " ms, and gives it up after %" PRId64 " ms",
					    ping_ms(&t, i, INTERVAL), ping_ms(&t, i, TIMEOUT));
	if (t.resends >= t.wanted_resends)
		return NULL;
	return hv_xasprintf("corosync sends a lost token again only %" PRId64 " times", t.resends);
}

char *ring_timers_slow(const struct ring_conf *r)
{
	struct timers t = read_timers(r);

	for (size_t i = 0; i < RING_LINKS; i++)
		if (is_slow(&t, i))
			return hv_xasprintf(
			    "corosync has %zu links, but link %zu has a ping timeout of %" PRId64
			    " ms, with a token of %" PRId64 " ms",
			    t.n_used, i, ping_ms(&t, i, TIMEOUT), t.token_ms);
	return NULL;
}

/* ---- writing */

/* corosync sends the token again every token / (resends + 0.2) ms. */
static bool has_too_many_resends(const struct timers *t)
{
	return t->resends * RESEND_LEGAL_MS + RESEND_LEGAL_MS / 5 > t->token_ms;
}

static bool same_pings(const struct pings *a, const struct pings *b)
{
	return memcmp(a, b, sizeof(*a)) == 0;
}

/* NULL: the link keeps those that it has. */
static const struct pings *wanted_pings(const struct timers *t, size_t link)
{
	const struct pings *has = &t->pings[link];

	if (!t->used[link] || t->n_used == 1)
		return is_fragile(t, link) ? &patient : NULL;
	if (!is_slow(t, link) && !same_pings(has, &patient) && !same_pings(has, &defaults))
		return NULL;
	return t->token_ms < SHORT_TOKEN_MS ? &shortest : &defaults;
}

/* Writes them once: further sections of the link get none. */
static void put_pings(struct writer *w, const struct pings **pings)
{
	for (enum ping_key k = 0; k < PING_KEYS; k++)
		if ((*pings)->value[k])
			writer_printf(w, "        %s: %" PRId64 "\n", ping_keys[k],
				      (*pings)->value[k]);
	*pings = &defaults;
}

static void put_missing_interfaces(struct writer *w, const struct pings *wanted[RING_LINKS])
{
	for (size_t i = 0; i < RING_LINKS; i++) {
		if (!wanted[i] || wanted[i] == &defaults)
			continue;
		writer_printf(w, "    interface {\n        linknumber: %zu\n", i);
		put_pings(w, &wanted[i]);
		writer_printf(w, "    }\n");
	}
}

char *ring_timers_fit(const struct ring_conf *r)
{
	const struct timers t = read_timers(r);
	const struct pings *wanted[RING_LINKS + 1] = {0};
	bool set_resends =
	    t.resends < t.wanted_resends || (t.wanted_resends && has_too_many_resends(&t));
	struct interface in = {0};
	struct writer w = {0};

	for (size_t i = 0; i < RING_LINKS; i++)
		wanted[i] = wanted_pings(&t, i);
	writer_put(&w, "", 0);
	for (struct cursor c = {.line = r->base}; cursor_advance(&c);) {
		bool of_totem = c.in_totem && c.depth == 1;

		if (is_interface_line(&c, OPENS))
			in = read_interface(c.line);
		if (c.in_interface && wanted[in.link] &&
		    (!in.has_more || ping_key_of(&c) < PING_KEYS))
			continue;
		if (of_totem && set_resends && c.kind == SETS && strcmp(c.key, RESENDS_KEY) == 0)
			continue;
		if (is_interface_line(&c, CLOSES) && wanted[in.link])
			put_pings(&w, &wanted[in.link]);
		if (of_totem && c.kind == CLOSES && set_resends)
			writer_printf(&w, "    " RESENDS_KEY ": %" PRId64 "\n", t.wanted_resends);
		if (of_totem && c.kind == CLOSES)
			put_missing_interfaces(&w, wanted);
		writer_put(&w, c.line, c.len);
	}
	return w.text;
}
