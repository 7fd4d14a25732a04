/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A history without secrets. */
#include "cli/history.h"
#include "proto/content_set.h"
#include "proto/wire.h"
#include "proto/vmfiles.pb-c.h"
#include "resource/brain.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define PIECE (1U << 20)

void secrets_add(struct secrets *s, const char *value)
{
	if (strlen(value) < SECRET_LEAST)
		return;
	for (size_t i = 0; i < s->count; i++)
		if (strcmp(s->values[i], value) == 0)
			return;
	if (s->count == s->cap) {
		s->cap = s->cap ? 2 * s->cap : 16;
		s->values = hv_xrealloc(s->values, s->cap, sizeof(char *));
	}
	s->values[s->count++] = hv_xstrdup(value);
}

void secrets_done(struct secrets *s)
{
	for (size_t i = 0; i < s->count; i++) {
		explicit_bzero(s->values[i], strlen(s->values[i]));
		free(s->values[i]);
	}
	free(s->values);
	*s = (struct secrets){0};
}

const char *secrets_in(const struct secrets *s, const uint8_t *data, size_t len)
{
	for (size_t i = 0; i < s->count; i++)
		if (memmem(data, len, s->values[i], strlen(s->values[i])))
			return s->values[i];
	return NULL;
}

/* ---- removing secrets from a message */

static void strip_text(char *secret, struct secrets *s)
{
	secrets_add(s, secret);
	explicit_bzero(secret, strlen(secret));
}

static void strip_pairs(Hv__KeyValue **pairs, size_t n, struct secrets *s)
{
	for (size_t i = 0; i < n; i++)
		strip_text(pairs[i]->value, s);
}

static ProtobufCMessage **items_of(ProtobufCMessage *m, const ProtobufCFieldDescriptor *f,
				   size_t *ret_n)
{
	char *at = (char *)m + f->offset, *quantifier = (char *)m + f->quantifier_offset;

	if (f->label == PROTOBUF_C_LABEL_REPEATED) {
		*ret_n = *(size_t *)quantifier;
		return *(ProtobufCMessage ***)at;
	}
	*ret_n = *(ProtobufCMessage **)at ? 1 : 0;
	if (f->flags & PROTOBUF_C_FIELD_FLAG_ONEOF && *(uint32_t *)quantifier != f->id)
		*ret_n = 0;
	return (ProtobufCMessage **)at;
}

/* Fields of a later version may hold secrets, and this version does not need them. */
static void drop_unknown(ProtobufCMessage *m)
{
	for (unsigned i = 0; i < m->n_unknown_fields; i++)
		free(m->unknown_fields[i].data);
	m->n_unknown_fields = 0;
	for (unsigned i = 0; i < m->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *f = &m->descriptor->fields[i];
		ProtobufCMessage **items;
		size_t n;

		if (f->type != PROTOBUF_C_TYPE_MESSAGE)
			continue;
		items = items_of(m, f, &n);
		for (size_t k = 0; k < n; k++)
			drop_unknown(items[k]);
	}
}

/* Removes the value of passwd='...' (graphics) in place. Returns the new length.
 * In a packed message the value is overwritten instead, because lengths must stay. */
static size_t strip_xml(char *xml, size_t len, bool packed, struct secrets *s)
{
	static const char mark[] = "passwd=";
	char *at = xml, *end = xml + len;

	while ((at = memmem(at, (size_t)(end - at), mark, sizeof(mark) - 1))) {
		char *value = at + sizeof(mark), *stop;
		_cleanup_free_ char *copy = NULL;

		at += sizeof(mark) - 1;
		if (at == end || (*at != '\'' && *at != '"'))
			continue;
		stop = memchr(value, *at, (size_t)(end - value));
		if (!stop)
			break;
		copy = hv_xstrndup(value, (size_t)(stop - value));
		secrets_add(s, copy);
		explicit_bzero(copy, strlen(copy));
		if (packed) {
			memset(value, '*', (size_t)(stop - value));
			continue;
		}
		memmove(value, stop, (size_t)(end - stop));
		end -= stop - value;
	}
	return (size_t)(end - xml);
}

static void strip_definition(char *xml, struct secrets *s)
{
	if (xml && *xml) /* "" is read-only */
		xml[strip_xml(xml, strlen(xml), false, s)] = '\0';
}

static void strip_task(ProtobufCBinaryData *data, char *xml, struct secrets *s)
{
	if (data->len)
		strip_xml((char *)data->data, data->len, true, s);
	strip_definition(xml, s);
}

