/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cli.h - what every command of the hvcluster program works with.
 *
 * A command is a row in command_rows.h and a function that returns a result code, whose exit status
 * the program ends with. Results go to cli->out, all else (errors, notices, progress when
 * --json took the output) to cli->err. An error is said once, by cli_fail(), where it can be
 * explained:
 *
 *     hvcluster: CAUSE
 *       try: NEXT COMMAND
 */
#ifndef HV_CLI_CLI_H
#define HV_CLI_CLI_H

#include "proto/wording.h"
#include "base/client.h"
#include "cli/parse/options.h"
#include "proto/control.pb-c.h"
#include "proto/role.h"

#define CLI_ARGS_MAX 8
#define CLI_EXEC_ARGS_MAX 64 /* of `vm exec` and `backups job add`, which have the most */

struct cli;
struct caller;
struct json_t;
struct loss;

/* A command that shows a list (list.c). */
struct list_view {
	int request;	     /* enum Hv__ControlRequest__BodyCase; the answer has the same number */
	const char *columns; /* as in table_init(), each with the item's field */
	const char *empty;   /* the text for an empty list */
};

/* A command about a VM or node that needs no more than its name (ask.c). */
struct ask {
	int command;	  /* enum Hv__Command__BodyCase */
	const char *done; /* "reset": what the object is afterwards */
};

/* How a command runs for several VMs (vm/bulk.h). */
struct bulk_verb {
	const char *done;   /* "started"; NULL: the command is not run so */
	const char *states; /* to which --all and --tag apply; after '!': to which they do not */
	int order;	    /* 1: VMs go before those that depend on them; -1: after them */
	bool asks;	    /* also if no data is lost */
};

/* With this option a command sends another request than its row says. */
struct variant {
	enum option_id option;
	struct request_kind sends;
};

#define NO_TERMINAL TERMINAL_ONLY("there is no terminal to ask on; ")

#define VM_KEYS ":vm"
#define CLUSTER_KEYS ":cluster"

struct command {
	const char *group;   /* "vm", or "" */
	const char *name;    /* "start", or two words: "job add" */
	const char *words;   /* of the synopsis, without the options: "HOST DEVICE" */
	const char *summary; /* one line */
	const char *details; /* for help; may be NULL */
	unsigned min_args, max_args;
	const enum option_id *options; /* OPTIONS(), or NULL */
	struct request_kind sends;     /* the request that decides who may run it (permitted.c) */
	enum hv_rc (*run)(struct cli *cli);
	struct list_view list;					 /* for cmd_list() */
	struct ask ask;						 /* for cmd_ask() */
	enum hv_rc (*loses)(struct cli *cli, struct loss *loss); /* confirm.h; may be NULL */

	/* A row may end with these members, by name. */
	const ProtobufCMessageDescriptor *answer; /* of --json (schema.h) */
	const char *keys; /* VM_KEYS, CLUSTER_KEYS, or a device's between commas (keys.h) */
	/* For more than `max_args` words, if a second command cannot take the rest. */
	const char *too_many_hint;
	struct bulk_verb many;
	struct variant variant;
	struct request_kind bare; /* is enough without optional words and options */
	bool own_files;	       /* LOCAL_ROOT, but any user may run it on files that they can open */
	bool waits;	       /* with or without --wait */
	bool waits_by_default; /* unless --no-wait is given */
	/* Harmless without --yes or --force, so advice may offer it as a button (advice.h). */
	bool gentle;
	/* For remote callers (caller.h): */
	bool by_grant; /* a role on its VM is enough, too (gate_grants.c) */
	bool remote; /* LOCAL_ROOT, but any host will do, so an administrator's token may run it */
	bool reads_input; /* also if no word and no option is "-" */
	bool streams;	  /* its FILE or OUTPUT has any size, and travels as a standard stream */
};

struct cli {
	const char *service; /* HV_IPC_NAME, or a test's */
	const struct command *command;
	const struct caller *caller; /* caller.h; NULL: the user of this process has typed it */
	const char *first_word;	     /* of the command, as it was typed; may be NULL */
	char *other_meaning; /* the hint if the words are refused: command_suggest(); may be NULL */
	struct options options;
	const char *args[CLI_EXEC_ARGS_MAX + 1]; /* those that were not given are NULL */
	size_t n_args;
	char *paths[CLI_ARGS_MAX]; /* owns the words that path_words_resolve() has replaced */
	struct out out, err;
	FILE *in;
	struct client client;
	size_t object_width; /* the widest object so far, so that the column does not shrink */
	/* Further keys for the document of --json, also for that of an error; may be NULL. */
	struct json_t *json_extra;
	/* An array that takes the documents of json_show() in place of the output; may be NULL. */
	struct json_t *json_held;
	/* Takes the task of cli_task(), on the heap, in place of the cluster; may be NULL. */
	Hv__VmTask **task_held;
	Hv__Effects *effects; /* for the next document (output/effects.h); may be NULL */
	struct json_t *document, *notices; /* not printed yet (document.h); may be NULL */
	size_t document_flags;
	uint64_t sent_ms; /* when several operations were begun that share one --timeout; else 0 */
	bool agreed;	  /* a person has answered the question of confirm.h with yes */
	bool typed_marks; /* a word has a mark of proto/wording.h, so no hint's marks count */
	int exit_status;  /* not 0: replaces that of the command's result */
};

