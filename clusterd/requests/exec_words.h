/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * exec_words.h - writes and reads GuestAccess.what of `vm exec`: "exec: PROGRAM ARGUMENT...".
 * Logs store this form, and hosts of other releases read it, so it must not change.
 */
#ifndef HV_CLUSTERD_REQUESTS_EXEC_WORDS_H
#define HV_CLUSTERD_REQUESTS_EXEC_WORDS_H

#include <protobuf-c/protobuf-c.h>

/* `request` is a valid, packed GuestExec. The caller frees. */
char *exec_words_of(ProtobufCBinaryData request);
/* The same without arguments, for GuestAccess.summary. */
char *exec_words_summary(ProtobufCBinaryData request);
/* For an entry without a summary: "exec: mysql -pSECRET" becomes "exec: mysql". Other texts stay. */
void exec_words_drop_arguments(char *what);

#endif
