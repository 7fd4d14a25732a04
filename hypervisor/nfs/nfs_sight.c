/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/nfs/nfs_sight.h"

#include "base/clock.h"
#include "storage/nfs/mount.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define PART_MAX 64 /* of a host's name, and of an identifier with its zero */
#define AGE_SLACK_S 2

static FILE *open_below(const char *root, const char *path)
{
	_cleanup_free_ char *full = hv_xasprintf("%s%s", root, path);

	return fopen(full, "re");
}

static void read_line(const char *root, const char *path, char *line, int size)
{
	FILE *file = open_below(root, path);

	if (!file || !fgets(line, size, file))
		*line = '\0';
	line[strcspn(line, "\n")] = '\0';
	if (file)
		fclose(file);
}

/* As the kernel makes the name at a first mount. */
static void find_client(const char *root, struct nfs_sight *s)
{
	char host[PART_MAX + 1], identifier[PART_MAX];

	read_line(root, "/proc/sys/kernel/hostname", host, sizeof(host));
	read_line(root, "/sys/fs/nfs/net/nfs_client/identifier", identifier, sizeof(identifier));
	if (!*identifier || strcmp(identifier, "(null)") == 0)
		read_line(root, "/sys/module/nfs/parameters/nfs4_unique_id", identifier,
			  sizeof(identifier));
	snprintf(s->client, sizeof(s->client), "%s%s%s", identifier, *identifier ? "/" : "", host);
}

static unsigned long number_after(const char *line, const char *key)
{
	const char *at = strstr(line, key);

	return at ? strtoul(at + strlen(key), NULL, 10) : 0;
}

/* Finds the lease. Returns the age in seconds of the oldest NFS mount, whose name others may share. */
static time_t read_statistics(const char *root, const char *source, struct nfs_sight *s)
{
	_cleanup_free_ char *line = NULL, *heading = hv_xasprintf("device %s ", source);
	FILE *file = open_below(root, "/proc/self/mountstats");
	unsigned long oldest = 0;
	bool ours = false;

	if (!file)
		return 0;
	for (size_t size = 0; getline(&line, &size, file) > 0;) {
		unsigned long age = number_after(line, "\tage:");
		unsigned long lease = number_after(line, ",lease_time=");

		if (strncmp(line, "device ", strlen("device ")) == 0)
			ours = strncmp(line, heading, strlen(heading)) == 0;
		if (ours && lease && lease <= NFS_LONGEST_LEASE_S)
			s->lease_s = (uint32_t)lease;
		oldest = age > oldest ? age : oldest;
	}
	fclose(file);
	return (time_t)oldest;
}

/*
 * After a change of name the server's yes could be about another machine. A link in /run keeps a name
 * that was beyond doubt once, because tools write /etc/hostname again without changing it.
 */
static bool is_renamed(const char *root, const char *client, time_t mount_age_s)
{
	_cleanup_free_ char *file = hv_xasprintf("%s/etc/hostname", root);
	_cleanup_free_ char *note = hv_xasprintf("%s/run/hvcluster/nfs-client", root);
	char noted[NFS_WORD_MAX + 1] = "";
	struct stat st;

	if (readlink(note, noted, sizeof(noted) - 1) > 0)
		return strcmp(noted, client) != 0;
	if (stat(file, &st) == 0 &&
	    st.st_mtime > (time_t)(wall_ms() / 1000) - mount_age_s + AGE_SLACK_S)
		return true;
	if (symlink(client, note) != 0 && errno != EEXIST)
		perror(note);
	return false;
}

static enum nfs_state find_server(const struct nfs_mount *m, struct nfs_sight *s)
{
	_cleanup_free_ char *address = nfs_mount_option(m, "addr"),
			    *port = nfs_mount_option(m, "port"),
			    *version = nfs_mount_option(m, "vers"),
			    *security = nfs_mount_option(m, "sec"),
			    *transport = nfs_mount_option(m, "proto");
	bool has_port = port && strcmp(port, "0") != 0 && transport && strstr(transport, "tcp");

	if (!address || !version || *version < '4')
		return NFS_NONE;
	snprintf(s->server, sizeof(s->server), strchr(address, ':') ? "[%s]:%s/%s" : "%s:%s/%s",
		 address, has_port ? port : "2049", version);
	if (strcmp(version, "4.1") < 0)
		return NFS_OLD;
	return security && strcmp(security, "sys") != 0 ? NFS_REFUSES : NFS_READY;
}

struct nfs_sight nfs_sight_find(const char *root, const char *real)
{
	_cleanup_free_ char *list = hv_xasprintf("%s/proc/self/mounts", root);
	_cleanup_(nfs_mount_done) struct nfs_mount m = nfs_mount_find(list, real);
	struct nfs_sight s = {0};
	bool renamed;

	s.state = m.options ? find_server(&m, &s) : NFS_NONE;
	if (s.state == NFS_NONE)
		return s;
	find_client(root, &s);
	renamed = is_renamed(root, s.client, read_statistics(root, m.source, &s));
	if (s.state == NFS_READY && (renamed || !nfs_word_valid(s.client)))
		s.state = NFS_UNCERTAIN;
	if (!nfs_word_valid(s.client))
		snprintf(s.client, sizeof(s.client), "?");
	return s;
}
