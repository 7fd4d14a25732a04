/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/snapshot.h"

#include "resource/state/level.h"

#include <string.h>
#include <sys/prctl.h>

struct snapshot_part {
	uint8_t *data;
	size_t len;
	uint32_t total; /* parts of the snapshot */
};

static enum hv_rc fetch_part(struct cli *cli, uint32_t number, struct snapshot *s,
			     struct snapshot_part *part)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__SnapshotRequest query = HV__SNAPSHOT_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_SNAPSHOT;
	request.snapshot = &query;
	query.part = number;
	part->len = 0;
	for (bool more = true; more; query.offset = part->len) {
		_cleanup_response_ Hv__ControlResponse *r = NULL;
		enum hv_rc rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_SNAPSHOT, &r);
		ProtobufCBinaryData piece;

		if (rc != HV_OK)
			return rc;
		if (!s->cluster_name) {
			s->cluster_name = hv_xstrdup(r->snapshot->cluster);
			s->stale = r->stale;
			part->total = r->snapshot->parts;
		}
		piece = r->snapshot->data;
		part->data = hv_xrealloc(part->data, part->len + piece.len + 1, 1);
		if (piece.len)
			memcpy(part->data + part->len, piece.data, piece.len);
		part->len += piece.len;
		more = r->snapshot->more;
	}
	return HV_OK;
}

enum hv_rc snapshot_fetch(struct cli *cli, struct snapshot *ret)
{
	const char *why = "the cluster runs a later release than this program";
	struct snapshot_part part = {0};
	struct image *image;
	enum hv_rc rc;

	prctl(PR_SET_DUMPABLE, 0); /* the state has passwords */
	rc = fetch_part(cli, 0, ret, &part);
	image = image_new(steal_ptr(part.data), part.len,
			  hv_xcalloc(part.total + 1, sizeof(struct content *)), 0);
	for (uint32_t i = 1; rc == HV_OK && i < part.total; i++) {
		rc = fetch_part(cli, i, ret, &part);
		if (rc == HV_OK)
			image->contents[image->n_contents++] = content_new(part.data, part.len);
	}
	free(part.data);
	if (rc == HV_OK && brain_image_level(image) <= HV_LEVEL)
		ret->c = brain_decode(image, &why);
	image_unref(image);
	if (rc == HV_OK && !ret->c)
		return cli_fail(cli, HV_PROTOCOL, "hvcluster upgrade",
				"the cluster's state cannot be read: %s", why);
	return rc;
}

void snapshot_done(struct snapshot *s)
{
	cluster_free(s->c);
	free(s->cluster_name);
}
