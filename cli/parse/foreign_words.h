/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * foreign_words.h - words of Proxmox VE, virsh, pcs, Incus and Hyper-V, and their counterparts. They
 * give hints (suggest.c). Only the tables of synonyms run a command (synonym.h).
 *
 * `typed` is a row of words, in any case. Each word has its alternatives between '|', and '*' is
 * any word but an option or a noun. The longest match counts, and of equal ones the first.
 */
#ifndef HV_CLI_PARSE_FOREIGN_WORDS_H
#define HV_CLI_PARSE_FOREIGN_WORDS_H

#include <stdbool.h>

struct counterpart {
	const char *typed, *meant; /* NULL ends a table */
};

/* `meant` is a group, or "" for a word that adds nothing. The search goes on with the next word. */
extern const struct counterpart foreign_nouns[];
/* `meant` is a verb, which counts in the groups that have it. */
extern const struct counterpart foreign_verbs[];
/* `meant` is the hint. The further words are appended, unless it has a PLACEHOLDER or is a help. */
extern const struct counterpart foreign_phrases[];
/*
 * `meant` has the groups that may follow the group `typed`, as in "vm disk list". After any other
 * group a noun is a word of that group: "firewall rule" is no rule of placement.
 */
extern const struct counterpart noun_parts[];

/*
 * A word is a synonym only if it does the same in all those products, and no more or less harm. So
 * "vm delete" is none, which deletes the disks elsewhere, nor "vm poweroff" or "vm suspend". Scripts
 * come to rely on a synonym, so none is removed. Case counts.
 */
/* `meant` is a group. The plural of a group's own name needs no row. */
extern const struct counterpart synonym_nouns[];
/* `meant` is a title, or "" for words that must stay a hint. */
extern const struct counterpart synonym_phrases[];
/*
 * `typed` begins a line that would be refused, and `*` in it is any word but an option. `meant`
 * replaces these words, with $1 to $3 for the stars. The first row counts.
 */
extern const struct counterpart synonym_lines[];
struct synonym_verb {
	const char *groups; /* between '|'; "": each that has `meant` */
	const char *typed, *meant;
	bool plain; /* only without options that mean something else there */
};
/* The first row counts whose command exists. A "show" without an object is a "list". */
extern const struct synonym_verb synonym_verbs[];

enum option_counterpart {
	AS_OPTION, /* `meant` is its name, and counts in the commands that have it */
	AS_WORD,   /* the value is a word with one of the types in `meant`, likewise */
	AS_KEY,
	AS_COMMAND, /* `meant` takes the other words */
	AS_HINT,
	NEEDLESS,
	NEEDLESS_WORD, /* no option, but a word too many */
	OTHER_WORD,    /* no option, but another word for a choice */
};

/* A command's own option goes first, and then the first entry that applies (translate.c). */
struct foreign_option {
	const char *commands; /* titles between '|'; "": all */
	const char *typed;    /* without hyphens; "format=json" needs that value */
	enum option_counterpart how;
	const char *meant;
};
extern const struct foreign_option foreign_options[];
/* Here `typed` has its hyphens, and AS_OPTION also stands for a key of that name. */
extern const struct foreign_option synonym_options[];

#endif
