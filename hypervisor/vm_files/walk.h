/* SPDX-License-Identifier: GPL-2.0-or-later */
/* walk.h - follows the chains of images, and goes through folders. Each file is met once. */
#ifndef HV_HYPERVISOR_VM_FILES_WALK_H
#define HV_HYPERVISOR_VM_FILES_WALK_H

#include "hypervisor/storage/image.h"

#define WALK_STORAGE_DEPTH 4

/* The first member of its user's struct. */
struct walk {
	/* Called with errno set. If it returns, the walk goes on without the file. */
	void (*unreadable)(struct walk *w, const char *path);
	/* May be NULL. True: the path is not touched, and counts as unreadable. */
	bool (*avoids)(const struct walk *w, const char *path);
	/* May be NULL. Called for the external data file of each image in a chain. */
	void (*data_file)(struct walk *w, const char *image, const struct stat *st);
	void *seen; /* private */
};
void walk_done(struct walk *w);

/* stat(). False: there is no such file, or it is unreadable. */
bool walk_find(struct walk *w, const char *path, struct stat *ret);
/* True only once for each file or folder. */
bool walk_is_new(struct walk *w, const struct stat *st);
bool walk_has_seen(const struct walk *w, const struct stat *st);

/* A place in the chain of an image. Begins as {.path = top, .st = its stat}. */
struct chain {
	const char *path;
	struct stat st;
	char *owned;
	unsigned depth;
};
/* Goes down to the base. False: there is none, or with `path` set it is not found. */
bool chain_next(struct walk *w, struct chain *c);
void chain_done(struct chain *c);
#define _cleanup_chain_ _cleanup_(chain_done)

/*
 * Visits the regular files that are new: those of the folder, of the VM folders in it, and of other
 * folders of the same file system down to `depth` levels. Records outside VM folders are left out.
 */
void walk_folder(struct walk *w, const char *folder, unsigned depth,
		 void (*visit)(struct walk *w, const char *path, const struct stat *st));

#endif
