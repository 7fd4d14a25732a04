/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remove_tree.h - removes scratch folders with all that is in them, as far as that is possible. */
#ifndef HV_BASE_REMOVE_TREE_H
#define HV_BASE_REMOVE_TREE_H

/* `path` may also be a file. Symbolic links are not followed, nor other file systems entered. */
void remove_tree(const char *path);
/* The same for each path that a pattern of glob(7) matches. */
void remove_trees(const char *pattern);

#endif