/* Input for cloud-init may hold passwords and keys. Its length is part of the digest. */
static void strip_cloud_init(Hv__VmTask *task)
{
	Hv__VmFiles *files =
	    task->create ? hv__vm_files__unpack(NULL, task->data.len, task->data.data) : NULL;

	if (!files)
		return;
	memset(files->user_data, '*', strlen(files->user_data));
	memset(files->network_config, '*', strlen(files->network_config));
	task->data.data = hv_xrealloc(task->data.data, hv__vm_files__get_packed_size(files) + 1, 1);
	task->data.len = hv__vm_files__pack(files, task->data.data);
	hv__vm_files__free_unpacked(files, NULL);
}

/* Returns the event without secrets, packed again. The caller frees. */
static uint8_t *strip_event(const ProtobufCBinaryData *in, struct secrets *s, size_t *ret_len)
{
	Hv__Event *ev = hv__event__unpack(NULL, in->len, in->data);
	Hv__Command *c = ev && ev->body_case == HV__EVENT__BODY_COMMAND ? ev->command : NULL;
	uint8_t *out;

	*ret_len = 0;
	/* Every node skips such an entry, and its secrets cannot be found: it is left out. */
	if (!ev)
		return hv_xcalloc(1, 1);
	drop_unknown(&ev->base);
	if (c && c->body_case == HV__COMMAND__BODY_FENCE_ADD)
		strip_pairs(c->fence_add->secrets, c->fence_add->n_secrets, s);
	if (c && c->body_case == HV__COMMAND__BODY_BACKUP_TARGET_ADD &&
	    c->backup_target_add->target) {
		strip_text(c->backup_target_add->target->password, s);
		strip_text(c->backup_target_add->target->secret_key, s);
	}
	if (c && c->body_case == HV__COMMAND__BODY_STORAGE_ADD && *c->storage_add->key)
		strip_text(c->storage_add->key, s);
	if (c && c->body_case == HV__COMMAND__BODY_VM_ADD)
		strip_definition(c->vm_add->xml, s);
	if (c && c->body_case == HV__COMMAND__BODY_VM_TASK)
		strip_task(&c->vm_task->data, c->vm_task->create ? c->vm_task->create->xml : NULL,
			   s);
	if (c && c->body_case == HV__COMMAND__BODY_VM_TASK)
		strip_cloud_init(c->vm_task);
	if (ev->body_case == HV__EVENT__BODY_OP_RESULT && ev->op_result->step) {
		Hv__StepResult *step = ev->op_result->step;

		strip_task(&step->data, step->definition ? step->definition->xml : NULL, s);
	}
	*ret_len = hv__event__get_packed_size(ev);
	out = hv_xcalloc(1, *ret_len + 1);
	hv__event__pack(ev, out);
	hv__event__free_unpacked(ev, NULL);
	return out;
}

/* States are kept without domain XML. An older one that has some is only searched for secrets. */
static void learn_passwords(const struct vm *vm, struct secrets *s)
{
	_cleanup_free_ char *xml = hv_xmemdup(vm->xml->data, vm->xml->len);

	strip_xml(xml, vm->xml->len, false, s);
	explicit_bzero(xml, vm->xml->len);
}

static uint8_t *strip_state(const struct image *image, struct secrets *s, size_t *ret_len)
{
	const char *why;
	struct cluster *c = brain_decode_to_show(image, &why);
	uint8_t *out;

	if (!c)
		return NULL;
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		for (size_t k = 0; k < n->n_devices; k++)
			for (size_t o = 0; o < n->devices[k]->n_secrets; o++)
				secrets_add(s, n->devices[k]->secrets[o].value);
	}
	for (size_t i = 0; i < cluster_backup_target_count(c); i++) {
		secrets_add(s, cluster_backup_target_at(c, i)->password);
		secrets_add(s, cluster_backup_target_at(c, i)->secret_key);
	}
	for (size_t i = 0; i < cluster_storage_count(c); i++)
		if (cluster_storage_at(c, i)->key)
			secrets_add(s, cluster_storage_at(c, i)->key);
	for (size_t i = 0; i < cluster_vm_count(c); i++)
		learn_passwords(cluster_vm_at(c, i), s);
	cluster_forget_secrets(c);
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
	Hv__HistoryEntry e;
	Hv__LogEntry log;
	Hv__EpochId epoch;
	_cleanup_free_ uint8_t *data = NULL;

	if (item->start)
		return export_start(x, item);
	e = *item->entry;
	log = *e.entry;
	data = strip_event(&log.data, x->secrets, &log.data.len);
	log.data.data = data;
	e.entry = &log;
	epoch = *log.epoch;
	log.epoch = &epoch;
	e.base.n_unknown_fields = log.base.n_unknown_fields = epoch.base.n_unknown_fields = 0;
	r.body_case = HV__HISTORY_RECORD__BODY_ENTRY;
	r.entry = &e;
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
		*ret_why = hv_xasprintf("a state in %s cannot be read", from);
		rc = HV_CORRUPT;
	}
	return rc;
}
