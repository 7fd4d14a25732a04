/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/programs/file_rights.h"

#include "pki/conf.h"
#include "storage/room.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

/* ---- the user */

/* As libvirt reads it: "+N" is a number, and "N" is one unless somebody has that name. */
static bool is_number(const char *name, unsigned *ret)
{
	char *end;

	*ret = (unsigned)strtoul(name, &end, 10);
	return end != name && !*end;
}

static void find_ids(const char *group, struct qemu_user *user)
{
	const struct passwd *pw = *user->name == '+' ? NULL : getpwnam(user->name);
	const struct group *gr = *group == '+' ? NULL : getgrnam(group);
	int count = ARRAY_SIZE(user->groups) - 1;
	unsigned uid = 0, gid = 0;

	if (!pw && !is_number(user->name, &uid))
		return;
	user->uid = pw ? pw->pw_uid : uid;
	pw = getpwuid(user->uid);
	if (gr)
		gid = gr->gr_gid;
	else if (!is_number(group, &gid))
		gid = pw ? pw->pw_gid : user->uid;
	user->groups[0] = gid;
	if (pw && getgrouplist(pw->pw_name, pw->pw_gid, user->groups + 1, &count) < 0)
		user->uid = 0; /* with a part of its groups, it would lack rights that it has */
	user->n_groups = pw && user->uid ? 1 + count : 1;
}

void qemu_user_read(const char *root, const char *label, struct qemu_user *ret)
{
	char group[64], dynamic[8] = "1";

	/* The defaults are built into libvirt: Debian's, else Fedora's. */
	snprintf(group, sizeof(group), "%s", getpwnam("libvirt-qemu") ? "libvirt-qemu" : "qemu");
	*ret = (struct qemu_user){0};
	memcpy(ret->name, group, sizeof(group));
	conf_word(root, CONF_QEMU, "user", ret->name, sizeof(ret->name));
	conf_word(root, CONF_QEMU, "group", group, sizeof(group));
	conf_word(root, CONF_QEMU, "dynamic_ownership", dynamic, sizeof(dynamic));
	if (label && strchr(label, ':')) {
		snprintf(ret->name, sizeof(ret->name), "%.*s", (int)strcspn(label, ":"), label);
		snprintf(group, sizeof(group), "%s", strchr(label, ':') + 1);
	}
	ret->gets_files = strcmp(dynamic, "0") != 0;
	find_ids(group, ret);
}

bool qemu_user_become(const struct qemu_user *user)
{
	if (!user || !user->uid || geteuid() != 0 ||
	    setgroups((size_t)user->n_groups, user->groups) != 0)
		return false;
	if (setegid(user->groups[0]) == 0 && seteuid(user->uid) == 0)
		return true;
	qemu_user_leave();
	return false;
}

void qemu_user_leave(void)
{
	if (seteuid(0) != 0 || setegid(getgid()) != 0 || setgroups(0, NULL) != 0)
		abort(); /* the rest would run as another user */
}

/* ---- paths */

int path_access_error(const char *path, int mode)
{
	return faccessat(AT_FDCWD, path, mode, AT_EACCESS) == 0 ? 0 : errno;
}

static bool is_denied(const char *path, int mode)
{
	return path_access_error(path, mode) == EACCES;
}

static bool is_read_only(const char *path, const struct stat *st)
{
	_cleanup_free_ char *flag = NULL;
	bool read_only;
	FILE *f;

	if (S_ISREG(st->st_mode) || S_ISDIR(st->st_mode))
		return path_is_read_only(path);
	flag = hv_xasprintf("/sys/dev/block/%u:%u/ro", major(st->st_rdev), minor(st->st_rdev));
	f = S_ISBLK(st->st_mode) ? fopen(flag, "re") : NULL;
	read_only = f && fgetc(f) == '1';
	if (f)
		fclose(f);
	return read_only;
}

/* Names the first folder that is closed. One behind a link at the path's end stays unnamed. */
static char *lack_way(const struct qemu_user *user, const char *path)
{
	for (const char *end = path; *end;) {
		_cleanup_free_ char *folder = NULL;
		struct stat st;

		end += 1 + strcspn(end + 1, "/");
		folder = hv_xstrndup(path, (size_t)(end - path));
		if (stat(folder, &st) == 0 && S_ISDIR(st.st_mode) && is_denied(folder, X_OK))
			return hv_xasprintf("is out of QEMU's reach: user %s may not enter %s",
					    user->name, folder);
	}
	return hv_xasprintf("is out of QEMU's reach: user %s may not follow its link", user->name);
}

/* Why libvirt will not open the file up; NULL: it will. Root lacks rights only where it is squashed. */
static const char *stays_closed(const struct qemu_user *user, const char *path,
				const struct stat *st, bool writes, bool root_denied)
{
	mode_t wanted = writes ? S_IRUSR | S_IWUSR : S_IRUSR;

	if ((st->st_mode & wanted) != wanted)
		return "its mode forbids that even to its owner";
	if (!user->gets_files)
		return "libvirt is told not to change its owner";
	if (root_denied)
		return "root may not change its owner (root_squash)";
	if (!writes && S_ISREG(st->st_mode) && is_read_only(path, st))
		return "its owner cannot be changed on a read-only mount";
	return NULL;
}

/* `user` NULL: as root. */
static char *lack(const struct qemu_user *user, const char *path, int mode, int root_error)
{
	const bool writes = mode & W_OK;
	const int error = user ? path_access_error(path, mode) : root_error;
	const char *why;
	struct stat st;

	/* QEMU gets a /dev of its own, with folders that libvirt makes. */
	if (stat(path, &st) != 0)
		return user && errno == EACCES && strncmp(path, "/dev/", 5) != 0
			   ? lack_way(user, path)
			   : NULL;
	/* Asking the mount is a request to an NFS server. One that lets anybody write need not be asked. */
	if (writes && (S_ISBLK(st.st_mode) || (error && root_error)) && is_read_only(path, &st))
		return hv_xstrdup(S_ISBLK(st.st_mode) ? "is a read-only device"
						      : "is on a read-only mount");
	if (!user)
		return NULL;
	if (S_ISDIR(st.st_mode))
		return is_denied(path, X_OK) ? lack_way(user, path) : NULL;
	why = error == EACCES ? stays_closed(user, path, &st, writes, root_error == EACCES) : NULL;
	return why ? hv_xasprintf("cannot be %s by QEMU's user %s, and %s",
				  writes ? "written" : "read", user->name, why)
		   : NULL;
}

char *file_rights_lack(const struct qemu_user *user, const char *path, bool writes)
{
	const int mode = writes ? R_OK | W_OK : R_OK, root_error = path_access_error(path, mode);
	bool as_user = qemu_user_become(user);
	char *obstacle = lack(as_user ? user : NULL, path, mode, root_error);

	if (as_user)
		qemu_user_leave();
	return obstacle;
}
