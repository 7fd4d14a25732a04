/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/snapshot_compare.h"

#include "proto/message.h"
#include "proto/rbd_source.h"
#include "resource/state/overlay_list.h"

#include <string.h>

#define HINT_FILES_MAX 200 /* bytes; the question and the VM's name fit in HV_TEXT_MAX */
#define GONE HV__SNAPSHOT_FILE__STATE__GONE
#define PRESENT HV__SNAPSHOT_FILE__STATE__PRESENT
#define EACH_FILE(f, t)                                                                            \
	for (struct snapshot_file *f = (t)->files; f && f < (t)->files + (t)->n_files; f++)

/* Until the last step the tree has a file for each of the survey, in the same place. */
struct comparison {
	const struct vm *vm;
	const Hv__SnapshotSurvey *survey;
	struct snapshot_tree *t;
	struct snapshot_verdict *v;
	bool waste[SNAPSHOT_FILES_MAX]; /* removable by the records */
	bool aside[SNAPSHOT_FILES_MAX]; /* a detached disk by the records */
};

Hv__SnapshotSurvey *snapshot_survey_new(const struct snapshot_tree *t)
{
	Hv__SnapshotSurvey *survey = MESSAGE_NEW(snapshot_survey);

	for (size_t i = 0; i < t->n_files; i++) {
		Hv__SnapshotFile *file = MESSAGE_NEW(snapshot_file);

		message_set(&file->path, t->files[i].path);
		message_set(&file->format, t->files[i].format ? t->files[i].format : "");
		MESSAGE_APPEND(survey, files, file);
	}
	return survey;
}

void snapshot_verdict_done(struct snapshot_verdict *v)
{
	for (size_t i = 0; i < v->n_moves; i++) {
		free(v->moves[i].from);
		free(v->moves[i].to);
		free(v->moves[i].format);
	}
	free(v->moves);
	free(v->broken);
	free(v->difference);
	free(v->question);
	free(v->lost);
	snapshot_tree_done(&v->tree);
}

/* The first text stays. */
_printf_(2, 3) static void say(char **field, const char *fmt, ...)
{
	va_list ap;

	if (*field)
		return;
	va_start(ap, fmt);
	*field = hv_xvasprintf(fmt, ap);
	va_end(ap);
}

/* ---- facts */

static size_t place_of(const struct comparison *c, const struct snapshot_file *f)
{
	return (size_t)(f - c->t->files);
}

static const Hv__SnapshotFile *fact(const struct comparison *c, const struct snapshot_file *f)
{
	return c->survey->files[place_of(c, f)];
}

static bool is_gone(const struct comparison *c, uint32_t id)
{
	return fact(c, snapshot_file_get(c->t, id))->state == GONE;
}

static bool is_stranger(const struct comparison *c, const struct snapshot_file *f)
{
	return place_of(c, f) >= c->vm->snapshots.n_files;
}

/* The file itself, or the nearest below it that is left; 0: none. */
static uint32_t heir_of(const struct comparison *c, uint32_t id)
{
	while (id && is_gone(c, id))
		id = snapshot_file_get(c->t, id)->backing;
	return id;
}

static bool is_covered(const struct comparison *c, uint32_t id, bool by_strangers_too)
{
	EACH_FILE (f, c->t)
		if (f->backing == id && !is_gone(c, f->id) && !c->waste[place_of(c, f)] &&
		    (by_strangers_too || !is_stranger(c, f)))
			return true;
	return false;
}

static bool is_branch(const struct comparison *c, const struct snapshot_file *f)
{
	return f->format && !storage_at_has(f->path, CAN_SNAPSHOT) && !is_gone(c, f->id) &&
	       !c->waste[place_of(c, f)] && !snapshot_of_file(c->t, f->id) &&
	       !is_covered(c, f->id, true);
}

