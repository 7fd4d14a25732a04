/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/summed.h"

#include "base/sha256.h"
#include "base/text.h"

static char *sum_of(const void *body, size_t len)
{
	uint8_t digest[SHA256_DIGEST_SIZE];

	sha256_of(body, len, digest);
	return hex_of(digest, sizeof(digest));
}

void *summed_pack(const struct summed_kind *kind, const ProtobufCMessage *message, size_t *ret_len)
{
	size_t len = protobuf_c_message_get_packed_size(message);
	_cleanup_free_ uint8_t *body = hv_xcalloc(len + 1, 1);
	_cleanup_free_ char *sum = sum_of(body, protobuf_c_message_pack(message, body));
	struct buffer file = {0};

	buffer_printf(&file, "%s%d ", kind->magic, kind->format);
	if (kind->has_length)
		buffer_printf(&file, "%zu ", len);
	buffer_printf(&file, "%s\n", sum);
	buffer_add(&file, body, len);
	*ret_len = file.len;
	return buffer_take(&file);
}

/* INT32_MAX is protobuf's limit. */
static bool next_number(char **rest, int64_t *ret)
{
	return *rest && hv_parse_number(strsep(rest, " "), 1, INT32_MAX, ret);
}

enum summed_result summed_read_head(const struct summed_kind *kind, const void *data, size_t len,
				    struct summed_head *ret)
{
	char line[SUMMED_HEAD_MAX + 1] = "", *rest = line + strlen(kind->magic), *end;

	*ret = (struct summed_head){0};
	if (len)
		memcpy(line, data, len < SUMMED_HEAD_MAX ? len : SUMMED_HEAD_MAX);
	if (!text_starts(line, kind->magic))
		return SUMMED_FOREIGN;
	end = memchr(line, '\n', SUMMED_HEAD_MAX);
	if (end)
		*end = '\0';
	else if (len < SUMMED_HEAD_MAX)
		return SUMMED_CUT;
	if (next_number(&rest, &ret->format) && ret->format > kind->format)
		return SUMMED_LATER;
	if (!ret->format || (kind->has_length && !next_number(&rest, &ret->body_len)) || !rest ||
	    !end || end - rest != SUMMED_DIGITS)
		return SUMMED_DAMAGED;
	memcpy(ret->sum, rest, SUMMED_DIGITS);
	ret->len = (size_t)(end + 1 - line);
	return SUMMED_OK;
}

bool summed_matches(const struct summed_head *head, const void *body, size_t len)
{
	_cleanup_free_ char *sum = sum_of(body, len);

	return (!head->body_len || (size_t)head->body_len == len) &&
	       memcmp(sum, head->sum, SUMMED_DIGITS) == 0;
}

void *summed_unpack(const struct summed_kind *kind, const ProtobufCMessageDescriptor *type,
		    ProtobufCBinaryData file)
{
	struct summed_head head;

	if (summed_read_head(kind, file.data, file.len, &head) != SUMMED_OK ||
	    !summed_matches(&head, file.data + head.len, file.len - head.len))
		return NULL;
	return protobuf_c_message_unpack(type, NULL, file.len - head.len, file.data + head.len);
}

void *summed_unpack_padded(const struct summed_kind *kind, const ProtobufCMessageDescriptor *type,
			   ProtobufCBinaryData block)
{
	struct summed_head head;

	if (summed_read_head(kind, block.data, block.len, &head) != SUMMED_OK ||
	    (size_t)head.body_len > block.len - head.len)
		return NULL;
	block.len = head.len + (size_t)head.body_len;
	return summed_unpack(kind, type, block);
}
