/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/daemon/websocket.h"

#define FINAL 0x80
#define RESERVED 0x70
#define OPCODE 0x0f
#define MASKED 0x80
#define LENGTH 0x7f
#define SHORT_MAX 125 /* also of a control frame */
#define LENGTH_IN_2_BYTES 126
#define LENGTH_IN_8_BYTES 127

static void unmask(uint8_t *data, size_t len, const uint8_t mask[4], size_t at)
{
	for (size_t i = 0; i < len; i++)
		data[i] ^= mask[(at + i) % 4];
}

static bool frame_is_valid(const struct websocket_reader *r, const uint8_t *head)
{
	unsigned opcode = head[0] & OPCODE;

	if (head[0] & RESERVED || !(head[1] & MASKED))
		return false;
	if (opcode >= WEBSOCKET_CLOSE)
		return opcode <= WEBSOCKET_PONG && head[0] & FINAL &&
		       (head[1] & LENGTH) <= SHORT_MAX;
	return opcode <= WEBSOCKET_BINARY && !opcode != !r->message;
}

static size_t take_payload(struct websocket_reader *r, uint8_t *bytes, size_t len, size_t most,
			   struct websocket_part *ret)
{
	len = len < most ? len : most;
	len = len < r->left ? len : (size_t)r->left;
	unmask(bytes, len, r->mask, r->mask_at);
	r->mask_at = (r->mask_at + len) % 4;
	r->left -= len;
	*ret = (struct websocket_part){r->message, bytes, len, r->left || !r->final};
	if (!ret->more)
		r->message = WEBSOCKET_CONTINUATION;
	return len;
}

ptrdiff_t websocket_read(struct websocket_reader *r, uint8_t *bytes, size_t len, size_t most,
			 struct websocket_part *ret)
{
	enum websocket_opcode opcode;
	size_t mask_at, head;
	uint64_t size;

	if (r->left)
		return (ptrdiff_t)take_payload(r, bytes, len, most, ret);
	if (len < 2)
		return 0;
	if (!frame_is_valid(r, bytes))
		return -1;
	opcode = bytes[0] & OPCODE;
	size = bytes[1] & LENGTH;
	mask_at = size == LENGTH_IN_8_BYTES ? 10 : size == LENGTH_IN_2_BYTES ? 4 : 2;
	head = mask_at + sizeof(r->mask);
	if (len < head)
		return 0;
	for (size_t i = 2; i < mask_at; i++)
		size = (i == 2 ? 0 : size << 8) | bytes[i];
	if (size > INT64_MAX)
		return -1;
	if (opcode >= WEBSOCKET_CLOSE) {
		if (len - head < size)
			return 0;
		unmask(bytes + head, (size_t)size, bytes + mask_at, 0);
		*ret = (struct websocket_part){opcode, bytes + head, (size_t)size, false};
		return (ptrdiff_t)(head + size);
	}
	*r = (struct websocket_reader){
	    .message = opcode ? opcode : r->message, .left = size, .final = bytes[0] & FINAL};
	memcpy(r->mask, bytes + mask_at, sizeof(r->mask));
	return (ptrdiff_t)(head + take_payload(r, bytes + head, len - head, most, ret));
}

void websocket_put(struct buffer *out, enum websocket_opcode opcode, bool final, const void *data,
		   size_t len)
{
	const uint8_t head[] = {(uint8_t)(opcode | (final ? FINAL : 0)),
				(uint8_t)(len > SHORT_MAX ? LENGTH_IN_2_BYTES : len),
				(uint8_t)(len >> 8), (uint8_t)len};

	hv_assert(len <= UINT16_MAX);
	buffer_add(out, head, len > SHORT_MAX ? 4 : 2);
	if (len)
		buffer_add(out, data, len);
}

void websocket_put_close(struct buffer *out, unsigned code)
{
	const uint8_t bytes[] = {(uint8_t)(code >> 8), (uint8_t)code};

	websocket_put(out, WEBSOCKET_CLOSE, true, bytes, sizeof(bytes));
}
