/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/compat/accepted.h"

#include "base/file.h"
#include "base/text.h"

#include <fcntl.h>
#include <glob.h>
#include <nettle/sha2.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_NAME "accepted-definitions"
#define BUCKETS 16384 /* 2 MiB at most, in which 20,000 keys hardly meet */
#define WAYS 8
#define EMULATOR "<emulator>"

/* A folder's time changes when dpkg replaces one of its files. */
static const char *const software_files[] = {
    "/usr/sbin/{libvirtd,virtqemud}",
    "/run/{libvirtd,virtqemud}.pid", /* a changed file counts for libvirt from its next start */
    "/usr/lib/*/libvirt/connection-driver",
    "/usr/share/libvirt/cpu_map",
    "/etc/libvirt/qemu.conf",
    "/usr{,/local}/bin/{kvm,qemu-system-*,swtpm}",
    "/usr/lib{,/*}/qemu",
    "/{usr/share,etc}/qemu/{firmware,vhost-user}{,/*}",
};

static int file = -1;

void accepted_init(const char *run_dir)
{
	_cleanup_free_ char *path = path_join(run_dir, FILE_NAME);

	closep(&file);
	file = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
}

static void add_file(struct sha256_ctx *sha, const char *path)
{
	struct stat st = {0};
	const uint64_t exists = stat(path, &st) == 0;
	const uint64_t facts[] = {exists, st.st_ino, (uint64_t)st.st_size,
				  (uint64_t)st.st_ctim.tv_sec, (uint64_t)st.st_ctim.tv_nsec};

	sha256_update(sha, sizeof(facts), (const uint8_t *)facts);
}

uint64_t accepted_software(const char *root, unsigned long libvirt_version)
{
	struct sha256_ctx sha;
	uint64_t hash;

	sha256_init(&sha);
	for (size_t i = 0; i < ARRAY_SIZE(software_files); i++) {
		_cleanup_free_ char *pattern = hv_xasprintf("%s%s", root, software_files[i]);
		_cleanup_(globfree) glob_t found = {0};

		glob(pattern, GLOB_BRACE, NULL, &found);
		for (size_t k = 0; k < found.gl_pathc; k++)
			add_file(&sha, found.gl_pathv[k]);
	}
	add_file(&sha, "/proc/self/exe"); /* another release may ask libvirt in another way */
	sha256_digest(&sha, sizeof(hash), (uint8_t *)&hash);
	return hash + libvirt_version;
}

struct accepted_key accepted_key_of(uint64_t software, const char *xml)
{
	const char *tag = strstr(xml, EMULATOR), *path = tag ? tag + strlen(EMULATOR) : "";
	_cleanup_free_ char *emulator = hv_xstrndup(path, strcspn(path, "<"));
	struct accepted_key key;
	struct sha256_ctx sha;

	sha256_init(&sha);
	sha256_update(&sha, sizeof(software), (const uint8_t *)&software);
	add_file(&sha, emulator);
	sha256_update(&sha, strlen(xml), (const uint8_t *)xml);
	sha256_digest(&sha, sizeof(key.bytes), key.bytes);
	return key;
}

/* Returns the bucket's place in the file. What the file lacks is empty. */
static off_t read_bucket(struct accepted_key key, struct accepted_key ret[WAYS])
{
	const off_t at =
	    (off_t)((key.bytes[0] << 8 | key.bytes[1]) % BUCKETS * (WAYS * sizeof(key)));

	memset(ret, 0, WAYS * sizeof(key));
	return pread(file, ret, WAYS * sizeof(key), at) < 0 ? -1 : at;
}

bool accepted_has(struct accepted_key key)
{
	struct accepted_key bucket[WAYS];

	read_bucket(key, bucket);
	for (size_t i = 0; i < WAYS; i++)
		if (memcmp(&bucket[i], &key, sizeof(key)) == 0)
			return true;
	return false;
}

/* The oldest key of the bucket goes. A write that fails only costs another question. */
void accepted_add(struct accepted_key key)
{
	struct accepted_key bucket[WAYS + 1] = {key};
	const off_t at = read_bucket(key, bucket + 1);

	if (at >= 0 && pwrite(file, bucket, WAYS * sizeof(key), at) < 0)
		return;
}
