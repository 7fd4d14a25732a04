/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/failure.h"

#include "proto/phrases.h"
#include "storage/lvm/call.h"
#include "storage/room.h"

#include <errno.h>
#include <string.h>

static const struct {
	int error;
	const char *cause, *advice, *verb;
} meanings[] = {
    {EUCLEAN, "has damaged metadata", "find what has written to its LUN, then run", "repair"},
    {ENOLCK, "cannot be changed without clusterd and a quorum", "see 'hvcluster status'", NULL},
    {ENOTCONN, "has lost its lun-server on this host", "try again: a new one starts by itself",
     NULL},
    {ECONNABORTED, "has lost its lun-server on this host", "try again: a new one starts by itself",
     NULL},
    {EDQUOT, "has reached its limit of volumes or files",
     "empty the trash, remove snapshots, or use another storage", NULL},
    {ENOSPC, "has too little room", PHRASE_NO_ROOM ", or enlarge its LUN and run", "grow"},
    {EBUSY, "has the file in use by a guest or another host",
     "stop that VM, or try again when the other work has ended", NULL},
};

/* The first path in the message, or else the last in the arguments, which is the one that is written. */
static const char *failed_path(char *const argv[], const char *said)
{
	const char *path = "";

	for (const char *at = said; (at = strchr(at, '/')); at++)
		if (at == said || strchr(" '\"", at[-1]))
			return at;
	if (strstr(said, "while reading"))
		return "";
	while (*++argv)
		if (strchr(*argv, '/'))
			path = *argv;
	return path;
}

char *lun_failure_text(char *const argv[], const char *said)
{
	_cleanup_free_ char *storage = lun_storage_of(failed_path(argv, said));

	/* An I/O error is worse than any of these, and must stay in sight. */
	if (!storage || strstr(said, strerror(EIO)))
		return NULL;
	for (size_t i = 0; i < ARRAY_SIZE(meanings); i++) {
		const char *error = strerror(meanings[i].error), *verb = meanings[i].verb;
		_cleanup_free_ char *command = NULL;

		if (!strstr(said, error))
			continue;
		if (verb)
			command = hv_xasprintf(" 'hvcluster storage %s %s'", verb, storage);
		return hv_xasprintf("storage %s %s (%s): %s%s", storage, meanings[i].cause, error,
				    meanings[i].advice, command ? command : "");
	}
	return NULL;
}
