/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/exec_words.h"

#include "base/utf8.h"
#include "proto/guest.pb-c.h"
#include "proto/message.h"

#include <stdio.h>
#include <string.h>

#define AUDIT_ARGV_MAX 320 /* leaves room in HV_TEXT_MAX for the user's name */

/* Printable characters only, and the borders of arguments stay visible. */
static void put_argument(FILE *out, const char *argument)
{
	const char *quote = !*argument || strchr(argument, ' ') ? "'" : "";

	fprintf(out, " %s", quote);
	for (const uint8_t *p = (const uint8_t *)argument; *p;) {
		uint32_t c = 0;
		size_t n = utf8_decode(p, &c);

		if (!n || unicode_is_control(c) || unicode_rearranges(c) || c == '\'' ||
		    c == '\\') {
			fprintf(out, "\\x%02x", *p++);
		} else {
			fwrite(p, 1, n, out);
			p += n;
		}
	}
	fputs(quote, out);
}

static char *words_of(ProtobufCBinaryData request, bool arguments)
{
	_cleanup_message_ Hv__GuestExec *exec =
	    message_unpack(&hv__guest_exec__descriptor, request);
	_cleanup_free_ char *words = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&words, &len);

	hv_assert(exec && out);
	/* A whole command line may have been given as the program. */
	if (!arguments && exec->n_argv)
		exec->argv[0][strcspn(exec->argv[0], " \t\n")] = '\0';
	for (size_t i = 0; i < exec->n_argv && (arguments || i == 0); i++)
		put_argument(out, exec->argv[i]);
	fclose(out);
	return hv_xasprintf("exec%s:%.*s%s", exec->input.len ? " with input" : "", AUDIT_ARGV_MAX,
			    words, len > AUDIT_ARGV_MAX ? " (truncated)" : "");
}

char *exec_words_of(ProtobufCBinaryData request)
{
	return words_of(request, true);
}

char *exec_words_summary(ProtobufCBinaryData request)
{
	return words_of(request, false);
}

void exec_words_drop_arguments(char *what)
{
	char *program = strstr(what, ": ");

	/* Also within quotes: a whole command line may have been given as the program. */
	if (program)
		program[2 + strcspn(program + 2, " ")] = '\0';
}
