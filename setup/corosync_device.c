/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The quorum device's section of corosync.conf (corosync_conf.h). */
#include "setup/corosync_conf.h"
#include "setup/corosync_text.h"

#include <inttypes.h>
#include <string.h>

static bool sets_device_key(const struct cursor *c, const char *key)
{
	return c->kind == SETS && c->in_device && (c->depth == 2 || c->in_net) &&
	       strcmp(c->key, key) == 0;
}

char *ring_device_value(const char *base, const char *key)
{
	char *found = NULL;

	for (struct cursor c = {.line = base}; cursor_advance(&c);) {
		if (!sets_device_key(&c, key))
			continue;
		free(found);
		found = hv_xstrdup(c.value);
	}
	return found;
}

bool ring_has_device(const char *base)
{
	_cleanup_free_ char *model = ring_device_value(base, "model");

	return model != NULL;
}

static bool is_known_as(const char *host, const char *name, const char *const *addresses,
			size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (addresses[i] && strcmp(addresses[i], host) == 0)
			return true;
	return name && strcmp(name, host) == 0;
}

bool ring_witness_is(const char *base, const char *name, char *const *addresses, size_t count)
{
	_cleanup_free_ char *witness = ring_device_value(base, "host");

	return witness && is_known_as(witness, name, (const char *const *)addresses, count);
}

char *ring_device_refusal(const struct ring_conf *r, const char *witness)
{
	/* With one of these and a device, corosync would not start again. */
	static const char *const excluded[] = {"last_man_standing", "auto_tie_breaker",
					       "allow_downscale"};

	for (size_t i = 0; i < ARRAY_SIZE(excluded); i++) {
		_cleanup_free_ char *value = ring_conf_value(r, "quorum", excluded[i]);

		if (value && strcmp(value, "0") != 0)
			return hv_xasprintf("corosync.conf has %s, which excludes a quorum device",
					    excluded[i]);
	}
	for (size_t i = 0; i < r->n_nodes; i++)
		if (is_known_as(witness, r->nodes[i].name, r->nodes[i].address, RING_LINKS))
			return hv_xasprintf(
			    "%s is a host of the cluster: the witness must be another machine",
			    witness);
	return NULL;
}

static void put_device(struct writer *w, const char *witness)
{
	writer_printf(w,
		      "    device {\n"
		      "        votes: 1\n"
		      "        model: net\n"
		      "        timeout: %d\n"
		      "        sync_timeout: %d\n"
		      "        net {\n"
		      "            host: %s\n"
		      "            tls: required\n"
		      "            algorithm: ffsplit\n"
		      "            tie_breaker: lowest\n"
		      "        }\n"
		      "    }\n",
		      DEVICE_TIMEOUT_MS, DEVICE_SYNC_TIMEOUT_MS, witness);
}

char *ring_device_set(const char *base, const char *witness)
{
	struct writer w = {0};
	bool missing = *witness;

	writer_put(&w, "", 0);
	for (struct cursor c = {.line = base}; cursor_advance(&c);) {
		if (missing && c.kind == CLOSES && c.in_quorum && c.depth == 1) {
			put_device(&w, witness);
			missing = false;
		}
		if (!c.in_device)
			writer_put(&w, c.line, c.len);
	}
	return w.text;
}

char *ring_device_fit_votes(const struct ring_conf *r)
{
	_cleanup_free_ char *algorithm = ring_device_value(r->base, "algorithm");
	bool lms = algorithm && strcmp(algorithm, "lms") == 0;
	struct writer w = {0};
	uint32_t votes = 0;

	for (size_t i = 0; i < r->n_nodes; i++)
		votes += r->nodes[i].votes;
	writer_put(&w, "", 0);
	for (struct cursor c = {.line = r->base}; cursor_advance(&c);) {
		if (!sets_device_key(&c, "votes"))
			writer_put(&w, c.line, c.len);
		if (c.kind == OPENS && c.in_device && c.depth == 2)
			writer_printf(&w, "        votes: %" PRIu32 "\n",
				      lms && votes ? votes - 1 : 1 - votes % 2);
	}
	return w.text;
}
