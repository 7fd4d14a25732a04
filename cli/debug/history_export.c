/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A history without secrets. */
#include "cli/debug/history.h"
#include "proto/content_set.h"
#include "proto/message.h"
#include "proto/wire.h"
#include "resource/brain.h"
#include "resource/controller/task/task_kind.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define PIECE (1U << 20)

static uint8_t *strip_state(const struct image *image, struct secrets *s, size_t *ret_len)
{
	const char *why;
	struct cluster *c = brain_decode_to_show(image, &why);
	uint8_t *out;

	if (!c)
		return NULL;
	brain_redact(c, s);
	out = image_copy_record(brain_encode(c), ret_len);
	cluster_free(c);
	return out;
}

/* ---- writing */

struct export
{
	FILE *file;
	struct secrets *secrets;
	uint64_t entries;
	bool unreadable;
};

static void write_record(struct export *x, const Hv__HistoryRecord *r)
{
	size_t len = hv__history_record__get_packed_size(r);
	_cleanup_free_ uint8_t *data = hv_xcalloc(1, len);
	uint8_t header[WIRE_HEADER_LEN];

	hv__history_record__pack(r, data);
	wire_header_put(header, data, len);
	fwrite(header, 1, sizeof(header), x->file);
	fwrite(data, 1, len, x->file);
}

static void write_pieces(struct export *x, uint8_t *data, size_t len)
{
	Hv__HistoryRecord r = HV__HISTORY_RECORD__INIT;
	Hv__HistoryState piece = HV__HISTORY_STATE__INIT;

	r.body_case = HV__HISTORY_RECORD__BODY_STATE;
	r.state = &piece;
	for (size_t at = 0; at < len; at += PIECE) {
		piece.piece.data = data + at;
		piece.piece.len = len - at < PIECE ? len - at : PIECE;
		write_record(x, &r);
	}
}

static bool export_start(struct export *x, const struct history_item *item)
{
	Hv__HistoryRecord r = HV__HISTORY_RECORD__INIT;
	Hv__HistoryStart start = *item->start;
	const struct image *image = item->state;
	_cleanup_free_ uint8_t *record = NULL, *names = NULL;
	size_t len = 0, names_len = 0;

	if (image) {
		record = strip_state(image, x->secrets, &len);
		names = image_names(image);
		names_len = image->n_contents * CONTENT_NAME_LEN;
	}
	if (image && !record) {
		x->unreadable = true;
		return false;
	}
	start.base.n_unknown_fields = 0;
	start.state_len = len + names_len;
	start.stripped = true;
	r.body_case = HV__HISTORY_RECORD__BODY_START;
	r.start = &start;
	write_record(x, &r);
	write_pieces(x, record, len);
	write_pieces(x, names, names_len);
	return true;
}

static bool export_item(void *user, const struct history_item *item)
{
	struct export *x = user;
	Hv__HistoryRecord r = HV__HISTORY_RECORD__INIT;
	const ProtobufCMessageDescriptor *const tasks[] = {&hv__restore_tasks__descriptor,
#define X(name, effects) task_##name.data,
							   TASK_KINDS(X)
#undef X
	};
	_cleanup_message_ Hv__HistoryEntry *e = NULL;

	if (item->start)
		return export_start(x, item);
	e = message_copy(&item->entry->base);
	if (!e) {
		x->unreadable = true;
		return false;
	}
	redact_message(&e->base, &(struct redaction){x->secrets, tasks, ARRAY_SIZE(tasks)});
	r.body_case = HV__HISTORY_RECORD__BODY_ENTRY;
	r.entry = e;
	write_record(x, &r);
	x->entries++;
	return !ferror(x->file);
}

enum hv_rc history_export(const char *from, const char *to, struct secrets *secrets,
			  uint64_t *ret_entries, char **ret_why)
{
	int fd = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
	struct export x = {.file = fd >= 0 ? fdopen(fd, "w") : NULL, .secrets = secrets};
	enum hv_rc rc;

	if (!x.file) {
		*ret_why = hv_xasprintf("cannot write %s: %s", to, strerror(errno));
		return HV_IO;
	}
	rc = history_read(from, export_item, &x, ret_why);
	*ret_entries = x.entries;
	if ((ferror(x.file) | fclose(x.file)) && rc == HV_OK) {
		*ret_why = hv_xasprintf("cannot write %s: %s", to, strerror(errno));
		rc = HV_IO;
	}
	if (x.unreadable && rc == HV_OK) {
		*ret_why = hv_xasprintf("an entry or a state in %s cannot be read", from);
		rc = HV_CORRUPT;
	}
	return rc;
}
