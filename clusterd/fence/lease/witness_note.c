/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/fence/lease/witness_note.h"

#include "base/file.h"
#include "base/thread.h"

#define NOTE_PATH "%s/witness"
#define NOTE_MAX 16384

static struct witness_note parse(const char *text)
{
	_cleanup_free_ char *copy = hv_xstrdup(text);
	char *rest = copy, *lines[5];
	int64_t id, peer;

	for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
		lines[i] = strsep(&rest, "\n");
	if (!rest || !hv_parse_number(lines[0], 1, UINT32_MAX, &id) ||
	    !hv_parse_number(lines[1], 1, UINT32_MAX, &peer))
		return (struct witness_note){0};
	return (struct witness_note){(uint32_t)id, (hv_node_id)peer, hv_xstrdup(lines[2]),
				     hv_xstrdup(lines[3]), hv_xstrdup(lines[4])};
}

struct witness_note witness_note_read(const char *state_dir)
{
	_cleanup_free_ char *path = hv_xasprintf(NOTE_PATH, state_dir);
	_cleanup_free_ char *text = file_load(path, NOTE_MAX, NULL);

	return parse(text ? text : "");
}

struct writing {
	char *path, *text;
};

static void writing_free(struct writing *w)
{
	free(w->path);
	free(w->text);
	free(w);
}

static void *store(void *user)
{
	struct writing *w = user;

	file_replace(w->path, w->text, strlen(w->text), &(struct file_options){0});
	writing_free(w);
	return NULL;
}

void witness_note_set(struct witness_note *n, const char *state_dir, uint32_t id, hv_node_id peer,
		      const struct storage *s)
{
	struct writing *w = hv_xcalloc(1, sizeof(*w));

	w->path = hv_xasprintf(NOTE_PATH, state_dir);
	w->text = s ? hv_xasprintf("%u\n%u\n%s\n%s\n%s\n", id, peer, storage_kind_name(s->kind),
				   s->place, s->source ? s->source : "")
		    : hv_xstrdup("");
	witness_note_done(n);
	*n = parse(w->text);
	if (!thread_start(store, w))
		writing_free(w);
}

void witness_note_done(struct witness_note *n)
{
	free(n->kind);
	free(n->place);
	free(n->source);
	*n = (struct witness_note){0};
}
