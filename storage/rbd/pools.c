/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/rbd/pools.h"

#include "base/child.h"
#include "base/file.h"
#include "proto/message.h"
#include "proto/rbd_source.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_NAME "/ceph-pools"
#define USUAL_CONFIG "/etc/ceph/ceph.conf"
#define CONFIG_MAX (1 << 20)
#define VARIABLE "HVCLUSTER_POOLS"

void rbd_pools_init(const char *run_dir)
{
	_cleanup_free_ char *path = hv_xasprintf("%s" FILE_NAME, run_dir);

	setenv(VARIABLE, path, 1);
}

static bool link_program(const char *path)
{
	_cleanup_free_ char *program = child_program("rbd-volume");
	_cleanup_free_ char *name = hv_xasprintf("%s.program", path);
	_cleanup_free_ char *partial = hv_xasprintf("%s.partial", path);

	unlink(partial);
	return symlink(program, partial) == 0 && file_rename(partial, name, FILE_VOLATILE);
}

bool rbd_pools_write(const Hv__RbdPools *pools)
{
	ProtobufCBinaryData packed = message_pack(&pools->base);
	_cleanup_free_ uint8_t *data = packed.data;
	const char *path = getenv(VARIABLE);
	const struct file_options options = {.flags = FILE_VOLATILE};

	return !path || (file_replace(path, data, packed.len, &options) && link_program(path));
}

Hv__RbdPools *rbd_pools_read(void)
{
	const char *path = getenv(VARIABLE);
	int fd = open(path ? path : HV_RUN_DIR FILE_NAME, O_RDONLY | O_CLOEXEC);
	_cleanup_free_ uint8_t *data = NULL;
	ssize_t len = -1;
	struct stat st;

	if (fd < 0)
		return NULL;
	if (fstat(fd, &st) == 0) {
		data = hv_xcalloc((size_t)st.st_size + 1, 1);
		len = read(fd, data, (size_t)st.st_size);
	}
	close(fd);
	return len < 0 ? NULL : hv__rbd_pools__unpack(NULL, (size_t)len, data);
}

Hv__RbdImage *rbd_pool_new(const char *place, const char *source, const char *key)
{
	Hv__RbdImage *pool = MESSAGE_NEW(rbd_image);

	pool->pool = hv_xstrdup(place + strlen(HV_RBD));
	pool->monitors = hv_xstrdup(rbd_source_monitors(source));
	pool->user = rbd_source_user(source);
	pool->key = hv_xstrndup(key, RBD_KEY_MAX);
	return pool;
}

static Hv__RbdPools lent = HV__RBD_POOLS__INIT;

void rbd_pools_lend(Hv__RbdImage *pool)
{
	MESSAGE_APPEND(&lent, pools, pool);
}

static Hv__RbdPools *known_pools(void)
{
	Hv__RbdPools *all = rbd_pools_read();

	if (!lent.n_pools)
		return all;
	all = all ? all : MESSAGE_NEW(rbd_pools);
	all->keep_files = true;
	for (size_t i = 0; i < lent.n_pools; i++)
		MESSAGE_APPEND(all, pools, message_copy(&lent.pools[i]->base));
	return all;
}

Hv__RbdImage *rbd_pools_find(const char *name)
{
	_cleanup_message_ Hv__RbdPools *all = known_pools();

	if (storage_kind_at(name) == STORAGE_KIND_RBD)
		name += strlen(HV_RBD);
	for (size_t i = 0; all && i < all->n_pools; i++) {
		Hv__RbdImage *pool = all->pools[i];

		if (!storage_lies_in(name, pool->pool))
			continue;
		name += strlen(pool->pool);
		message_set(&pool->name, *name ? name + 1 : "");
		all->pools[i] = all->pools[--all->n_pools];
		return pool;
	}
	return NULL;
}

bool rbd_pools_keep_files(const char *name)
{
	_cleanup_message_ Hv__RbdPools *all = known_pools();
	_cleanup_message_ Hv__RbdImage *pool = rbd_pools_find(name);

	return all && all->keep_files && pool;
}

/* ---- files in memory */

static int keep_if(bool ok, int fd)
{
	if (!ok && fd >= 0)
		close(fd);
	return ok ? fd : -1;
}

int rbd_request_file(const Hv__RbdImage *request)
{
	ProtobufCBinaryData packed = message_pack(&request->base);
	_cleanup_free_ uint8_t *data = packed.data;
	int fd = memfd_create("input", MFD_CLOEXEC);

	return keep_if(fd >= 0 && pwrite(fd, data, packed.len, 0) == (ssize_t)packed.len, fd);
}

/* A disk's definition may leave the monitors or the key to a ceph.conf. */
static bool copy_config(const Hv__RbdImage *r, int to)
{
	int fd = open(*r->config ? r->config : USUAL_CONFIG, O_RDONLY | O_CLOEXEC);
	bool ok;

	if (fd < 0)
		return true;
	ok = sendfile(to, fd, NULL, CONFIG_MAX) >= 0;
	close(fd);
	return ok;
}

int rbd_config_file(const Hv__RbdImage *r, uint32_t timeout_s)
{
	int fd = memfd_create("ceph.conf", MFD_CLOEXEC);
	bool ok =
	    fd >= 0 && copy_config(r, fd) &&
	    dprintf(fd, "\n[client.%s]\nclient_mount_timeout = %u\nrados_osd_op_timeout = %u\n",
		    *r->user ? r->user : "admin", timeout_s, timeout_s) > 0 &&
	    (!*r->monitors || dprintf(fd, "mon_host = \"%s\"\n", r->monitors) > 0) &&
	    (!*r->key || dprintf(fd, "key = \"%s\"\nkeyring =\n", r->key) > 0);

	return keep_if(ok, fd);
}
