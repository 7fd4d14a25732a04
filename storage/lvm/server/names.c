/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Changes of the folders. Each is one commit of the catalog, and so atomic and durable. */
#include "storage/lvm/server/files.h"

static bool enter(const struct change *c, struct name n)
{
	Hv__LunEntry *folder = table_entry(c->t, n.parent);

	if (!folder)
		return refuse_plainly(ENOENT);
	if (strlen(n.name) > NAME_MAX)
		return refuse_plainly(ENAMETOOLONG);
	folder->written_ns = wall_ns();
	return true;
}

bool name_add(struct name n, const struct stat *like, uint64_t *ret_number)
{
	_cleanup_change_ struct change c = {0};
	Hv__LunEntry *e;

	if (!change_begin(&c, FOR_NAME) || !enter(&c, n))
		return false;
	if (table_child(c.t, n.parent, n.name))
		return refuse_plainly(EEXIST);
	if (c.t->n_entries >= MAX_ENTRIES)
		return refuse(EDQUOT, "storage %s has %d files, which is the limit", server.name,
			      MAX_ENTRIES);
	e = table_add_entry(c.t, n.parent, n.name);
	e->mode = like->st_mode;
	e->uid = like->st_uid;
	e->gid = like->st_gid;
	e->written_ns = wall_ns();
	*ret_number = e->number;
	return change_commit(&c);
}

static bool drop(const struct change *c, const Hv__LunEntry *e, bool is_folder)
{
	if (!e)
		return refuse_plainly(ENOENT);
	if (S_ISDIR(e->mode) != is_folder)
		return refuse_plainly(is_folder ? ENOTDIR : EISDIR);
	if (!table_is_empty(c->t, e->number))
		return refuse_plainly(ENOTEMPTY);
	table_drop_entry(c->t, e->number);
	return true;
}

bool name_remove(struct name n, bool is_folder)
{
	_cleanup_change_ struct change c = {0};

	return change_begin(&c, FOR_NAME) && enter(&c, n) &&
	       drop(&c, table_child(c.t, n.parent, n.name), is_folder) && change_commit(&c);
}

bool name_move(struct name from, struct name to, bool replaces)
{
	_cleanup_change_ struct change c = {0};
	const Hv__LunEntry *there;
	Hv__LunEntry *e;

	if (!change_begin(&c, FOR_NAME) || !enter(&c, from) || !enter(&c, to))
		return false;
	e = table_child(c.t, from.parent, from.name);
	there = table_child(c.t, to.parent, to.name);
	if (!e)
		return refuse_plainly(ENOENT);
	if (there && !replaces)
		return refuse_plainly(EEXIST);
	if (table_lies_in(c.t, to.parent, e->number))
		return refuse_plainly(EINVAL);
	if (there && there != e && !drop(&c, there, S_ISDIR(e->mode)))
		return false;
	e->parent = to.parent;
	message_set(&e->name, to.name);
	return change_commit(&c);
}

/* True: that has changed it. */
static bool apply(Hv__LunEntry *e, struct attributes a)
{
	const Hv__LunEntry before = *e;

	e->mode = a.mode < 0 ? e->mode : (e->mode & S_IFMT) | ((uint32_t)a.mode & ALLPERMS);
	e->uid = a.uid < 0 ? e->uid : (uint32_t)a.uid;
	e->gid = a.gid < 0 ? e->gid : (uint32_t)a.gid;
	if (a.written_ns >= 0 && !e->on_volume)
		e->written_ns = (uint64_t)a.written_ns;
	return e->mode != before.mode || e->uid != before.uid || e->gid != before.gid ||
	       e->written_ns != before.written_ns;
}

bool name_set(uint64_t number, struct attributes a)
{
	_cleanup_file_ struct file *f = file_ref(number);
	_cleanup_change_ struct change c = {0};
	_cleanup_look_ struct look l = {0};
	Hv__LunEntry *e;

	if (!file_look(f, &l))
		return false;
	if (l.volume && a.written_ns >= 0) {
		date_set(f, (uint64_t)MAX(a.written_ns, 1));
		if (!date_store(f))
			return false;
	}
	if (!apply(l.entry, a))
		return true;
	if (!change_begin(&c, FOR_WORK))
		return false;
	e = table_entry(c.t, number);
	return !e || !apply(e, a) || change_commit(&c);
}