/* Adds the strangers. False: the survey is not of this tree. */
static bool take_survey(struct comparison *c)
{
	struct snapshot_tree *t = c->t;
	size_t known = t->n_files, n = c->survey->n_files;

	if (n < known || n > SNAPSHOT_FILES_MAX)
		return false;
	for (size_t i = 0; i < known; i++) {
		const Hv__SnapshotFile *file = c->survey->files[i];

		if (strcmp(file->path, t->files[i].path) != 0 || file->backing > n)
			return false;
		c->waste[i] = snapshot_file_removable(t, &t->files[i]) && !file->in_use;
		c->aside[i] = t->files[i].top && !t->files[i].attached;
	}
	for (size_t i = known; i < n; i++) {
		const Hv__SnapshotFile *file = c->survey->files[i];

		if (!file->backing || file->backing > i || !t->files[file->backing - 1].format ||
		    !snapshot_path_valid(file->path) || snapshot_file_find(t, file->path) ||
		    t->files[i - 1].id == INT32_MAX)
			return false;
		snapshot_file_add(t, file->path, "qcow2", t->files[file->backing - 1].id)->created =
		    true;
	}
	return true;
}

/* ---- faults that only the administrator can mend */

static void find_damage(const struct comparison *c, const struct snapshot_file *f)
{
	const Hv__SnapshotFile *file = fact(c, f);
	const struct snapshot_file *base = file->backing ? &c->t->files[file->backing - 1] : NULL;

	if (file->attached && file->state == GONE && c->vm->node)
		say(&c->v->broken,
		    "%s was deleted while the VM writes to it: copy the guest's data elsewhere "
		    "before the VM stops",
		    f->path);
	if (file->attached && file->state != GONE && file->state != PRESENT &&
	    c->vm->compare_snapshots)
		say(&c->v->broken,
		    "%s cannot be read: see 'hvcluster storage'. If it is gone for good: "
		    "'hvcluster vm set %s managed=off', and remove the VM",
		    f->path, c->vm->name);
	if (!base || !f->backing || c->waste[place_of(c, f)])
		return;
	if (is_gone(c, base->id))
		say(&c->v->broken,
		    "%s is missing, and %s lies on it: put it back. If it is gone for good, delete "
		    "the second file too",
		    base->path, f->path);
	else if (base >= f || !base->format)
		say(&c->v->broken,
		    "%s was changed outside the cluster: its backing file must be %s", f->path,
		    snapshot_file_get(c->t, f->backing)->path);
}

/* ---- snapshots */

/* A file that is needed, or has another overlay, has not taken the data of this one. */
static uint32_t merged_into(const struct comparison *c, uint32_t id)
{
	uint32_t heir = heir_of(c, id);

	return heir && !snapshot_of_file(c->t, heir) && !is_covered(c, heir, false) ? heir : 0;
}

static void drop_snapshot(struct comparison *c, struct vm_snapshot *s, uint32_t missing)
{
	say(&c->v->difference, "%s of snapshot '%s' is missing",
	    snapshot_file_get(c->t, missing)->path, s->name);
	snapshot_drop(c->t, s);
}

static void compare_plain_files(struct comparison *c)
{
	EACH_FILE (f, c->t) {
		const struct vm_snapshot *of = snapshot_of_file(c->t, f->id);
		struct vm_snapshot *s = of ? snapshot_find(c->t, of->name) : NULL;

		if (!s || f->format || !is_gone(c, f->id))
			continue;
		if (s->memory == f->id && !is_gone(c, s->definition)) {
			say(&c->v->difference, "%s, the memory of snapshot '%s', is missing",
			    f->path, s->name);
			s->memory = 0;
		} else {
			drop_snapshot(c, s, f->id);
		}
	}
}

/* False: the snapshot is dropped. */
static bool compare_images(struct comparison *c, struct vm_snapshot *s)
{
	for (size_t k = 0; k < s->n_disks; k++) {
		uint32_t id = s->disks[k].file, heir = is_gone(c, id) ? merged_into(c, id) : id;

		if (!heir) {
			drop_snapshot(c, s, id);
			return false;
		}
		if (heir != id)
			say(&c->v->difference, "%s of snapshot '%s' was merged",
			    snapshot_file_get(c->t, id)->path, s->name);
		s->disks[k].file = heir;
	}
	return true;
}

/* ---- chains */

