/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * wording.h - a refusal declares what it is about, and which ways lead on. Pure.
 *
 * The macros below stand in the format or the hint of cli_fail(), answer_no(), view_fail() and their
 * like, and add nothing to what people read:
 *
 *     answer_no(HV_EXISTS, "another name" COMMA_OR OPT("--overwrite"), SUBJECT " exists", name)
 *
 * A hint that is one command line needs no macro.
 *
 * Each macro puts a mark before its part; a text with marks is "worded". A mark is a control character,
 * which the cluster's state does not take, and a byte that makes it invalid UTF-8, which JSON and XML do
 * not take. In a cause only the format's marks count, never those of its arguments.
 * Only the plain text is stored or shown. Between programs the parts travel beside it, as a Wording.
 */
#ifndef HV_PROTO_WORDING_H
#define HV_PROTO_WORDING_H

#include "base/base.h"
#include "proto/wording.pb-c.h"

#include <stdarg.h>

/* A mark's second byte. The numbers are sent, and never change. */
enum part_kind {
	PART_WORDS = 0x80,
	PART_SUBJECT = 0x81,
	PART_ABOUT = 0x82,
	PART_OPTION = 0x83,
	PART_LEAD = 0x84,
	PART_ADD = 0x85,
	PART_DROP = 0x86,
	PART_SAME = 0x87,
	PART_COMMAND = 0x88,
	PART_ADVICE = 0x89,
	PART_SHELL = 0x8a,
	PART_OR = 0x8b,
	PART_TERMINAL = 0x8c,
};
#define WORDING_PART(kind, text) "\x1f" kind text "\x1f\x80"

/* ---- what is at fault */
/* The argument that is the offending value: in quotes, the same cut to a length, and without quotes. */
#define SUBJECT "'" TYPED("%s") "'"
#define SUBJECT_CUT(most) "'" TYPED("%." #most "s") "'"
#define TYPED(conversion) WORDING_PART("\x81", conversion)
/* Not shown: the option ("--disk"), key ("memory="), word ("NAME") or value. It may have one "%s". */
#define ABOUT(name) WORDING_PART("\x82", name)

/* ---- an option of the refused command: "--force", "--as NAME" */
#define OPT(option) WORDING_PART("\x83", option)
/* Begins a cause. The page leaves it out where the cause stands at the option's field. */
#define LEAD_OPT(option) WORDING_PART("\x84", option ": ")
#define ADD_OPT(option) WORDING_PART("\x85", "add ") OPT(option)
#define GIVE_OPT(option) WORDING_PART("\x85", "give ") OPT(option)
#define LEAVE_OUT_OPT(option) WORDING_PART("\x86", "leave out ") OPT(option)
#define SAME_COMMAND WORDING_PART("\x87", "the same command")
#define SAME_WITH(option) SAME_COMMAND WORDING_PART("\x85", " with ") OPT(option)
#define SAME_WITHOUT(option) SAME_COMMAND WORDING_PART("\x86", " without ") OPT(option)

/* ---- a whole command line */
#define CMD(line) WORDING_PART("\x88", line)
#define QUOTED_CMD(line) CMD("'" line "'")
/* In a notice: the command is also its advice (cli/output/advice.h). */
#define SEE_CMD(line) "see " WORDING_PART("\x89", "'" line "'")
#define SHELL_CMD(line) WORDING_PART("\x8a", line)

/* ---- between the ways of a hint */
#define OR_ELSE WORDING_PART("\x8b", "; or ")
#define OR_COMMA WORDING_PART("\x8b", "; or, ")
#define COMMA_OR WORDING_PART("\x8b", ", or ")

/* Words that make sense only in a shell. */
#define TERMINAL_ONLY(words) WORDING_PART("\x8c", words)

/* Begins a format whose arguments are worded themselves, so their marks count. */
#define AS_WORDED "\x1e%s"

struct part {
	enum part_kind kind;
	const char *text; /* not terminated */
	size_t len;
};

/* Takes the next part that is not empty from a worded text. False: there is none. */
bool wording_next(const char **at, struct part *ret);
bool wording_has_marks(const char *text);

/* The caller frees these texts. */
char *wording_format(const char *fmt, ...) _printf_(1, 2);
char *wording_vformat(const char *fmt, va_list ap) _printf_(1, 0);
/* NULL for NULL. */
char *wording_plain(const char *worded);
/* The worded text again; one without marks if `w` is NULL or spells another text. NULL for NULL. */
char *wording_text(const Hv__Wording *w, const char *plain);
char *wording_hint(const Hv__Wording *w, const char *plain);

/* Of two worded texts, which may be NULL. NULL: neither has marks. */
Hv__Wording *wording_new(const char *text, const char *hint);
/* Frees it, and sets the pointer to NULL. */
void wording_drop(Hv__Wording **w);

#endif