/*
 * The whole program: reads the command line, runs the command, returns the exit status. Does not
 * close its arguments.
 */
int cli_main(int argc, char **argv, const char *service, FILE *in, FILE *out, FILE *err);
/* The same for a `cli` that has only its service, caller and streams. *ret_rc may be NULL. */
int cli_execute(struct cli *cli, int argc, char **argv, enum hv_rc *ret_rc);

/*
 * Reports the cause and the next step (`hint` may be NULL or ""), with --json as {"error": ...}.
 * `hint` and `fmt` may be worded (proto/wording.h). Returns `rc`.
 */
enum hv_rc cli_fail(struct cli *cli, enum hv_rc rc, const char *hint, const char *fmt, ...)
    _printf_(4, 5);
/*
 * Checks a name that was typed. HV_BAD_INPUT: no object can have it, and that was reported. `what`:
 * "node", "VM", "device".
 */
enum hv_rc cli_check_name(struct cli *cli, const char *what, const char *name);
/*
 * The node that was given as word number `i` or as the value of an option, NULL for none. An
 * invalid name, or two nodes, are reported.
 */
enum hv_rc cli_node(struct cli *cli, size_t i, const char *option, const char **ret);
/*
 * The folder in which clusterd keeps its state; HVCLUSTER_STATE_DIR replaces the one that was
 * chosen when the program was built.
 */
const char *cli_state_dir(void);

/* ---- ask.c: requests. Failures are reported before they return. */
/* Asks a question; the answer's body is `expected` (enum Hv__ControlResponse__BodyCase). */
enum hv_rc cli_ask(struct cli *cli, Hv__ControlRequest *request, int expected,
		   Hv__ControlResponse **ret);
/* The second half of cli_ask(), for a caller of client_ask(). */
enum hv_rc cli_check_answer(struct cli *cli, enum client_result result,
			    const Hv__ControlResponse *response, int expected);
/*
 * A command, as the row of the table says: --wait waits for its operation, --json prints what came
 * of it. `subject` names the object ("vm web1"), `done` says it in the past ("started"), `look` is
 * the command that shows the object's state, for the hints. "will be started" and "not started"
 * follow from `done`, unless `accepted` and `failed` say it better.
 */
struct request_words {
	const char *subject, *done, *look;
	const char *accepted, *failed;
};
enum hv_rc cli_command(struct cli *cli, Hv__Command *command, const struct request_words *words);
/*
 * The first half of cli_command(), for a caller that tells the result itself. In a dry run both return
 * HV_TRIED (dry_run.h).
 */
enum hv_rc cli_send(struct cli *cli, Hv__Command *command, const struct request_words *words,
		    Hv__ControlResponse **ret);
/* cli_command() about the VM or node that was typed first. `view`: the command that shows it. */
enum hv_rc cli_change(struct cli *cli, Hv__Command *command, const char *view, const char *done);
/* The command that the row names, about the VM or node that was typed. */
enum hv_rc cmd_ask(struct cli *cli);
/* cmd_node.c: asks for the node that was typed; the answer has one. */
enum hv_rc cli_ask_node(struct cli *cli, Hv__ControlResponse **ret);
/* cmd_fence.c: asks for the fence devices of the host that was typed, or of all. */
enum hv_rc cli_ask_fence_devices(struct cli *cli, Hv__ControlResponse **ret);
/* cmd_vm_show.c: asks for the VM that was typed. */
enum hv_rc cli_ask_vm(struct cli *cli, bool xml, bool explain, Hv__ControlResponse **ret);
/* cmd_grant.c: checks the names after --project and --vm. */
enum hv_rc grant_scope_check(struct cli *cli);
/* vm/files.c: removes the VM that was typed, with its disks. */
enum hv_rc cli_delete_vm(struct cli *cli);
/*
 * Waits for an operation that is known by id, showing its progress. Success is told here, too,
 * unless it is to be told as JSON: then that is up to the caller, from *ret (an OpInfo).
 */
enum hv_rc cli_wait_op(struct cli *cli, uint64_t op, const struct request_words *words,
		       Hv__ControlResponse **ret);
/* cmd_host.c: cli_wait_op() for `fence host`. A host that has booted again counts as fenced. */
enum hv_rc cli_wait_fence(struct cli *cli, uint64_t op, const struct request_words *words,
			  Hv__ControlResponse **ret);
/* An interrupted wait writes a JSON error to `fd`, also within an inner or a bulk command. -1: none. */
void cli_document_interrupts(int fd);
/* As cli_wait_op(), but the caller tells the result: HV_OK also if the operation has failed. */
enum hv_rc cli_follow_op(struct cli *cli, uint64_t op, const struct request_words *words,
			 Hv__ControlResponse **ret);

void response_freep(Hv__ControlResponse **response);
#define _cleanup_response_ _cleanup_(response_freep)

