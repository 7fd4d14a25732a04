/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/nfs/nfs_watch.h"

#include "base/base.h"

#include <stdio.h>

#define LASTS_US (60 * HV_US_PER_S)
#define DOUBT_US (10 * HV_US_PER_S)
#define DOUBTS 3

bool nfs_watch_asks(struct nfs_watch *w, uint64_t now_us)
{
	/* Off NFS the question costs nothing, and a new mount is told with its first sight. */
	w->asking = w->sight.state == NFS_NONE || now_us >= w->due_us;
	return w->asking;
}

static void take_word(char **text, char *word)
{
	size_t len;

	*text += strspn(*text, " ");
	len = strcspn(*text, " ");
	snprintf(word, NFS_WORD_MAX + 1, "%.*s", (int)len, *text);
	*text += len;
}

static struct nfs_sight parse(char **text)
{
	struct nfs_sight s = {0};

	if (strncmp(*text, NFS_SIGHT_WORD, strlen(NFS_SIGHT_WORD)) != 0)
		return s;
	s.state = (enum nfs_state)strtoul(*text + strlen(NFS_SIGHT_WORD), text, 10);
	s.lease_s = (uint32_t)strtoul(*text, text, 10);
	take_word(text, s.server);
	take_word(text, s.client);
	return s;
}

bool nfs_watch_take(struct nfs_watch *w, char **output, uint64_t now_us)
{
	const struct nfs_sight before = w->sight, seen = parse(output);
	bool same_names =
	    strcmp(before.server, seen.server) == 0 && strcmp(before.client, seen.client) == 0;
	bool doubted = same_names && before.state == NFS_READY && seen.state != NFS_READY;

	if (!w->asking)
		return false;
	w->due_us = now_us + (doubted || seen.state == NFS_SILENT ? DOUBT_US : LASTS_US);
	if (doubted && ++w->doubts < DOUBTS)
		return false;
	w->doubts = 0;
	w->sight = seen;
	return !same_names || before.state != seen.state || before.lease_s != seen.lease_s;
}
