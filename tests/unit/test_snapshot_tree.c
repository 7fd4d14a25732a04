/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which files of a VM's snapshots are merged, removed or kept; the tree in a backup. */
#include "resource/state/snapshot_tree.h"
#include "resource/state/state_fields.h"

#include <criterion/criterion.h>

static struct snapshot_tree tree;

static struct snapshot_file *file(const char *path)
{
	return snapshot_file_find(&tree, path);
}

/* The VM goes on with a new overlay. */
static void put_on(const char *base, const char *overlay)
{
	struct snapshot_file *f = snapshot_file_add(&tree, overlay, "qcow2", file(base)->id);

	for (size_t i = 0; i < tree.n_files; i++)
		tree.files[i].top = tree.files[i].attached = &tree.files[i] == f;
	f->created = true;
}

static void take(const char *name, const char *base, const char *overlay)
{
	struct vm_snapshot *s = snapshot_add(&tree, name);

	s->definition = file("/xml")->id;
	s->definition_hash = hv_xstrdup("00");
	s->vm_name = hv_xstrdup("db");
	s->disks = hv_xmemdup(&(struct snapshot_disk){hv_xstrdup("vda"), file(base)->id},
			      sizeof(*s->disks));
	s->n_disks = 1;
	put_on(base, overlay);
}

/* /0 (snapshot a) <- /1 (snapshot b) <- /2 (the VM) */
static void setup(void)
{
	snapshot_file_add(&tree, "/xml", NULL, 0);
	snapshot_file_add(&tree, "/0", "raw", 0);
	take("a", "/0", "/1");
	take("b", "/1", "/2");
}

static void teardown(void)
{
	record_clear(&record_snapshot_tree, &tree);
}

TestSuite(snapshot_tree, .init = setup, .fini = teardown);

static void drop(const char *name)
{
	snapshot_drop(&tree, snapshot_find(&tree, name));
	cr_assert(snapshot_tree_valid(&tree));
}

static void expect_removal(const char *path)
{
	cr_assert(snapshot_file_removable(&tree, file(path)), "%s", path);
	snapshot_file_drop(&tree, file(path));
}

static void expect_merge(const char *path)
{
	cr_assert_eq(snapshot_next_merge(&tree), file(path), "%s", path);
	snapshot_merged(&tree, file(path));
	expect_removal(path);
}

Test(snapshot_tree, a_later_snapshot_moves_into_the_file_of_a_deleted_one)
{
	cr_assert_not(snapshot_cleanup_due(&tree));
	drop("a");
	expect_merge("/1");
	cr_assert_str_eq(snapshot_of_file(&tree, file("/0")->id)->name, "b");
	cr_assert_eq(file("/2")->backing, file("/0")->id);
	cr_assert_not(snapshot_cleanup_due(&tree));
}

Test(snapshot_tree, a_fork_is_merged_when_one_branch_is_left)
{
	put_on("/0", "/3");
	expect_removal("/2");
	drop("a");
	cr_assert_not(snapshot_cleanup_due(&tree));
	drop("b");
	expect_removal("/1");
	expect_merge("/3");
	cr_assert(file("/0")->attached);
	snapshot_forget_unused(&tree);
	cr_assert_eq(tree.n_files, 0);
}

Test(snapshot_tree, a_detached_disk_is_neither_merged_nor_removed)
{
	file("/2")->attached = false;
	drop("a");
	drop("b");
	cr_assert_not(snapshot_cleanup_due(&tree));
}

Test(snapshot_tree, the_original_disk_is_never_removed)
{
	file("/2")->attached = file("/2")->top = false;
	drop("a");
	drop("b");
	expect_removal("/2");
	expect_removal("/1");
	cr_assert_not(snapshot_cleanup_due(&tree));
}

/* As release 0.4.0 writes it into backups: snapshot "a" of vda on /0, with the VM on /1. */
static const uint8_t stored[] =
    "\x0a\x16\x0a\x01"
    "a\x3a\x07\x0a\x03vda\x10\x01\x48\x03\x52\x02zz\x5a\x02vm"
    "\x12\x0b\x08\x01\x1a\x02/0\x22\x03raw"
    "\x12\x15\x08\x02\x10\x01\x1a\x02/1\x22\x05qcow2\x28\x01\x30\x01\x38\x01"
    "\x12\x08\x08\x03\x1a\x02/x\x28\x01\x1a\x01"
    "a";

Test(snapshot_tree, a_stored_tree_opens)
{
	struct snapshot_tree t = {0};

	cr_assert(snapshot_tree_decode(stored, sizeof(stored) - 1, &t));
	cr_assert_str_eq(snapshot_file_get(&t, snapshot_find(&t, t.current)->disks->file)->path,
			 "/0");
	cr_assert(snapshot_file_find(&t, "/1")->top);
	record_clear(&record_snapshot_tree, &t);
}

Test(snapshot_tree, a_damaged_tree_is_refused_or_usable)
{
	for (size_t i = 0; i < 8 * (sizeof(stored) - 1); i++) {
		_cleanup_free_ uint8_t *bytes = hv_xmemdup(stored, sizeof(stored));
		struct snapshot_tree t = {0};

		bytes[i / 8] ^= 1 << i % 8;
		if (!snapshot_tree_decode(bytes, sizeof(stored) - 1, &t))
			cr_assert_eq(t.n_items + t.n_files, 0);
		if (!snapshot_cleanup_due(&t))
			snapshot_forget_unused(&t);
		cr_assert(snapshot_tree_valid(&t));
		record_clear(&record_snapshot_tree, &t);
	}
}
