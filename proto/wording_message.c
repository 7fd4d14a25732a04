/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A worded text as a message. Apart from wording.c, which programs without libprotobuf-c use too. */
#include "base/text.h"
#include "proto/message.h"
#include "proto/wording_mark.h"

/* A message has room for a long text only once. */
static bool is_worth_parts(const char *worded)
{
	return wording_has_marks(worded) && strlen(worded) <= 2 * HV_TEXT_MAX;
}

static Hv__WordingPart *part_new(const struct part *part)
{
	Hv__WordingPart *item = MESSAGE_NEW(wording_part);

	item->kind = part->kind;
	item->text = hv_xstrndup(part->text, part->len);
	return item;
}

Hv__Wording *wording_new(const char *text, const char *hint)
{
	bool has_text = is_worth_parts(text), has_hint = is_worth_parts(hint);
	Hv__Wording *w = has_text || has_hint ? MESSAGE_NEW(wording) : NULL;
	struct part part;

	while (has_text && wording_next(&text, &part))
		MESSAGE_APPEND(w, text, part_new(&part));
	while (has_hint && wording_next(&hint, &part))
		MESSAGE_APPEND(w, hint, part_new(&part));
	return w;
}

void wording_drop(Hv__Wording **w)
{
	if (*w)
		hv__wording__free_unpacked(steal_ptr(*w), NULL);
}

static char *joined(Hv__WordingPart *const *parts, size_t count, const char *plain)
{
	_cleanup_buffer_ struct buffer worded = {0};
	_cleanup_free_ char *spelled = NULL;

	if (!plain)
		return NULL;
	for (size_t i = 0; i < count; i++) {
		_cleanup_free_ char *text = wording_disarm(hv_xstrdup(parts[i]->text));

		buffer_printf(&worded, "%c%c%s", MARK,
			      is_kind(parts[i]->kind) ? (int)parts[i]->kind : PART_WORDS, text);
	}
	spelled = wording_plain(worded.data);
	return spelled && strcmp(spelled, plain) == 0 ? buffer_take(&worded)
						      : wording_disarm(hv_xstrdup(plain));
}

char *wording_text(const Hv__Wording *w, const char *plain)
{
	return joined(w ? w->text : NULL, w ? w->n_text : 0, plain);
}

char *wording_hint(const Hv__Wording *w, const char *plain)
{
	return joined(w ? w->hint : NULL, w ? w->n_hint : 0, plain);
}
