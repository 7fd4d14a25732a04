/* SPDX-License-Identifier: GPL-2.0-or-later */
/* corosync on this host: its file, its key, and the state of its links. */
#include "setup/check/probe.h"

#include "pki/files.h"
#include "setup/command.h"
#include "setup/corosync_conf.h"
#include "setup/corosync_links.h"
#include "setup/corosync_timers.h"

#include <ctype.h>
#include <endian.h>
#include <nettle/hmac.h>
#include <string.h>
#include <sys/stat.h>

#define AUTHKEY "/etc/corosync/authkey"

/* Keyed with the run's number, so that a digest of a secret is of no use outside of this check. */
static uint64_t digest(const Hv__CheckPlan *plan, const void *data, size_t len)
{
	uint64_t salt = htole64(plan->run), sum;
	struct hmac_sha256_ctx ctx;

	hmac_sha256_set_key(&ctx, sizeof(salt), (const uint8_t *)&salt);
	hmac_sha256_update(&ctx, len, data);
	hmac_sha256_digest(&ctx, sizeof(sum), (uint8_t *)&sum);
	return le64toh(sum) | 1;
}

static uint64_t conf_digest(const Hv__CheckPlan *plan, const struct ring_conf *conf)
{
	_cleanup_free_ char *text = ring_conf_write(conf);
	char *rest = text, *line;
	size_t len = 0;

	while ((line = strsep(&rest, "\n"))) {
		if (line[strspn(line, " \t")] == '#')
			continue;
		for (; *line; line++)
			if (!isspace((unsigned char)*line))
				text[len++] = *line;
	}
	return digest(plan, text, len);
}

static void read_key(Hv__CorosyncFacts *f, const Hv__CheckPlan *plan, const struct ring_conf *conf)
{
	_cleanup_free_ char *cipher = ring_conf_value(conf, "totem", "crypto_cipher");
	_cleanup_free_ char *secauth = ring_conf_value(conf, "totem", "secauth");
	_cleanup_free_ char *file = ring_conf_value(conf, "totem", "keyfile");
	_cleanup_free_ char *why = NULL;
	_cleanup_datum_ gnutls_datum_t key = {0};
	struct stat st;

	f->encrypted = cipher ? strcmp(cipher, "none") != 0 : secauth && strcmp(secauth, "on") == 0;
	f->key_file = hv_xasprintf("%.*s", HV_PATH_MAX, file ? file : AUTHKEY);
	if (pki_file_read(f->key_file, &key, &why) == HV_OK)
		f->key_digest = digest(plan, key.data, key.size);
	f->key_exposed = stat(f->key_file, &st) == 0 && (st.st_mode & (S_IROTH | S_IWOTH));
}

static void read_timers(Hv__CorosyncFacts *f, const struct ring_conf *conf)
{
	_cleanup_free_ char *fragile = ring_timers_fragile(conf), *slow = ring_timers_slow(conf);

	message_set(&f->timers_fragile, fragile ? fragile : "");
	message_set(&f->timers_slow, slow ? slow : "");
}

static bool link_is_down(uint32_t node, size_t link)
{
	_cleanup_free_ char *key = ring_link_key(node, link);
	char answer[128];

	return command_ask(ARGV(RING_LINK_COMMAND, key), answer, sizeof(answer)) &&
	       ring_link_state(answer, node, link) == RING_LINK_DOWN;
}

static void read_links(Hv__CorosyncFacts *f, const Hv__CheckNode *peer)
{
	for (size_t link = 0; link < peer->n_links; link++) {
		Hv__DownLink *down;

		if (!*peer->links[link] || !link_is_down(peer->id, link))
			continue;
		down = MESSAGE_NEW(down_link);
		down->peer = hv_xstrdup(peer->name);
		down->link = (uint32_t)link;
		MESSAGE_APPEND(f, down, down);
	}
}

void probe_corosync(void *corosync_facts, const void *plan)
{
	const Hv__CheckPlan *p = plan;
	Hv__CorosyncFacts *f = corosync_facts;
	_cleanup_datum_ gnutls_datum_t text = {0};
	_cleanup_free_ char *why = NULL;
	struct ring_conf conf = {0};

	message_set(&f->error, "");
	for (size_t i = 0; i < p->n_nodes; i++)
		if (i != p->self && p->nodes[i]->up)
			read_links(f, p->nodes[i]);
	if (pki_file_read(COROSYNC_CONF, &text, &why) != HV_OK ||
	    ring_conf_read((const char *)text.data, &conf, &why) != HV_OK) {
		message_set(&f->conf_error, why);
		return;
	}
	f->conf_digest = conf_digest(p, &conf);
	read_key(f, p, &conf);
	read_timers(f, &conf);
	ring_conf_done(&conf);
}
