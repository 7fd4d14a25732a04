/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/snapshot/merge_apparmor.h"

#include "base/file.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/xml/live_xml.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static char *rules_file(const char *root, const char *uuid)
{
	return hv_xasprintf("%s/etc/apparmor.d/libvirt/libvirt-%s.files", root, uuid);
}

/* As virt-aa-helper writes it: with links resolved. NULL: the storage hangs. */
static char *denial_of(const char *path)
{
	_cleanup_free_ char *opened = guest_path_of(path), *real = file_real_path(opened);

	return real ? hv_xasprintf("deny \"%s\" w,\n", real) : NULL;
}

static int copy_without(FILE *in, const char *to, const char *rule)
{
	_cleanup_free_ char *line = NULL;
	FILE *out = fopen(to, "we");
	size_t size = 0;
	bool failed;

	if (!out)
		return errno;
	while (getline(&line, &size, in) >= 0)
		if (strcmp(line + strspn(line, " \t"), rule) != 0)
			fputs(line, out);
	failed = ferror(in) || ferror(out);
	if (fclose(out) != 0)
		return errno;
	return failed ? EIO : 0;
}

static int remove_denial(const char *rules, const char *path)
{
	_cleanup_free_ char *work = hv_xasprintf("%s.new", rules), *denial = NULL;
	FILE *in = fopen(rules, "re");
	int err;

	if (!in)
		return errno == ENOENT ? 0 : errno;
	denial = denial_of(path);
	err = denial ? copy_without(in, work, denial) : ETIMEDOUT;
	fclose(in);
	if (!err && !file_rename(work, rules, FILE_VOLATILE))
		err = errno;
	if (err)
		unlink(work);
	return err;
}

int merge_apparmor_prepare(const char *root, const char *uuid, const char *xml, const char *overlay)
{
	_cleanup_free_ char *rules = rules_file(root, uuid);
	_cleanup_kept_ struct kept_list kept = {0};
	int err = 0;

	pool_disks_kept(xml, &kept);
	/* A chain is listed from the top down. The file above the overlay gets a new header. */
	for (size_t i = 0; i + 1 < kept.count && !err; i++) {
		if (kept.at[i + 1].kind != KEPT_BASE)
			continue;
		if (strcmp(kept.at[i].path, overlay) == 0)
			err = remove_denial(rules, kept.at[i + 1].path);
		else if (strcmp(kept.at[i + 1].path, overlay) == 0)
			err = remove_denial(rules, kept.at[i].path);
	}
	return err;
}

bool merge_apparmor_under_way(virDomainPtr d, const char *uuid)
{
	_cleanup_free_ char *rules = rules_file("", uuid), *xml = NULL;
	_cleanup_kept_ struct kept_list kept = {0};
	virDomainBlockJobInfo job;

	if (access(rules, F_OK) != 0)
		return false;
	xml = live_xml(d, 0);
	if (xml)
		pool_disks_kept(xml, &kept);
	for (size_t i = 0; i < kept.count; i++)
		if (kept.at[i].kind == KEPT_DISK &&
		    virDomainGetBlockJobInfo(d, kept.at[i].target, &job, 0) > 0)
			return true;
	return false;
}
