/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/backup_readers.h"

#include "clusterd/views/view_items.h"

static struct backup_reader *find(struct backup_readers *s, uint64_t client)
{
	for (size_t i = 0; i < BACKUP_READERS_MAX; i++)
		if (s->items[i].client == client)
			return &s->items[i];
	return NULL;
}

void backup_readers_drop(struct backup_readers *s, uint64_t client)
{
	struct backup_reader *own = find(s, client);

	if (!own)
		return;
	image_unref(own->image);
	*own = (struct backup_reader){0};
}

void backup_readers_done(struct backup_readers *s)
{
	for (size_t i = 0; i < BACKUP_READERS_MAX; i++)
		image_unref(s->items[i].image);
}

/* NULL: the image has no such piece. */
static Hv__SnapshotResponse *piece_of(const struct image *image, const Hv__SnapshotRequest *req)
{
	const uint8_t *data = image->record;
	size_t len = image->record_len;
	Hv__SnapshotResponse *piece;

	if (req->part > image->n_contents)
		return NULL;
	if (req->part) {
		data = image->contents[req->part - 1]->data;
		len = image->contents[req->part - 1]->len;
	}
	if (req->offset > len)
		return NULL;
	piece = hv_xcalloc(1, sizeof(*piece));
	hv__snapshot_response__init(piece);
	piece->parts = (uint32_t)image->n_contents + 1;
	piece->more = len - req->offset > VIEW_BYTES;
	piece->data.len = piece->more ? VIEW_BYTES : len - req->offset;
	piece->data.data = hv_xmemdup(data + req->offset, piece->data.len);
	return piece;
}

enum hv_rc backup_readers_read(struct backup_readers *s, uint64_t client, const struct view *v,
			       const Hv__SnapshotRequest *req, Hv__ControlResponse *r)
{
	struct backup_reader *own = find(s, client);

	if (req->part == 0 && req->offset == 0) {
		backup_readers_drop(s, client);
		own = find(s, 0);
		if (!own)
			return view_fail(r, HV_TRY_AGAIN, SAME_COMMAND " again",
					 "%d backups are being read on this host already",
					 BACKUP_READERS_MAX);
		*own = (struct backup_reader){client, brain_encode(v->c)};
	}
	r->snapshot = own ? piece_of(own->image, req) : NULL;
	if (!r->snapshot)
		return view_fail(r, HV_BAD_INPUT, NULL,
				 "this connection has no snapshot with such a part");
	r->body_case = HV__CONTROL_RESPONSE__BODY_SNAPSHOT;
	r->snapshot->cluster = view_str(v->cluster_name);
	if (!r->snapshot->more && req->part + 1 == r->snapshot->parts)
		backup_readers_drop(s, client);
	return HV_OK;
}
