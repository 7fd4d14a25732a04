/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * foreign_words.h - words of Proxmox VE, virsh, pcs, Incus and Hyper-V, and their counterparts. They
 * give hints (suggest.c), and never run a command.
 *
 * `typed` is a row of words, in any case. Each word has its alternatives between '|', and '*' is
 * any word but an option or a noun. The longest match counts, and of equal ones the first.
 */
#ifndef HV_CLI_FOREIGN_WORDS_H
#define HV_CLI_FOREIGN_WORDS_H

struct counterpart {
	const char *typed, *meant; /* NULL ends a table */
};

/* `meant` is a group, or "" for a word that adds nothing. The search goes on with the next word. */
extern const struct counterpart foreign_nouns[];
/* `meant` is a verb, which counts in the groups that have it. */
extern const struct counterpart foreign_verbs[];
/* `meant` is the hint. The further words are appended, unless it has a PLACEHOLDER or is a help. */
extern const struct counterpart foreign_phrases[];

#endif
