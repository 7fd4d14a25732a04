/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * option_rows.h - the table of options, which options.c reads: one row for each enum option_id.
 */
#ifndef HV_CLI_PARSE_OPTION_ROWS_H
#define HV_CLI_PARSE_OPTION_ROWS_H

#include "cli/parse/options.h"

/* The type of the member of struct options: bool, text, uint32_t, int32_t or option_list. */
enum option_kind { FLAG, TEXT, U32, I32, LIST };

struct option_row {
	const char *name;
	char letter; /* 0: none */
	enum option_kind kind;
	size_t field;	  /* the member's offset */
	int64_t min, max; /* of a number; of a duration, in the unit of its type */
	const char *form; /* of its value (types.h); NULL for a FLAG */
	const char *help; /* NULL: a former name, which works and is not shown */
	bool loose;	  /* a choice counts in any case, and "" means the default */
};

extern const struct option_row option_rows[N_OPTIONS];

#endif
