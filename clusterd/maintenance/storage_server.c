/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/maintenance/storage_server.h"

#include "base/base.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>

/* A server is at work if a file of the pattern begins with the text. */
static const struct {
	const char *pattern, *text, *server;
} signs[] = {
    {"/var/lib/nfs/etab", "/", "an NFS export"},
    {"/sys/kernel/config/target/*/*/tpgt_*/enable", "1", "a SCSI target"},
    {"/sys/kernel/config/nvmet/subsystems/*/namespaces/*/enable", "1", "an NVMe target"},
    {"/proc/[0-9]*/comm", "ganesha.nfsd\n", "nfs-ganesha"},
    {"/proc/[0-9]*/comm", "ceph-osd\n", "an OSD of Ceph"},
    {"/proc/[0-9]*/comm", "ceph-mon\n", "a monitor of Ceph"},
    {"/proc/[0-9]*/comm", "glusterfsd\n", "a brick of GlusterFS"},
    {"/proc/[0-9]*/comm", "tgtd\n", "an iSCSI target"},
    {"/proc/[0-9]*/comm", "smbd\n", "Samba"},
};

static const char *server_in(const char *path, const char *pattern)
{
	FILE *file = fopen(path, "re");
	char line[32];
	bool has_line = file && fgets(line, sizeof(line), file);

	if (file)
		fclose(file);
	for (size_t i = 0; has_line && i < ARRAY_SIZE(signs); i++)
		if (strcmp(signs[i].pattern, pattern) == 0 &&
		    strncmp(line, signs[i].text, strlen(signs[i].text)) == 0)
			return signs[i].server;
	return NULL;
}

const char *storage_server_find(void)
{
	const char *server = NULL;

	for (size_t i = 0; i < ARRAY_SIZE(signs) && !server; i++) {
		glob_t found = {0};

		if (i && strcmp(signs[i].pattern, signs[i - 1].pattern) == 0)
			continue;
		if (glob(signs[i].pattern, GLOB_NOSORT, NULL, &found) == 0)
			for (size_t k = 0; k < found.gl_pathc && !server; k++)
				server = server_in(found.gl_pathv[k], signs[i].pattern);
		globfree(&found);
	}
	return server;
}
