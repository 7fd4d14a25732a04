/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes an empty qcow2 image (QEMU, docs/interop/qcow2.txt) as the scratch file of a pull job.
 *
 * libvirt would have the VM's QEMU format it. QEMU 7.2 aborts if anybody asks for its block nodes
 * meanwhile, as each reader of block statistics does (an assertion in qcow2_get_specific_info()).
 * qemu-img would cost a process for each disk and job.
 */
#include "hypervisor/backup/pull.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define CLUSTER_BITS 16
#define CLUSTER (1ULL << CLUSTER_BITS)
#define ENTRY 8				      /* bytes, in each table */
#define L2_COVERS (CLUSTER / ENTRY * CLUSTER) /* bytes of the disk */
#define HEADER_LEN 104
#define CLUSTERS_MAX 512
enum { HEADER, REFCOUNT_TABLE, REFCOUNT_BLOCK, L1_TABLE }; /* the file's clusters */

static void put(uint8_t *at, size_t len, uint64_t value)
{
	for (; len > 0; value >>= 8)
		at[--len] = (uint8_t)value;
}

static bool write_cluster(int fd, off_t cluster, const uint8_t *data, size_t len)
{
	errno = ENOSPC;
	return pwrite(fd, data, len, cluster * (off_t)CLUSTER) == (ssize_t)len;
}

static bool format(int fd, uint64_t bytes)
{
	uint64_t l1_entries = (bytes + L2_COVERS - 1) / L2_COVERS;
	uint64_t clusters = L1_TABLE + (l1_entries * ENTRY + CLUSTER - 1) / CLUSTER;
	uint8_t header[HEADER_LEN] = "QFI\xfb", table[ENTRY], refcounts[2 * CLUSTERS_MAX];

	errno = EFBIG;
	if (clusters > CLUSTERS_MAX)
		return false;
	put(header + 4, 4, 3); /* the version */
	put(header + 20, 4, CLUSTER_BITS);
	put(header + 24, 8, bytes);
	put(header + 36, 4, l1_entries);
	put(header + 40, 8, L1_TABLE * CLUSTER);
	put(header + 48, 8, REFCOUNT_TABLE * CLUSTER);
	put(header + 56, 4, 1); /* clusters of that table */
	put(header + 96, 4, 4); /* a refcount has 2^4 bits */
	put(header + 100, 4, HEADER_LEN);
	put(table, ENTRY, REFCOUNT_BLOCK * CLUSTER);
	for (size_t i = 0; i < clusters; i++)
		put(refcounts + 2 * i, 2, 1);
	return write_cluster(fd, HEADER, header, sizeof(header)) &&
	       write_cluster(fd, REFCOUNT_TABLE, table, sizeof(table)) &&
	       write_cluster(fd, REFCOUNT_BLOCK, refcounts, 2 * clusters) &&
	       ftruncate(fd, (off_t)(clusters * CLUSTER)) == 0;
}

bool pull_make_scratch(virDomainPtr d, const char *disk, uint64_t bytes)
{
	_cleanup_free_ char *folder = pull_folder(d), *path = pull_path(d, disk);
	struct stat owner;
	int fd, err;
	bool made;

	unlink(path);
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return false;
	made = stat(folder, &owner) == 0 && fchown(fd, owner.st_uid, owner.st_gid) == 0 &&
	       format(fd, bytes);
	err = errno;
	close(fd);
	errno = err;
	return made;
}