/* ---- json.c: a message as JSON, keys as in proto/control.proto */
struct json_t *json_of(const ProtobufCMessage *message);
/* False for a set of codes (proto/code_list.h), whose bits are no interface. */
bool json_shows(const ProtobufCFieldDescriptor *field);
/* A string of any bytes, cleaned. */
struct json_t *json_text(const char *text);
/* Prints the object, with who answered and whether that may be old, and frees it. `lines`: on one
 * line. */
void json_show(struct cli *cli, const Hv__ControlResponse *response, struct json_t *object,
	       bool lines);
/*
 * Prints the last document of cli->json_held, if there is one and `rc` is HV_OK, with `changed` true
 * if any has it. Ends the holding, and returns `rc`.
 */
enum hv_rc json_release(struct cli *cli, enum hv_rc rc);
/* Prints a line for each VM, in one write: a tree of thousands of VMs takes too long. */
void json_show_vm_list(struct cli *cli, const Hv__ControlResponse *response,
		       const struct json_t *more);
/* As json_show(), for one key of the object. */
void json_show_part(struct cli *cli, const Hv__ControlResponse *response, struct json_t *object,
		    const char *key);

/* ---- tables that several commands show */
void show_vms(struct cli *cli, Hv__VmInfo *const *vms, size_t n, unsigned indent);
/* `more`, here and in json_show_vm_list(): an array with each VM's keys of --wide, or NULL. */
void show_vms_with(struct cli *cli, Hv__VmInfo *const *vms, size_t n, unsigned indent,
		   const struct json_t *more);
void show_nodes(struct cli *cli, Hv__NodeInfo *const *nodes, size_t n, unsigned indent);
void show_ops(struct cli *cli, Hv__OpInfo *const *ops, size_t n, unsigned indent);
void show_events(struct cli *cli, Hv__EventInfo *const *events, size_t n, unsigned indent);
void show_devices(struct cli *cli, Hv__FenceDeviceInfo *const *devices, size_t n, unsigned indent);
void show_rules(struct cli *cli, Hv__RuleInfo *const *rules, size_t n, unsigned indent);
/* Warns that the answer may be old, if it may. */
void show_stale(struct cli *cli, const Hv__ControlResponse *response);
/* "drain of host2", "migration of web1 to host3" */
char *op_title(const Hv__OpInfo *op);
/* Has it ended with a loss or a risk that is no failure? */
bool op_warns(const Hv__OpInfo *op);
/* Was the VM as requested already? */
bool op_is_unchanged(const Hv__OpInfo *op);
/* Everything unusual about a node, or "". The caller frees. */
char *node_remark(const Hv__NodeInfo *n);
/* A host's state for people, who call manager-down "apart". */
const char *node_state_word(const Hv__NodeInfo *n);
/* permitted.c: the commands that the user who asked may run, as a JSON array. */
struct json_t *permitted_commands(const Hv__StatusResponse *s);

/* ---- list.c: answers that are lists */
/*
 * Asks for a list page after page and puts the pages together. `query` is the body of the request
 * (its field `after` is used), `body` its number, which is the one of the answer, too.
 */
enum hv_rc cli_ask_list(struct cli *cli, int body, ProtobufCMessage *query,
			Hv__ControlResponse **ret);
/* The same for a list that the command can do without: a failure is not reported. */
enum hv_rc cli_ask_list_quietly(struct cli *cli, int body, ProtobufCMessage *query,
				Hv__ControlResponse **ret);
/*
 * The same, with the request filled from the command line: words and options fill the fields of the
 * same name.
 */
enum hv_rc cli_ask_typed(struct cli *cli, int body, Hv__ControlResponse **ret);
/* For a `show`, drops from the answer's list all but the item that was typed; else does nothing. */
enum hv_rc cli_keep_shown(struct cli *cli, Hv__ControlResponse *response);
/* Reports that the command's noun has no object of the name that was typed. */
enum hv_rc cli_fail_unlisted(struct cli *cli);
/* The body of an answer. */
const ProtobufCMessage *response_body(const Hv__ControlResponse *response);
/* The list that the command's row describes: asked for with the command's words and options, shown
 * as a table or as JSON. */
enum hv_rc cmd_list(struct cli *cli);

/* ---- complete.c: offers for the last of these words, for the shell */
enum hv_rc complete(struct cli *cli, int argc, char **argv);

/* ---- the commands */
#define COMMAND(group, name, words, summary, details, least, most, options, sends, run, ...)       \
	enum hv_rc run(struct cli *cli);
#define DESTROYS(group, name, words, summary, details, least, most, options, sends, run, loses,    \
		 ...)                                                                              \
	enum hv_rc run(struct cli *cli);                                                           \
	enum hv_rc loses(struct cli *cli, struct loss *loss);
#define LIST(...)
#define VM_ASK(...)
#define NODE_ASK(...)
#include "cli/parse/command_rows.h"
#undef COMMAND
#undef DESTROYS
#undef LIST
#undef VM_ASK
#undef NODE_ASK

#endif
