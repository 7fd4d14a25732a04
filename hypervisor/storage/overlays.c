/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/overlays.h"

#include "base/child.h"
#include "base/text.h"
#include "hypervisor/definition/changes.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/overlay_line.h"
#include "proto/storage_kind.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define FOUND_MAX 400 /* 16 disks of 25 layers */
#define SAID_MAX (256 * 1024)

struct texts {
	char **items;
	size_t n;
};

static void texts_done(struct texts *t)
{
	for (size_t i = 0; i < t->n; i++)
		free(t->items[i]);
	free(t->items);
}
#define _cleanup_texts_ _cleanup_(texts_done)

/* Frees the text. */
static void texts_add(struct texts *t, char *text)
{
	for (size_t i = 0; i < t->n; i++)
		if (strcmp(t->items[i], text) == 0) {
			free(text);
			return;
		}
	t->items = hv_xrealloc(t->items, t->n + 1, sizeof(char *));
	t->items[t->n++] = text;
}

/* ---- asking storage-probe */

/* False: there are more overlays than fit in the answer. */
static bool take_lines(struct job *j, char *said)
{
	char *end;

	for (; (end = strchr(said, '\n')); said = end + 1) {
		Hv__Overlay *o;

		*end = '\0';
		o = overlay_of_line(said);
		if (!o)
			return false;
		j->found = hv_xrealloc(j->found, j->n_found + 1, sizeof(*j->found));
		j->found[j->n_found++] = o;
		if (j->n_found > FOUND_MAX || strlen(o->path) > HV_PATH_MAX ||
		    strlen(o->lies_on) > HV_PATH_MAX)
			return false;
	}
	return *said == '\0';
}

/* False: the job is finished. */
static bool look(struct job *j, const struct texts *disks, const struct texts *places)
{
	_cleanup_free_ char *program = child_program("storage-probe"),
			    *said = hv_xcalloc(1, SAID_MAX);
	_cleanup_free_ const char **argv = hv_xcalloc(disks->n + places->n + 4, sizeof(char *));
	size_t n = 0;
	int status;

	argv[n++] = program;
	argv[n++] = "--overlays";
	for (size_t i = 0; i < disks->n; i++)
		argv[n++] = disks->items[i];
	argv[n++] = "--in";
	for (size_t i = 0; i < places->n; i++)
		argv[n++] = places->items[i];
	atomic_store(&j->doing, "looking for overlays of its disks");
	status = child_ask(argv, OVERLAYS_LOOK_MS, said, SAID_MAX);
	if (status == 0 && take_lines(j, said))
		return true;
	job_forget_found(j);
	if (status == 0)
		job_finish(j, HV_HELD,
			   "more than %d overlays lie on its disks, or one with a long name",
			   FOUND_MAX);
	else
		job_finish(j, HV_IO, "overlays of its disks cannot be looked for: %s",
			   status == CHILD_HANGS ? "its storage does not answer" : said);
	return false;
}

/* ---- where to look */

static bool is_device(const char *path)
{
	uint64_t mode = 0;

	return storage_kind_at(path) == STORAGE_KIND_DEVICE ||
	       (file_call(FILE_MODE, path, &mode) && S_ISBLK(mode));
}

static void places_of(const struct job *j, const struct texts *disks, struct texts *ret)
{
	for (size_t i = 0; i < disks->n; i++) {
		const char *path = disks->items[i], *slash = strrchr(path, '/');
		bool device = is_device(path);

		if (!device && slash)
			texts_add(ret, hv_xasprintf("%.*s", slash > path ? (int)(slash - path) : 1,
						    path));
		for (size_t k = 0; device && k < j->n_places; k++)
			texts_add(ret, hv_xstrdup(j->places[k]));
	}
}

/* ---- putting them on */

static const Hv__Overlay *found_of(const struct job *j, const char *path)
{
	for (size_t i = 0; i < j->n_found; i++)
		if (strcmp(j->found[i]->path, path) == 0)
			return j->found[i];
	return NULL;
}

/* A disk that is named itself stays as it is. */
static bool put_on(struct job *j, const char *path)
{
	const Hv__Overlay *o = found_of(j, path);
	_cleanup_texts_ struct texts disks = {0};
	_cleanup_free_ char *why = NULL;
	char *xml;
	size_t len;

	disks.n = definition_disks(j->xml, j->xml_len, &disks.items);
	if (texts_have(disks.items, disks.n, path))
		return true;
	for (size_t i = 0; o && i < j->n_found && !texts_have(disks.items, disks.n, o->lies_on);
	     i++)
		o = found_of(j, o->lies_on);
	if (!o) {
		job_finish(j, HV_HELD, "%s is no overlay of a disk of this VM", path);
		return false;
	}
	if (definition_put_on(j->xml, j->xml_len, o->lies_on, path, is_device(path), &xml, &len,
			      &why) != HV_OK) {
		job_finish(j, HV_HELD, "%s cannot be used: %s", path, why);
		return false;
	}
	free(j->xml);
	j->xml = (uint8_t *)xml;
	j->xml_len = len;
	return true;
}

bool overlays_settle(struct job *j)
{
	_cleanup_texts_ struct texts disks = {0}, places = {0};
	bool ok = true;

	if (!j->find_overlays && !j->n_overlays)
		return true;
	job_forget_found(j);
	disks.n = definition_disks(j->xml, j->xml_len, &disks.items);
	for (size_t i = 0; i < j->n_overlays; i++)
		texts_add(&places, hv_xstrdup(j->overlays[i]));
	if (j->find_overlays)
		places_of(j, &disks, &places);
	if (!disks.n || !places.n)
		return true;
	if (!look(j, &disks, &places))
		return false;
	if (j->find_overlays && j->n_found) {
		job_finish(j, HV_HELD, "%zu overlays lie on its disks", j->n_found);
		return false;
	}
	for (size_t i = 0; i < j->n_overlays && ok; i++)
		ok = put_on(j, j->overlays[i]);
	job_forget_found(j);
	j->find_overlays = false; /* later steps find the overlays in the XML */
	j->n_overlays = 0;
	return ok;
}
