/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/pieces.h"

#include "base/frame_io.h"
#include "proto/api.h"
#include "proto/message.h"

#include <errno.h>
#include <jansson.h>
#include <string.h>

static bool send_all(int fd, Hv__ApiPiece piece, const uint8_t *data, size_t len, bool message)
{
	do {
		piece.data.data = (uint8_t *)data;
		piece.data.len = len < API_PIECE_MAX ? len : API_PIECE_MAX;
		data += piece.data.len;
		len -= piece.data.len;
		piece.more = message && len;
		if (!frame_send(fd, &piece.base, PIECE_WAIT_MS))
			return false;
	} while (len);
	return true;
}

bool pieces_send(int fd, const void *data, size_t len)
{
	return !len || send_all(fd, (Hv__ApiPiece)HV__API_PIECE__INIT, data, len, false);
}

bool pieces_send_message(int fd, const void *data, size_t len, bool text)
{
	Hv__ApiPiece piece = HV__API_PIECE__INIT;

	piece.text = text;
	return send_all(fd, piece, data, len, true);
}

bool pieces_send_json(int fd, json_t *message)
{
	_cleanup_free_ char *text = json_dumps(message, JSON_COMPACT);

	json_decref(message);
	return text && pieces_send_message(fd, text, strlen(text), true);
}

bool pieces_end(int fd)
{
	Hv__ApiPiece piece = HV__API_PIECE__INIT;

	piece.end = true;
	return frame_send(fd, &piece.base, PIECE_WAIT_MS);
}

struct reader {
	int fd;
	Hv__ApiPiece *piece;
	size_t taken;
};

static ssize_t read_pieces(void *cookie, char *to, size_t room)
{
	struct reader *r = cookie;
	size_t len;

	while (!r->piece || r->taken == r->piece->data.len) {
		if (r->piece && r->piece->end)
			return 0;
		message_freep(&r->piece);
		*r = (struct reader){.fd = r->fd};
		if (frame_receive(r->fd, &hv__api_piece__descriptor, PIECE_WAIT_MS, &r->piece) !=
		    HV_OK) {
			errno = ECONNRESET;
			return -1;
		}
	}
	len = r->piece->data.len - r->taken < room ? r->piece->data.len - r->taken : room;
	memcpy(to, r->piece->data.data + r->taken, len);
	r->taken += len;
	return (ssize_t)len;
}

static int close_pieces(void *cookie)
{
	struct reader *r = cookie;

	message_freep(&r->piece);
	free(r);
	return 0;
}

FILE *pieces_open(int fd)
{
	struct reader *r = hv_xcalloc(1, sizeof(*r));
	FILE *file;

	r->fd = fd;
	file = fopencookie(r, "r",
			   (cookie_io_functions_t){.read = read_pieces, .close = close_pieces});
	hv_assert(file);
	return file;
}

FILE *stream_to(ssize_t (*take)(void *user, const char *data, size_t len), void *user)
{
	FILE *file = fopencookie(user, "w", (cookie_io_functions_t){.write = take});

	hv_assert(file);
	return file;
}
