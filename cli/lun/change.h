/* SPDX-License-Identifier: GPL-2.0-or-later */
/* change.h - the steps that the commands which write to a LUN have in common. Failures are reported. */
#ifndef HV_CLI_LUN_CHANGE_H
#define HV_CLI_LUN_CHANGE_H

#include "cli/lun/survey.h"
#include "storage/lvm/call.h"

struct lun_change {
	struct cli *cli;
	struct snapshot now;
	Hv__StorageAdd *stored;	   /* before the command; NULL: the storage is new */
	struct host_replies reply; /* of lun_change_call() */
};
void lun_change_done(struct lun_change *c);
#define _cleanup_change_ _cleanup_(lun_change_done)

/* Reads the storage that was typed, and checks the form of --lun. */
enum hv_rc lun_change_begin(struct lun_change *c, bool must_exist);
/* Prints a line of progress. */
void lun_change_step(const struct lun_change *c, const char *fmt, ...) _printf_(2, 3);
/* With `done` the answer is shown. */
enum hv_rc lun_change_commit(const struct lun_change *c, Hv__StorageAdd *add, const char *done);
/* Ends a dry run with the trial of that command. */
enum hv_rc lun_change_try(const struct lun_change *c, Hv__StorageAdd *add,
			  const Hv__ControlResponse *surveyed);
/* Calls the host's lun-server. A failure is left in c->reply, unreported. */
enum hv_rc lun_change_call(struct lun_change *c, const char *host, Hv__LunCall__Verb verb,
			   const char *wwid);
/*
 * Reports that failure. If the call has surely left this LUN as it was, the storage becomes what it was, too.
 */
enum hv_rc lun_change_undo(const struct lun_change *c, const Hv__StorageAdd *add, const char *wwid);
/* Compares the labels that the hosts see, and waits until each has the storage. */
enum hv_rc lun_change_await(const struct lun_change *c, const Hv__StorageAdd *add);
/* The result, for people. */
void lun_change_tell(const struct lun_change *c);
/* Both, and the result as JSON. */
enum hv_rc lun_change_finish(const struct lun_change *c, const Hv__StorageAdd *add);

#endif
