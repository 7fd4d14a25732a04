/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Findings about storage: present, the same on all hosts, writable, fast enough. */
#include "setup/check/judge_priv.h"

#include "proto/nfs_options.h"

#include <stdlib.h>
#include <string.h>

/* A host's view of a storage path. */
struct mount {
	const Hv__StorageFacts *facts;
	uint32_t marker; /* this host's bit, if it has written its marker */
	uint32_t markers_seen;
};

static const Hv__StorageFacts *storage_of(const Hv__HostFacts *f, size_t index)
{
	return f && index < f->n_storage ? f->storage[index] : NULL;
}

static const char *kind(const Hv__StorageFacts *f)
{
	return *f->device ? f->device : f->file_system;
}

/* False: the storage cannot be used, which is reported. */
static bool judge_usable(const char *name, const Hv__StorageFacts *f, Hv__CheckReport *r)
{
	if (f->hangs)
		finding_fix(report_add(r, CHECK_STORAGE_HANGS, name, "%s does not answer", f->path),
			    "check the storage server and the network to it; on %s: dmesg | tail",
			    name);
	else if (*f->error && strncmp(f->path, HV_POOL, strlen(HV_POOL)) == 0)
		finding_fix(report_add(r, CHECK_STORAGE_MISSING, name, "%s: %s", f->path, f->error),
			    "on %s: virsh pool-start %s", name, f->path + strlen(HV_POOL));
	else if (*f->error)
		finding_fix(
		    report_add(r, CHECK_STORAGE_MISSING, name, "%s: %s", f->path, f->error),
		    "on %s: attach the storage at that path, or add it to /etc/fstab; mount -a",
		    name);
	return !f->hangs && !*f->error;
}

static void report_differs(const char *name, const Hv__StorageFacts *f, const char *ref_name,
			   const Hv__StorageFacts *ref, Hv__CheckReport *r)
{
	Hv__CheckFinding *finding = report_add(r, CHECK_STORAGE_DIFFERS, name,
					       "%s (%s) is not the storage that %s has there (%s)",
					       f->path, kind(f), ref_name, kind(ref));

	if (*ref->device)
		finding_fix(finding, "map the same LUN to each host, and name it by its WWID: ls "
				     "-l /dev/disk/by-id");
	else
		finding_fix(finding,
			    "on %s: add to /etc/fstab what 'findmnt' shows for it on %s; mount -a",
			    name, ref_name);
}

static bool same_storage(const void *left, const void *right)
{
	const struct mount *a = left, *b = right;

	return strcmp(a->facts->device, b->facts->device) == 0 && !(a->marker & ~b->markers_seen) &&
	       !(b->marker & ~a->markers_seen);
}

/* Is it a local file system on every host, which no two hosts share? */
static bool is_local(const void *const all[HV_MAX_NODES])
{
	bool any = false;

	for (size_t i = 0; i < HV_MAX_NODES; i++) {
		const struct mount *m = all[i];

		if (m && (!m->facts->local || (m->markers_seen & ~m->marker)))
			return false;
		any = any || m;
	}
	return any;
}

/* A host with a network file system is the reference before one that has the bare mount point. */
static size_t reference(const void *const all[HV_MAX_NODES])
{
	const void *shared[HV_MAX_NODES] = {0};
	size_t ref;

	for (size_t i = 0; i < HV_MAX_NODES; i++)
		if (all[i] && !((const struct mount *)all[i])->facts->local)
			shared[i] = all[i];
	ref = judge_reference(shared, same_storage);
	return shared[ref] ? ref : judge_reference(all, same_storage);
}

static void compare(const struct survey *s, const void *const all[HV_MAX_NODES], bool writable,
		    Hv__CheckReport *r)
{
	size_t ref = reference(all);
	const struct mount *model = all[ref];

	for (size_t i = 0; model && i < s->plan->n_nodes; i++) {
		const struct mount *m = all[i];
		const char *name = node_name(s, i);

		if (!m)
			continue;
		if (i != ref && !same_storage(m, model))
			report_differs(name, m->facts, node_name(s, ref), model->facts, r);
		else if (writable && *m->facts->write_error)
			finding_fix(report_add(r, CHECK_STORAGE_READ_ONLY, name,
					       "%s cannot be written: %s", m->facts->path,
					       m->facts->write_error),
				    "allow %s to write in the server's export; on %s: mount -o "
				    "remount,rw MOUNTPOINT",
				    name, name);
		if (m->facts->latency_us > JUDGE_SLOW_US)
			finding_fix(
			    report_add(r, CHECK_STORAGE_SLOW, name,
				       "%s takes %llu ms for one block", m->facts->path,
				       (unsigned long long)m->facts->latency_us / HV_US_PER_MS),
			    "check the load of the storage server and of the network to it: iostat "
			    "-x 1, nfsiostat 1");
	}
}

/* ---- how it is mounted */

