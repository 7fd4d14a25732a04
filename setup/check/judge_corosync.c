/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Findings about corosync: its file, its key and its links. */
#include "setup/check/judge_priv.h"

#include "setup/corosync_conf.h"

#define KNET_PORT 5405 /* of link 0, by default */

static bool same_conf(const void *left, const void *right)
{
	const Hv__CorosyncFacts *a = left, *b = right;

	return a->conf_digest == b->conf_digest;
}

static bool same_key(const void *left, const void *right)
{
	const Hv__CorosyncFacts *a = left, *b = right;

	return a->key_digest == b->key_digest;
}

void judge_invalid_conf(const char *name, const char *why, Hv__CheckReport *r)
{
	finding_fix(report_add(r, CHECK_CONF_INVALID, name, "%s", why),
		    "on %s: correct " COROSYNC_CONF ", or copy another host's; corosync -t", name);
}

static void judge_host(const char *name, const Hv__CorosyncFacts *f, Hv__CheckReport *r)
{
	if (*f->conf_error)
		judge_invalid_conf(name, f->conf_error, r);
	else if (!f->encrypted)
		finding_fix(
		    report_add(r, CHECK_UNENCRYPTED, name, "corosync.conf sets no cipher"),
		    "on each host: the same key (corosync-keygen), and 'crypto_cipher: aes256' and "
		    "'crypto_hash: sha256' in totem {}; then corosync-cfgtool -R");
	if (f->key_exposed)
		finding_fix(report_add(r, CHECK_KEY_EXPOSED, name,
				       "every user can read or write %s", f->key_file),
			    "on %s: chmod 400 %s", name, f->key_file);
	for (size_t i = 0; i < f->n_down; i++) {
		const Hv__DownLink *down = f->down[i];
		Hv__CheckFinding *finding = report_add(r, CHECK_LINK_DOWN, down->peer,
						       "corosync's link %u is down", down->link);

		finding_seen_from(finding, name);
		finding_fix(finding,
			    "check the cable, and allow the link's UDP port (by default %u) in the "
			    "firewalls; corosync-cfgtool -s",
			    KNET_PORT + down->link);
	}
}

/* Once for the cluster: a host with another file has a finding of its own. */
static void judge_timers(const Hv__CorosyncFacts *f, Hv__CheckReport *r)
{
	if (*f->timers_slow)
		finding_fix(report_add(r, CHECK_PING_TIMEOUT, "", "%s", f->timers_slow),
			    "hvcluster quorum tune");
	if (*f->timers_fragile)
		finding_fix(report_add(r, CHECK_TIMERS, "", "%s", f->timers_fragile),
			    "hvcluster quorum tune");
}

void judge_corosync(const struct survey *s, Hv__CheckReport *r)
{
	const void *confs[HV_MAX_NODES] = {0}, *keys[HV_MAX_NODES] = {0};
	size_t conf, key;

	for (size_t i = 0; i < s->plan->n_nodes; i++) {
		const Hv__CorosyncFacts *f = s->own[i] ? s->own[i]->corosync : NULL;

		if (!f || *f->error)
			continue;
		judge_host(node_name(s, i), f, r);
		confs[i] = *f->conf_error ? NULL : f;
		keys[i] = f->key_digest ? f : NULL;
	}
	conf = judge_reference(confs, same_conf);
	key = judge_reference(keys, same_key);
	if (confs[conf])
		judge_timers(confs[conf], r);
	for (size_t i = 0; confs[conf] && i < s->plan->n_nodes; i++) {
		const Hv__CorosyncFacts *f = confs[i];
		const char *name = node_name(s, i);

		if (!f)
			continue;
		if (!same_conf(f, confs[conf]))
			finding_fix(
			    report_add(r, CHECK_CONF_DIFFERS, name,
				       "corosync.conf differs from that of %s", node_name(s, conf)),
			    "compare the two; if that of %s is right, on %s: scp %s:" COROSYNC_CONF
			    " /etc/corosync/",
			    node_name(s, conf), name, node_name(s, conf));
		if (f->encrypted && keys[key] && !same_key(f, keys[key]))
			finding_fix(
			    report_add(r, CHECK_KEY_DIFFERS, name, "%s %s that of %s", f->key_file,
				       f->key_digest ? "differs from" : "is missing, unlike",
				       node_name(s, key)),
			    "on %s: scp -p %s:%s %s", name, node_name(s, key), f->key_file,
			    f->key_file);
	}
}
