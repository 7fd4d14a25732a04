/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/replaced_disk.h"

#include "base/child.h"
#include "base/condition.h"
#include "base/thread.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/running/qemu_proc.h"
#include "hypervisor/stats/table.h"
#include "storage/guest_path.h"

#include <stdatomic.h>
#include <string.h>

#define ANSWER_MS 3000
#define LINE_MAX_LEN sizeof("18446744073709551615 18446744073709551615\n")
#define HANGING_MAX 4 /* processes that a dead storage does not let die */
#define SILENT_DEVICE ((dev_t) - 1)
#define FINDINGS_SURE                                                                              \
	2 /* in a row: one look may fall between QEMU's change of a file and libvirt's note */

struct disk {
	char *path, *target;	    /* `path` as QEMU has opened it */
	struct file_identity named; /* by the latest answer; inode 0: it is no regular file */
	int descriptor;		    /* by which QEMU had it last; -1: not known */
	bool asked, answered;	    /* in this look */
};

struct guest {
	char name[HV_NAME_MAX + 1];
	pid_t pid;
	struct disk *disks;
	size_t n_disks;
	uint64_t stamp; /* of libvirt's status file, when `disks` were read from it */
	unsigned findings;
};

struct guests {
	struct guest *at;
	size_t count;
};

static void forget_disks(struct guest *g)
{
	for (size_t i = 0; i < g->n_disks; i++) {
		free(g->disks[i].path);
		free(g->disks[i].target);
	}
	free(steal_ptr(g->disks));
	g->n_disks = 0;
}

static void read_disks(struct guest *g, const char *xml)
{
	_cleanup_kept_ struct kept_list kept = {0};

	forget_disks(g);
	if (xml)
		kept_read(xml, strlen(xml), &kept);
	g->disks = hv_xcalloc(kept.count + 1, sizeof(*g->disks));
	for (size_t i = 0; i < kept.count; i++) {
		const struct kept *k = &kept.at[i];

		if (k->kind == KEPT_DISK && k->use == KEPT_OWN && *k->path == '/' && !k->device)
			g->disks[g->n_disks++] = (struct disk){.path = guest_path_of(k->path),
							       .target = hv_xstrdup(k->target),
							       .descriptor = -1};
	}
}

/* ---- what the paths lead to */

static void ask(struct disk *const *disks, size_t count)
{
	_cleanup_free_ const char **argv = hv_xcalloc(count + 3, sizeof(*argv));
	_cleanup_free_ char *program = child_program("vm-files");
	_cleanup_free_ char *out = hv_xcalloc(count + 1, LINE_MAX_LEN);
	char *line = out, *end;
	size_t i;

	argv[0] = program;
	argv[1] = "identify";
	for (i = 0; i < count; i++)
		argv[2 + i] = disks[i]->path;
	child_ask(argv, ANSWER_MS, out, (count + 1) * LINE_MAX_LEN);
	for (i = 0; i < count && (end = strchr(line, '\n')); i++, line = end + 1) {
		disks[i]->answered = true;
		disks[i]->named.device = strtoull(line, &line, 10);
		disks[i]->named.inode = strtoull(line, NULL, 10);
	}
	if (i < count)
		disks[i]->named.device = SILENT_DEVICE;
}

/* The paths of each device get their own process, so that a storage that hangs hides no other. */
static void look_up(const struct guests *all)
{
	_cleanup_free_ struct disk **disks = NULL, **together = NULL;
	size_t count = 0;

	for (size_t i = 0; i < all->count; i++) {
		disks = hv_xrealloc(disks, count + all->at[i].n_disks + 1, sizeof(*disks));
		for (size_t k = 0; k < all->at[i].n_disks; k++, count++) {
			disks[count] = &all->at[i].disks[k];
			disks[count]->asked = disks[count]->answered = false;
		}
	}
	together = hv_xcalloc(count + 1, sizeof(*together));
	for (size_t i = 0; i < count && child_left_behind() < HANGING_MAX; i++) {
		size_t n = 0;

		if (disks[i]->asked)
			continue;
		for (size_t k = i; k < count; k++) {
			if (disks[k]->asked || disks[k]->named.device != disks[i]->named.device)
				continue;
			disks[k]->asked = true;
			together[n++] = disks[k];
		}
		ask(together, n);
	}
}