static void judge_nfs(const char *name, const Hv__StorageFacts *f, Hv__CheckReport *r)
{
	static const struct {
		enum nfs_fault fault;
		enum check_code code;
	} rows[] = {{NFS_LOCAL_LOCKS, CHECK_NFS_LOCAL_LOCKS},
		    {NFS_BELOW_4, CHECK_NFS_VERSION},
		    {NFS_SOFT, CHECK_NFS_SOFT},
		    {NFS_LOOKUP_CACHE, CHECK_NFS_LOOKUP_CACHE}};
	const unsigned faults = nfs_options_faults(f->mount_options);

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (faults & rows[i].fault)
			finding_fix(report_add(r, rows[i].code, name, "%s is mounted %s", f->path,
					       nfs_fault_words(rows[i].fault)),
				    "drain %s, and mount it there with the options "
				    "hard,vers=4,lookupcache=pos only",
				    name);
}

static void judge_mount(const char *name, const Hv__StorageFacts *f, Hv__CheckReport *r)
{
	judge_nfs(name, f, r);
	if (f->squashed)
		finding_fix(report_add(r, CHECK_ROOT_SQUASH, name, "%s treats root as another user",
				       f->path),
			    "on the file server: add no_root_squash to the export; exportfs -ra");
	if (f->ahead_ms > JUDGE_CLOCK_MS || f->ahead_ms < -JUDGE_CLOCK_MS)
		finding_fix(
		    report_add(r, CHECK_STORAGE_CLOCK, name,
			       "the clock of the server of %s is at least %lld s %s the host's",
			       f->path, llabs(f->ahead_ms / 1000),
			       f->ahead_ms > 0 ? "ahead of" : "behind"),
		    "on the file server and on each host: timedatectl set-ntp true");
}

/* Two kernels with one ext4 or XFS do not see each other's new files. */
static void judge_mounted_twice(const struct survey *s, const void *const all[HV_MAX_NODES],
				Hv__CheckReport *r)
{
	for (size_t i = 0; i < HV_MAX_NODES; i++)
		for (size_t k = 0; all[i] && k < i; k++) {
			const struct mount *a = all[i], *b = all[k];

			if (!b || !*a->facts->identity ||
			    strcmp(a->facts->identity, b->facts->identity) != 0 ||
			    same_storage(a, b))
				continue;
			finding_fix(
			    report_add(r, CHECK_MOUNTED_TWICE, node_name(s, i),
				       "%s is %s on a device that %s has mounted too, or on a "
				       "clone of it (%s)",
				       a->facts->path, kind(a->facts), node_name(s, k),
				       a->facts->identity),
			    "unmount a shared LUN on all hosts at once, check it with fsck, and "
			    "copy its files to shared storage; hvcluster help storage add");
			return;
		}
}

/* ---- all of it */

static void judge_one(const struct survey *s, size_t index, Hv__CheckReport *r)
{
	const Hv__CheckStorage *storage = s->plan->storage[index];
	struct mount mounts[HV_MAX_NODES];
	const void *all[HV_MAX_NODES] = {0};
	bool writable = false; /* a folder of ISO images may be read-only on all hosts */
	size_t answers = 0;

	for (size_t i = 0; i < s->plan->n_nodes; i++) {
		const Hv__StorageFacts *first = storage_of(s->own[i], index);
		const Hv__StorageFacts *second = storage_of(s->peers[i], index);

		if (storage->excluded & 1U << i)
			continue;
		answers += second != NULL;
		if (!first || !judge_usable(node_name(s, i), first, r) || !second ||
		    !judge_usable(node_name(s, i), second, r))
			continue;
		judge_mount(node_name(s, i), first, r);
		mounts[i] =
		    (struct mount){first, first->marked ? 1U << i : 0, second->markers_seen};
		all[i] = &mounts[i];
		writable = writable || first->marked;
	}
	judge_mounted_twice(s, all, r);
	if (answers > 1 && is_local(all))
		finding_fix(
		    report_add(r, CHECK_DISK_LOCAL, "", "%s is on a local disk%s%s", storage->path,
			       *storage->vm ? ", and is needed by VM " : "", storage->vm),
		    "move the disks to shared storage; 'hvcluster storage %s' lists the VMs",
		    storage->path);
	else
		compare(s, all, writable, r);
}

void judge_storage(const struct survey *s, Hv__CheckReport *r)
{
	for (size_t i = 0; i < s->plan->n_storage; i++)
		judge_one(s, i, r);
}

/* Nothing is written before a join, so a file that the member has serves as the marker. */
void judge_new_storage(const char *name, const Hv__StorageFacts *facts, const char *member_name,
		       const Hv__StorageFacts *member, Hv__CheckReport *r)
{
	if (member->hangs || *member->error || !judge_usable(name, facts, r))
		return;
	if (strcmp(facts->device, member->device) != 0 ||
	    (*member->sample ? !facts->sample_seen : facts->local && !member->local))
		report_differs(name, facts, member_name, member, r);
}