/* A merge that failed after its copy has rewritten headers already, and can be repeated. */
static bool is_half_merged(const struct comparison *c, uint32_t recorded, uint32_t real)
{
	return real && snapshot_file_get(c->t, recorded)->backing == real &&
	       !snapshot_of_file(c->t, real);
}

static void compare_base(struct comparison *c, struct snapshot_file *f)
{
	const Hv__SnapshotFile *file = fact(c, f);
	uint32_t real = file->backing ? c->t->files[file->backing - 1].id : 0;

	if (!f->backing || (file->state == GONE && !file->attached))
		return;
	f->backing = heir_of(c, f->backing);
	if (file->state != PRESENT || c->waste[place_of(c, f)] || real == f->backing ||
	    (f->backing && is_half_merged(c, f->backing, real)))
		return;
	say(&c->v->difference, "%s has got another backing file", f->path);
	f->backing = real;
	f->created = real != 0;
}

/* ---- the VM's disks */

static bool is_chosen(const struct vm *vm, const char *path)
{
	for (size_t i = 0; i < vm->n_overlays; i++)
		if (strcmp(vm->overlays[i], path) == 0)
			return true;
	return false;
}

/* The branches of a disk, other than its own file. */
struct branches {
	const struct snapshot_file *chosen, *latest;
	size_t count;
};

static struct branches branches_of(const struct comparison *c, const struct snapshot_file *own)
{
	uint32_t root = snapshot_file_root(c->t, own->id);
	struct branches b = {.chosen =
				 is_chosen(c->vm, own->path) && !is_gone(c, own->id) ? own : NULL};

	EACH_FILE (f, c->t) {
		if (f == own || !is_branch(c, f) || snapshot_file_root(c->t, f->id) != root)
			continue;
		if (!b.chosen && is_chosen(c->vm, f->path))
			b.chosen = f;
		if (c->aside[place_of(c, f)])
			continue;
		if (!b.latest || fact(c, f)->written_s >= fact(c, b.latest)->written_s)
			b.latest = f;
		b.count++;
	}
	if (b.count && is_chosen(c->vm, OVERLAY_LATEST))
		b.chosen =
		    is_gone(c, own->id) || fact(c, b.latest)->written_s > fact(c, own)->written_s
			? b.latest
			: own;
	return b;
}

static void move(struct snapshot_verdict *v, const struct snapshot_file *from,
		 const struct snapshot_file *to)
{
	v->moves = hv_xrealloc(v->moves, v->n_moves + 1, sizeof(*v->moves));
	v->moves[v->n_moves++] = (struct snapshot_move){
	    hv_xstrdup(from->path), hv_xstrdup(to->path), hv_xstrdup(to->format)};
}

/* Returns the file that an answer should name for this disk, or NULL. Sets *asks if one is due. */
static const struct snapshot_file *settle_disk(struct comparison *c,
					       const struct snapshot_file *own, bool *asks)
{
	const struct vm *vm = c->vm;
	struct branches b = branches_of(c, own);
	bool gone = is_gone(c, own->id);

	if (gone)
		say(&c->v->difference, "%s, a disk of the VM, is missing", own->path);
	if (b.chosen && b.chosen != own)
		move(c->v, own, b.chosen);
	if (b.chosen)
		return b.chosen;
	if (gone && !b.count)
		say(&c->v->lost, "%s", own->path);
	if (gone && b.count == 1 && !is_stranger(c, b.latest))
		move(c->v, own, b.latest);
	else if (b.count &&
		 (gone || (vm->compare_snapshots && (vm->find_overlays || vm->n_overlays))))
		*asks = true;
	return b.latest;
}

static void settle_disks(struct comparison *c)
{
	_cleanup_free_ char *files = hv_xstrdup("");
	bool asks = false, whole = true;

	EACH_FILE (f, c->t) {
		const struct snapshot_file *answer =
		    f->format && fact(c, f)->attached ? settle_disk(c, f, &asks) : NULL;
		_cleanup_free_ char *before = answer ? steal_ptr(files) : NULL;

		if (answer)
			files = hv_xasprintf("%s %s", before, answer->path);
		whole &= !answer || !is_gone(c, f->id);
	}
	if (asks)
		say(&c->v->question,
		    "its disks have branches that its records lack. 'hvcluster vm overlay %s%s' "
		    "takes the latest%s",
		    c->vm->name, strlen(files) > HINT_FILES_MAX ? " latest" : files,
		    whole ? "; 'none' in place of the files keeps the recorded disks" : "");
}

