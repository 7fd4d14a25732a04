/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/keeper/board.h"

#include "base/file.h"
#include "proto/ipc.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/un.h>

#define LAYOUT 3 /* to be raised when the meaning of any byte changes */

/* A writer fills the slot that is not in use, and then counts up: a crash leaves the former one. */
struct shared {
	uint64_t layout;
	_Atomic uint64_t ordered, told;
	struct keeper_orders orders[2];
	struct keeper_report reports[2];
};

struct board {
	char *folder;
	int fd, socket;
	struct sockaddr_un other;
	struct shared *shared;
};

static bool map(struct board *b, const char *path)
{
	_cleanup_close_ int fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
	uint64_t layout = 0;
	struct stat st;
	void *shared;

	if (fd < 0 || fstat(fd, &st) < 0 || read(fd, &layout, sizeof(layout)) < 0)
		return false;
	if (st.st_size != sizeof(struct shared) || layout != LAYOUT) {
		errno = EPROTO;
		return false;
	}
	shared = mmap(NULL, sizeof(struct shared), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (shared == MAP_FAILED)
		return false;
	b->shared = shared;
	b->fd = fd;
	fd = -1;
	return true;
}

/* Every page is written now, so that a full /run cannot fail a later store. */
static bool make(const char *path)
{
	_cleanup_free_ struct shared *empty = hv_xcalloc(1, sizeof(*empty));

	empty->layout = LAYOUT;
	return file_replace(path, empty, sizeof(*empty),
			    &(struct file_options){.flags = FILE_VOLATILE});
}

static struct sockaddr_un address_of(const char *folder, bool keeper)
{
	struct sockaddr_un a = {.sun_family = AF_UNIX};

	snprintf(a.sun_path, sizeof(a.sun_path), "%s/%s.socket", folder,
		 keeper ? "keeper" : "clusterd");
	return a;
}

static bool listen_in(struct board *b, const char *folder, bool keeper)
{
	struct sockaddr_un own = address_of(folder, keeper);

	b->other = address_of(folder, !keeper);
	b->socket = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	unlink(own.sun_path);
	return b->socket >= 0 && bind(b->socket, (struct sockaddr *)&own, sizeof(own)) == 0;
}

struct board *board_open(const char *folder, enum board_side side)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/board", folder);
	struct board *b = hv_xcalloc(1, sizeof(*b));
	bool mapped;
	int error;

	b->folder = hv_xstrdup(folder);
	b->fd = b->socket = -1;
	mkdir(folder, 0700);
	if (side == BOARD_KEEPER)
		mapped = map(b, path) && board_try_lock(b, BOARD_RUNNING);
	else
		mapped = map(b, path) || (make(path) && map(b, path));
	if (mapped && listen_in(b, folder, side == BOARD_KEEPER))
		return b;
	error = errno;
	if (side == BOARD_CLUSTERD)
		unlink(path);
	board_close(b);
	errno = error;
	return NULL;
}

void board_close(struct board *b)
{
	if (!b)
		return;
	if (b->shared)
		munmap(b->shared, sizeof(*b->shared));
	closep(&b->socket);
	closep(&b->fd);
	free(b->folder);
	free(b);
}

bool board_is_deleted(const struct board *b)
{
	struct stat st;

	return fstat(b->fd, &st) < 0 || !st.st_nlink;
}

/* ---- orders and report */

static void put(_Atomic uint64_t *count, void *slots, const void *item, size_t size)
{
	uint64_t next = atomic_load(count) + 1;

	memcpy((char *)slots + next % 2 * size, item, size);
	atomic_store(count, next);
	atomic_thread_fence(memory_order_seq_cst);
}

static void get(_Atomic uint64_t *count, const void *slots, void *ret, size_t size)
{
	uint64_t seen;

	do {
		seen = atomic_load(count);
		memcpy(ret, (const char *)slots + seen % 2 * size, size);
		atomic_thread_fence(memory_order_seq_cst);
	} while (atomic_load(count) != seen);
}

void board_order(struct board *b, const struct keeper_orders *o)
{
	put(&b->shared->ordered, b->shared->orders, o, sizeof(*o));
}

void board_orders(const struct board *b, struct keeper_orders *ret)
{
	get(&b->shared->ordered, b->shared->orders, ret, sizeof(*ret));
}

void board_tell(struct board *b, const struct keeper_report *r)
{
	put(&b->shared->told, b->shared->reports, r, sizeof(*r));
}

void board_report(const struct board *b, struct keeper_report *ret)
{
	get(&b->shared->told, b->shared->reports, ret, sizeof(*ret));
}

/* ---- locks */

static struct flock range_of(enum board_lock lock, short type)
{
	return (struct flock){.l_type = type, .l_whence = SEEK_SET, .l_start = lock, .l_len = 1};
}

bool board_try_lock(struct board *b, enum board_lock lock)
{
	struct flock range = range_of(lock, F_WRLCK);

	return fcntl(b->fd, F_OFD_SETLK, &range) == 0;
}

void board_unlock(struct board *b, enum board_lock lock)
{
	struct flock range = range_of(lock, F_UNLCK);

	fcntl(b->fd, F_OFD_SETLK, &range);
}

bool board_other_holds(const struct board *b, enum board_lock lock)
{
	struct flock range = range_of(lock, F_WRLCK);

	return fcntl(b->fd, F_OFD_GETLK, &range) == 0 && range.l_type != F_UNLCK;
}

/* ---- the watchdog's descriptor */

void board_send_device(struct board *b, uint64_t device, int fd)
{
	union ipc_attachment attachment = {0};
	struct msghdr packet = {.msg_name = &b->other,
				.msg_namelen = sizeof(b->other),
				.msg_iov = &(struct iovec){&device, sizeof(device)},
				.msg_iovlen = 1};

	if (fd >= 0)
		ipc_attach(&packet, &attachment, fd);
	sendmsg(b->socket, &packet, MSG_NOSIGNAL);
}

bool board_receive_device(struct board *b, uint64_t *ret_device, int *ret_fd)
{
	union ipc_attachment attachment = {0};
	struct msghdr packet = {.msg_iov = &(struct iovec){ret_device, sizeof(*ret_device)},
				.msg_iovlen = 1,
				.msg_control = &attachment,
				.msg_controllen = sizeof(attachment)};

	*ret_device = 0;
	*ret_fd = -1;
	if (recvmsg(b->socket, &packet, MSG_CMSG_CLOEXEC) < 0)
		return false;
	if (attachment.header.cmsg_type == SCM_RIGHTS)
		memcpy(ret_fd, CMSG_DATA(&attachment.header), sizeof(*ret_fd));
	return true;
}

static char *link_path(const struct board *b, uint64_t device)
{
	return hv_xasprintf("%s/watchdog-%" PRIu64, b->folder, device);
}

bool board_link_device(const struct board *b, uint64_t device, const char *path)
{
	_cleanup_free_ char *link = link_path(b, device);

	if (!path)
		return unlink(link) == 0 || errno == ENOENT;
	return symlink(path, link) == 0 || errno == EEXIST;
}

int board_open_device(const struct board *b, uint64_t device)
{
	_cleanup_free_ char *link = link_path(b, device);

	return open(link, O_WRONLY | O_CLOEXEC);
}

int board_socket(const struct board *b)
{
	return b->socket;
}
