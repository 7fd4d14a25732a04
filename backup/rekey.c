/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/rekey.h"

#include "backup/name_hint.h"
#include "backup/repo/line.h"
#include "backup/safety.h"
#include "base/fail.h"
#include "proto/message.h"

#define WARNINGS_MAX 100

struct pass {
	struct store *store;
	struct names uuids;
	bool removes;
	struct key_count *counts; /* for each UUID */
};

static struct bytes rekey_one(void *user, size_t i)
{
	struct pass *p = user;

	p->counts[i] = repo_rekey(p->store, p->uuids.at[i], p->removes);
	if (p->removes)
		name_hint_rekey(p->store, p->uuids.at[i]);
	return (struct bytes){0};
}

static void add_count(Hv__BackupRekeyed *result, const char *uuid, struct key_count count)
{
	result->repositories += count.own > 0;
	if (count.damaged && !count.own && result->n_warnings < WARNINGS_MAX)
		MESSAGE_APPEND(
		    result, warnings,
		    hv_xasprintf("repository %s has key files that cannot be read, and stays "
				 "as it is: keep the former password for it",
				 uuid));
	else if (count.foreign && result->n_warnings < WARNINGS_MAX)
		MESSAGE_APPEND(
		    result, warnings,
		    hv_xasprintf("repository %s %s", uuid,
				 count.own ? "also has a key of another password, which stays: see "
					     "'restic key list'"
					   : "opens with neither password, and stays as it is"));
}

Hv__BackupRekeyed *rekey_target(struct store *s)
{
	struct pass p = {.store = s};
	struct line_job job = {.ask = rekey_one, .user = &p};
	Hv__BackupRekeyed *result;

	if (!s->config->password_change)
		fail(HV_NOT_FOUND, "no change of the password of target '%s' is open",
		     s->config->name);
	p.uuids = store_repositories(s);
	p.counts = hv_xcalloc(p.uuids.n_at + 1, sizeof(*p.counts));
	job.count = p.uuids.n_at;
	line_run(s, &job);
	store_write_marker(s);
	p.removes = true;
	line_run(s, &job);

	result = MESSAGE_NEW(backup_rekeyed);
	result->password_change = s->config->password_change;
	result->versioned = safety_may_have_versions(s);
	if (strcmp(s->config->password, s->config->former_password) == 0)
		MESSAGE_APPEND(
		    result, warnings,
		    hv_xstrdup("the new password is the former one, so nobody is locked out"));
	for (size_t i = 0; i < p.uuids.n_at; i++)
		add_count(result, p.uuids.at[i], p.counts[i]);
	names_done(&p.uuids);
	free(p.counts);
	return result;
}
