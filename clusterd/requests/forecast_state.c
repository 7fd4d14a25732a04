/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/forecast_state.h"

#include "proto/content_set.h"

static void add_content(Hv__ForecastState *m, struct content *content)
{
	if (content)
		m->contents[m->n_contents++] = (ProtobufCBinaryData){content->len, content->data};
}

static void add_contents_of(Hv__ForecastState *m, const struct vm *vm)
{
	add_content(m, vm->changes);
	add_content(m, vm->task ? vm->task->data : NULL);
}

/* Takes the image. */
static struct forecast_state *state_of(struct image *image)
{
	struct forecast_state *s = hv_xcalloc(1, sizeof(*s));
	Hv__ForecastState *m = &s->message;

	*s =
	    (struct forecast_state){.refs = 1, .image = image, .message = HV__FORECAST_STATE__INIT};
	m->record = (ProtobufCBinaryData){image->record_len, image->record};
	m->names = (ProtobufCBinaryData){image->n_contents * CONTENT_NAME_LEN, image_names(image)};
	m->contents = hv_xcalloc(image->n_contents, sizeof(*m->contents));
	return s;
}

struct forecast_state *forecast_state_new(const struct cluster *c)
{
	struct forecast_state *s = state_of(brain_encode(c));

	s->index = cluster_index(c);
	s->digest = cluster_digest(c);
	for (size_t i = 0; i < cluster_vm_count(c); i++)
		add_contents_of(&s->message, cluster_vm_at(c, i));
	return s;
}

struct forecast_state *forecast_state_of_excerpt(const struct cluster *c, const struct excerpt *e)
{
	struct forecast_state *s = state_of(brain_encode_excerpt(c, e));

	for (size_t i = 0; i < e->vms.count; i++)
		add_contents_of(&s->message, e->vms.items[i]);
	return s;
}

struct forecast_state *forecast_state_with_xml(const struct cluster *c)
{
	struct forecast_state *s = forecast_state_new(c);

	s->message.n_contents = 0;
	for (size_t i = 0; i < s->image->n_contents; i++)
		add_content(&s->message, s->image->contents[i]);
	return s;
}

struct forecast_state *forecast_state_ref(struct forecast_state *s)
{
	if (s)
		s->refs++;
	return s;
}

void forecast_state_unref(struct forecast_state *s)
{
	if (!s || --s->refs)
		return;
	free(s->message.names.data);
	free(s->message.contents);
	image_unref(s->image);
	free(s);
}

struct image *forecast_state_image(const Hv__ForecastState *m)
{
	size_t count = m->names.len / CONTENT_NAME_LEN;
	struct content **contents = hv_xcalloc(count, sizeof(struct content *));
	struct content_set sent = {0};

	for (size_t i = 0; i < m->n_contents; i++) {
		struct content *content = content_new(m->contents[i].data, m->contents[i].len);

		content_set_keep(&sent, content);
		content_unref(content);
	}
	for (size_t i = 0; i < count; i++) {
		const uint8_t *name = m->names.data + i * CONTENT_NAME_LEN;
		const struct content_slot *slot = content_set_find(&sent, name);

		contents[i] = slot ? content_ref(slot->content) : content_named(name);
	}
	content_set_clear(&sent);
	return image_new(hv_xmemdup(m->record.data, m->record.len), m->record.len, contents, count);
}
