/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * caller.h - command lines that the user of this process has not typed: a remote caller's, and
 * those that one command runs for its own work.
 *
 * Such a line passes the gate (gate.h). The files that it names are the caller's, and never this
 * host's.
 */
#ifndef HV_CLI_ACCESS_CALLER_H
#define HV_CLI_ACCESS_CALLER_H

#include "cli/cli.h"

/* The gate's verdict on a line that may run. */
struct passage {
	bool changes;	  /* it should go on if the caller leaves */
	bool reads_input; /* it may read its standard input */
	bool needs_input; /* it will, and even an empty one means something */
};

struct caller {
	enum role role;
	enum role granted; /* the highest on any project or VM */
	bool guest_admin;
	bool inner;	      /* a command has made the line (caller_run()) */
	bool only_judged;     /* the line ends behind the gate */
	bool has_input;	      /* else the standard input is empty, and "-" is refused */
	bool refuses_streams; /* commands whose output has no end, or any size */
	/* Writes the caller's file, or the value of its variable, to `fd`. NULL, or malloc'ed: why not. */
	char *(*read_file)(void *user, const char *name, int fd);
	char *(*read_variable)(void *user, const char *name, int fd); /* may be NULL */
	/* These may be NULL, if the caller cannot do that. */
	/* The file `path` is to become the caller's `name`. "-": the standard output is. */
	void (*expect_file)(void *user, const char *path, const char *name, bool overwrite);
	/* Feeds the caller's file to the standard input, and tells its size or 0. Else as read_file. */
	char *(*stream_file)(void *user, const char *name, uint64_t *ret_size);
	void (*passed)(void *user, const struct passage *passage);
	/* Each error that the command reports, also without --json. */
	/* `hint` may be worded (proto/wording.h). */
	void (*failed)(void *user, enum hv_rc rc, const char *text, const char *hint);
	void *user;
};

/*
 * A file, or a variable of the environment, that a document of the user names. It is the caller's
 * if `cli` has one. Both are otherwise as file_read_bytes() (file.h).
 */
enum hv_rc caller_read_file(struct cli *cli, const char *name, size_t max, char **ret_data,
			    size_t *ret_len, char **ret_why);
enum hv_rc caller_read_variable(struct cli *cli, const char *name, size_t max, char **ret_data,
				size_t *ret_len, char **ret_why);

/* The content of a file that an inner line names. */
struct given_file {
	const char *name, *data;
	size_t len;
};

struct inner_line {
	const char *const *words; /* without "hvcluster"; ends with NULL */
	const struct given_file *files;
	size_t n_files;
	FILE *out, *err;  /* NULL: what it prints there is dropped */
	bool only_judged; /* as in struct caller */
};
/*
 * Runs an ordinary command with the role of `outer`, and without a standard input. With
 * `ret_document` the words must have --json: *ret_document is then the last document, also of an
 * error, or NULL.
 */
enum hv_rc caller_run(struct cli *outer, const struct inner_line *line,
		      struct json_t **ret_document);

/* For a caller's read_file, from the files of a line. */
char *given_file_read(const struct inner_line *line, const char *name, int fd);
/* As cli_execute(), for words as in struct inner_line. */
int caller_run_words(struct cli *cli, const char *const *words, enum hv_rc *ret_rc);
/* The last of the JSON documents in a text, or NULL. *ret_count may be NULL. */
struct json_t *last_document(const char *text, size_t len, size_t *ret_count);

#endif
