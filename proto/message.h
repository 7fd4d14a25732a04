/* SPDX-License-Identifier: GPL-2.0-or-later */
/* message.h - builds messages on the heap, so that protobuf_c_message_free_unpacked() frees them. */
#ifndef HV_PROTO_MESSAGE_H
#define HV_PROTO_MESSAGE_H

#include "base/base.h"

#include <protobuf-c/protobuf-c.h>

static inline void *message_new(const ProtobufCMessageDescriptor *type)
{
	void *message = hv_xcalloc(1, type->sizeof_message);

	protobuf_c_message_init(type, message);
	return message;
}
#define MESSAGE_NEW(type) message_new(&hv__##type##__descriptor)

/* Appends to a repeated field of strings or messages, which takes the item. */
#define MESSAGE_APPEND(m, field, item)                                                             \
	do {                                                                                       \
		(m)->field = hv_xrealloc((m)->field, (m)->n_##field + 1, sizeof(void *));          \
		(m)->field[(m)->n_##field++] = (item);                                             \
	} while (0)

/* Replaces a string field with a copy of `text`. */
static inline void message_set(char **field, const char *text)
{
	if (*field != protobuf_c_empty_string)
		free(*field);
	*field = hv_xstrdup(text);
}

/* The caller frees `data`. */
static inline ProtobufCBinaryData message_pack(const ProtobufCMessage *message)
{
	uint8_t *data = hv_xcalloc(1, protobuf_c_message_get_packed_size(message) + 1);

	return (ProtobufCBinaryData){protobuf_c_message_pack(message, data), data};
}

/* NULL: malformed. */
static inline void *message_unpack(const ProtobufCMessageDescriptor *type,
				   ProtobufCBinaryData packed)
{
	return protobuf_c_message_unpack(type, NULL, packed.len, packed.data);
}

static inline void *message_copy(const ProtobufCMessage *message)
{
	ProtobufCBinaryData packed = message_pack(message);
	void *copy = message_unpack(message->descriptor, packed);

	free(packed.data);
	return copy;
}

static inline void message_freep(void *message)
{
	protobuf_c_message_free_unpacked(*(void **)message, NULL);
}
#define _cleanup_message_ _cleanup_(message_freep)

#endif