/* ---- the new tree */

static void mark_tops(struct comparison *c)
{
	EACH_FILE (f, c->t) {
		const Hv__SnapshotFile *file = fact(c, f);

		if (is_stranger(c, f) && file->in_use)
			snapshot_file_get(c->t, f->backing)->top = false;
		if (is_branch(c, f) && (file->in_use || c->v->difference))
			f->top = true;
		f->attached = f->format && file->attached;
		f->top |= f->attached;
	}
	EACH_FILE (f, c->t)
		f->loose = f->top && fact(c, f)->state == PRESENT && !fact(c, f)->in_use;
}

/*
 * Strangers that the VM does not use may be another's by now, so they are left alone. A lost disk
 * stays on record, so that each later command sees the loss, too.
 */
static void drop_files(struct comparison *c)
{
	for (size_t i = c->t->n_files; i-- > 0;) {
		struct snapshot_file *f = &c->t->files[i];
		bool stays = f->attached && c->t->n_items;

		EACH_FILE (above, c->t)
			stays |= above->backing == f->id;
		if (!stays && !snapshot_of_file(c->t, f->id) &&
		    (fact(c, f)->state == GONE || (is_stranger(c, f) && !fact(c, f)->in_use)))
			snapshot_file_drop(c->t, f);
	}
}

static void find_current(struct snapshot_tree *t)
{
	EACH_FILE (f, t) {
		for (uint32_t id = f->attached ? f->backing : 0; id;
		     id = snapshot_file_get(t, id)->backing)
			if (snapshot_of_file(t, id)) {
				snapshot_set_current(t, snapshot_of_file(t, id)->name);
				return;
			}
	}
}

void snapshot_compare(const struct vm *vm, const Hv__SnapshotSurvey *survey,
		      struct snapshot_verdict *ret)
{
	struct comparison c = {.vm = vm, .survey = survey, .t = &ret->tree, .v = ret};

	ret->tree = snapshot_tree_copy(&vm->snapshots);
	if (!take_survey(&c)) {
		say(&ret->broken, "a host has sent a malformed result");
		return;
	}
	EACH_FILE (f, c.t)
		find_damage(&c, f);
	if (ret->broken)
		return;
	compare_plain_files(&c);
	for (size_t i = 0; i < c.t->n_items;)
		i += compare_images(&c, &c.t->items[i]);
	EACH_FILE (f, c.t)
		compare_base(&c, f);
	if (!vm->node)
		settle_disks(&c);
	mark_tops(&c);
	drop_files(&c);
	if (vm->compare_snapshots || ret->difference)
		find_current(c.t);
	hv_assert(snapshot_tree_valid(c.t));
}

/* ---- advice */

const char *snapshot_to_return_to(const struct snapshot_tree *t)
{
	return t->current ? t->current : t->items->name;
}

/*
 * `vm overlay` answers only a question that was asked, and the other commands are refused while one
 * is open. A revert is refused while other snapshots lack their files.
 */
const char *snapshot_finding(const struct vm *vm, const struct snapshot_verdict *v,
			     char **ret_remedy)
{
	bool in_doubt = vm->find_overlays || vm->n_overlays;

	if (v->broken || (v->question && in_doubt))
		return v->broken ? v->broken : v->question;
	if (!v->difference)
		return NULL;
	if (in_doubt)
		*ret_remedy = hv_xasprintf("hvcluster vm start %s --wait", vm->name);
	else if (v->lost && !v->question && v->tree.n_items &&
		 v->tree.n_items == vm->snapshots.n_items)
		*ret_remedy =
		    hv_xasprintf("put the file back, or: hvcluster vm snapshot revert %s %s --wait",
				 vm->name, snapshot_to_return_to(&v->tree));
	else
		*ret_remedy = hv_xasprintf(
		    "put the files back, or: hvcluster vm snapshot merge %s --wait", vm->name);
	return v->difference;
}