/* A storage that was mounted again has another device number. Its files are the same, and a migration is the cure. */
static bool is_replaced(pid_t pid, struct disk *d)
{
	bool shares_device = false;

	if (!d->answered || !d->named.inode || qemu_proc_has_as(pid, d->descriptor, d->named))
		return false;
	d->descriptor = qemu_proc_descriptor(pid, d->named, &shares_device);
	return d->descriptor < 0 && shares_device;
}

static const struct disk *first_replaced(const struct guest *g)
{
	for (size_t i = 0; i < g->n_disks; i++)
		if (is_replaced(g->pid, &g->disks[i]))
			return &g->disks[i];
	return NULL;
}

char *replaced_disk_obstacle(const char *uuid, const char *xml)
{
	_cleanup_(forget_disks) struct guest g = {0};
	const struct disk *d;

	read_disks(&g, xml);
	g.pid = g.n_disks ? qemu_proc_find(uuid) : 0;
	if (g.pid <= 0)
		return NULL;
	look_up(&(struct guests){&g, 1});
	d = first_replaced(&g);
	if (!d)
		return NULL;
	return hv_xasprintf("%s was replaced while the VM ran, and lacks what the guest has "
			    "written since; 'hvcluster disk move' saves the guest's data of %s",
			    d->path, d->target);
}

/* ---- the watch */

static struct guests watched; /* the thread's */
static atomic_bool is_looking, has_findings;

static struct guest *find(const struct guests *all, const char *name)
{
	for (size_t i = 0; i < all->count; i++)
		if (strcmp(all->at[i].name, name) == 0)
			return &all->at[i];
	return NULL;
}

/* libvirt is not asked, and its XML is parsed only when it has changed. */
static void follow(struct guest *g)
{
	const pid_t pid = qemu_proc_by_pidfile(g->name);
	const uint64_t stamp = pid ? qemu_proc_status_stamp(g->name) : 0;
	_cleanup_free_ char *xml = NULL;

	if (pid != g->pid)
		g->findings = 0;
	if (pid != g->pid || stamp != g->stamp) {
		xml = pid ? qemu_proc_status_xml(g->name) : NULL;
		read_disks(g, xml);
	}
	g->pid = pid;
	g->stamp = stamp;
}

static void judge(struct guest *g)
{
	const struct disk *d = first_replaced(g);
	bool all_answered = true;

	for (size_t i = 0; i < g->n_disks; i++)
		all_answered &= g->disks[i].answered;
	if (d && ++g->findings >= FINDINGS_SURE)
		condition_raise(CONDITION_DISK_REPLACED, g->name, "disk %s, %s", d->target,
				d->path);
	if (!d && all_answered)
		g->findings = 0;
}

static bool is_sound(const char *name, uint64_t stamp _unused_, const void *all)
{
	const struct guest *g = find(all, name);

	return !g || !g->findings;
}

/* Takes `data`: the guests that run now, which have only their names. */
static void *look(void *data)
{
	_cleanup_free_ struct guests *now = data;
	bool found = false;

	for (size_t i = 0; i < watched.count; i++) {
		struct guest *same = find(now, watched.at[i].name);

		if (same)
			*same = watched.at[i];
		else
			forget_disks(&watched.at[i]);
	}
	free(watched.at);
	watched = *now;
	for (size_t i = 0; i < watched.count; i++)
		follow(&watched.at[i]);
	look_up(&watched);
	for (size_t i = 0; i < watched.count; i++) {
		judge(&watched.at[i]);
		found |= watched.at[i].findings != 0;
	}
	condition_clear_if(CONDITION_DISK_REPLACED, is_sound, &watched);
	atomic_store(&has_findings, found);
	atomic_store(&is_looking, false);
	return NULL;
}

void replaced_disk_watch(const struct fitness_table *vms, uint64_t now_ms)
{
	static uint64_t due_ms;
	const struct stats_table *t = stats_table();
	struct guests *now;

	if ((now_ms < due_ms && !atomic_load(&has_findings)) || atomic_exchange(&is_looking, true))
		return;
	now = hv_xcalloc(1, sizeof(*now));
	now->at = hv_xcalloc(t->count + 1, sizeof(*now->at));
	for (size_t i = 0; i < t->count; i++)
		if (t->vms[i]->present && fitness_table_has(vms, t->vms[i]->uuid))
			memcpy(now->at[now->count++].name, t->vms[i]->name, sizeof(now->at->name));
	/* Just after its start hypervisord knows no VM yet. */
	due_ms = now->count ? now_ms + REPLACED_DISK_EVERY_MS : 0;
	if (thread_start(look, now))
		return;
	free(now->at);
	free(now);
	atomic_store(&is_looking, false);
}
