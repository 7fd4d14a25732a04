/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/iscsi.h"

#include "base/child.h"
#include "base/file.h"
#include "base/text.h"
#include "base/utf8.h"
#include "proto/ids.h"
#include "proto/message.h"
#include "storage/lvm/sysfs.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/random.h>
#include <unistd.h>

#define PATIENCE_MS 45000
#define BOOT_MS 150000
#define OUTPUT_MAX (256 << 10)
#define WORDS_MAX 40
/* Debian 12 has them in /etc, and 13 in /var/lib. */
#define RECORD_FOLDERS "{/etc,/var/lib}/iscsi"

/* iscsiadm's exit statuses. */
enum {
	CANNOT_CONNECT = 4,
	LOGIN_FAILED = 5,
	TIMED_OUT = 8,
	LOGIN_TIMED_OUT = 11,
	SESSION_EXISTS = 15,
	LOGIN_REFUSED = 19,
	NONE_FOUND = 21,
	NOT_AUTHORIZED = 24,
};

/* ---- sessions */

char *iscsi_portal_of(unsigned long session)
{
	_cleanup_free_ char *address =
	    sysfs_line("/sys/class/iscsi_connection/connection%lu:0/persistent_address", session);
	_cleanup_free_ char *port =
	    sysfs_line("/sys/class/iscsi_connection/connection%lu:0/persistent_port", session);

	if (!*address)
		return hv_xstrdup("");
	return strchr(address, ':') ? hv_xasprintf("[%s]:%s", address, port)
				    : hv_xasprintf("%s:%s", address, port);
}

struct iscsi_sessions iscsi_sessions(void)
{
	_cleanup_(globfree) glob_t names = sysfs_glob("/sys/class/iscsi_session/session*");
	struct iscsi_sessions all = {hv_xcalloc(names.gl_pathc + 1, sizeof(*all.at)),
				     names.gl_pathc};

	for (size_t i = 0; i < all.count; i++) {
		const unsigned long n =
		    strtoul(path_base(names.gl_pathv[i]) + strlen("session"), NULL, 10);
		_cleanup_free_ char *state =
		    sysfs_line("/sys/class/iscsi_session/session%lu/state", n);

		all.at[i] = (struct iscsi_session){
		    n, iscsi_portal_of(n),
		    sysfs_line("/sys/class/iscsi_session/session%lu/targetname", n),
		    strcmp(state, "LOGGED_IN") == 0};
	}
	return all;
}

void iscsi_sessions_done(struct iscsi_sessions *all)
{
	for (size_t i = 0; i < all->count; i++) {
		free(all->at[i].portal);
		free(all->at[i].target);
	}
	free(all->at);
}

bool iscsi_has_other_secret(const struct iscsi_session *s, const Hv__ArrayAdd *array)
{
	_cleanup_free_ char *own =
	    sysfs_line("/sys/class/iscsi_session/session%lu/password", s->number);

	return *array->secret && strcmp(own, array->secret) != 0;
}

char *iscsi_initiator(void)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/etc/iscsi/initiatorname.iscsi", sysfs_root);
	_cleanup_free_ char *text = file_load(path, OUTPUT_MAX, NULL);

	for (char *rest = text, *line; (line = strsep(&rest, "\r\n"));) {
		const char *name = text_after(line, "InitiatorName=");

		if (name && iscsi_target_valid(name))
			return hv_xstrdup(name);
	}
	return hv_xstrdup("");
}

/* ---- iscsiadm */

bool iscsi_fail(struct iscsi_failure *f, const char *state, const char *fmt, ...)
{
	va_list ap;

	if (f->state)
		return false;
	f->state = state;
	va_start(ap, fmt);
	vsnprintf(f->why, sizeof(f->why), fmt, ap);
	va_end(ap);
	hv_text_flatten(utf8_clean(f->why));
	return false;
}

static struct child *start(const char *const *argv, uint32_t ms)
{
	return child_start(&(struct child_spec){.argv = argv,
						.in = CHILD_NOTHING,
						.out = CHILD_KEEP,
						.err = CHILD_KEEP,
						.output_max = OUTPUT_MAX,
						.timeout_ms = ms});
}

static int status_of(const char *const *argv, uint32_t ms)
{
	_cleanup_child_ struct child *c = start(argv, ms);

	return child_wait(c, CHILD_FOREVER)->status;
}
#define ISCSIADM(...) ((const char *const[]){"iscsiadm", __VA_ARGS__, NULL})

/* Each try repeats the same lines. */
static char *reasons_of(char *errors)
{
	struct buffer said = {0};

	for (const char *line; (line = strsep(&errors, "\n"));) {
		const char *rest = text_after(line, "iscsiadm: ");

		line = rest ? rest : line;
		if (*line && !(said.len && strstr(said.data, line)))
			buffer_join(&said, "; ", "%s", line);
	}
	return buffer_take(&said);
}

static bool note_failure(const struct child_result *r, struct iscsi_failure *f)
{
	_cleanup_free_ char *said = reasons_of(r->errors);

	if (r->end == CHILD_NOT_STARTED)
		return iscsi_fail(f, "failed", "iscsiadm cannot be run (%s): install open-iscsi",
				  strerror(r->code));
	if (r->end == CHILD_TIMED_OUT)
		return iscsi_fail(f, "unreachable", "it does not answer");
	switch (r->status) {
	case CANNOT_CONNECT:
	case TIMED_OUT:
	case LOGIN_TIMED_OUT:
		return iscsi_fail(f, "unreachable", "%s", said);
	case LOGIN_FAILED:
	case LOGIN_REFUSED:
	case NOT_AUTHORIZED:
		return iscsi_fail(f, "refused", "%s", said);
	default:
		return iscsi_fail(f, "failed", "%s", *said ? said : "iscsiadm has failed");
	}
}

/* `harmless` is a further status that counts as success. `ret_output` may be NULL. */
static bool run(const char *const *argv, int harmless, char **ret_output, struct iscsi_failure *f)
{
	_cleanup_child_ struct child *c = start(argv, PATIENCE_MS);
	const struct child_result *r = child_wait(c, CHILD_FOREVER);

	if (r->status && r->status != harmless)
		return note_failure(r, f);
	if (ret_output)
		*ret_output = hv_xstrdup(r->output);
	return true;
}

/* clusterd's children may not load modules. The host gets its name at iscsid's first start. */
static void start_services(void)
{
	_cleanup_(globfree) glob_t module = sysfs_glob("/sys/module/iscsi_tcp");
	_cleanup_(globfree) glob_t systemd = sysfs_glob("/run/systemd/system");
	_cleanup_free_ char *name = iscsi_initiator();

	if (systemd.gl_pathc && (!module.gl_pathc || !*name))
		status_of((const char *const[]){"systemctl", "start", "modprobe@iscsi_tcp.service",
						"iscsid.service", NULL},
			  PATIENCE_MS);
}

/* ---- records */

/* iscsiadm would take a temporary file beside a record for another record. */
static bool put_secret_in(const char *folder, const char *path, const char *mark,
			  const char *secret)
{
	_cleanup_free_ char *text = file_load(path, OUTPUT_MAX, NULL), *changed = NULL;
	_cleanup_free_ char *next = hv_xasprintf("%s/.%s", folder, mark);
	const char *at = text ? strstr(text, mark) : NULL;

	if (!at)
		return false;
	changed = hv_xasprintf("%.*s%s%s", (int)(at - text), text, secret, at + strlen(mark));
	if (file_replace(next, changed, strlen(changed), &(struct file_options){.mode = 0600}) &&
	    file_rename(next, path, 0))
		return true;
	unlink(next);
	return false;
}

/* iscsiadm takes values only as arguments, which every user can see. So it gets a random mark, which is replaced here. */
static bool put_secret(const char *mark, const char *secret, struct iscsi_failure *f)
{
	_cleanup_(globfree) glob_t folders = sysfs_glob(RECORD_FOLDERS);
	bool is_put = false;

	for (size_t i = 0; i < folders.gl_pathc; i++) {
		const char *folder = folders.gl_pathv[i];
		_cleanup_(globfree) glob_t files =
		    sysfs_glob("%s/{nodes/*/*,nodes/*/*/*,send_targets/*/st_config}",
			       folder + strlen(sysfs_root));

		for (size_t k = 0; k < files.gl_pathc; k++)
			is_put |= put_secret_in(folder, files.gl_pathv[k], mark, secret);
	}
	return is_put ||
	       iscsi_fail(f, "failed", "the secret cannot be put into open-iscsi's record");
}

/* `words` end with further settings. The keys of CHAP begin with `prefix`. */
static bool update(const char *const *words, const char *prefix, const Hv__ArrayAdd *array,
		   struct iscsi_failure *f)
{
	_cleanup_free_ char *method = hv_xasprintf("--name=%s.auth.authmethod", prefix);
	_cleanup_free_ char *user = hv_xasprintf("--name=%s.auth.username", prefix);
	_cleanup_free_ char *password = hv_xasprintf("--name=%s.auth.password", prefix);
	_cleanup_free_ char *mark = NULL;
	const char *argv[WORDS_MAX] = {0};
	uint8_t random_bytes[8];
	size_t n = 0;

	hv_assert(getrandom(random_bytes, sizeof(random_bytes), 0) == sizeof(random_bytes));
	mark = hex_of(random_bytes, sizeof(random_bytes));
	while (*words)
		argv[n++] = *words++;
	if (*array->user) {
		const char *const chap[] = {method,	 "-v",	   "CHAP", user, "-v",
					    array->user, password, "-v",   mark};

		memcpy(argv + n, chap, sizeof(chap));
	}
	return run(argv, 0, NULL, f) && (!*array->user || put_secret(mark, array->secret, f));
}

bool iscsi_record(const Hv__ArrayAdd *array, const char *portal, const char *target,
		  struct iscsi_failure *f)
{
#define NODE(...) ISCSIADM("-m", "node", "-T", target, "-p", portal, __VA_ARGS__)
	if (status_of(NODE("-o", "show"), PATIENCE_MS) != 0 && !run(NODE("-o", "new"), 0, NULL, f))
		return false;
	return update(NODE("-o", "update", "--name=node.startup", "-v", "manual",
			   "--name=node.conn[0].startup", "-v", "manual",
			   "--name=node.session.initial_login_retry_max", "-v", "1"),
		      "node.session", array, f);
#undef NODE
}

#define DISCOVERY(portal, ...) ISCSIADM("-m", "discoverydb", "-t", "st", "-p", portal, __VA_ARGS__)

/* Deleting the record would take along those of other portals that were found by hand. */
void iscsi_forget_discovery(const char *portal)
{
	status_of(DISCOVERY(portal, "-o", "new"), PATIENCE_MS);
}

void iscsi_forget_target(const char *portal, const char *target)
{
	status_of(ISCSIADM("-m", "node", "-T", target, "-p", portal, "-o", "delete"), PATIENCE_MS);
}

/* ---- logging in */

bool iscsi_read_targets(char *lines, const Hv__ArrayAdd *array, const char *portal,
			Hv__ArrayAdd *found, struct iscsi_failure *f)
{
	_cleanup_buffer_ struct buffer elsewhere = {0};

	texts_set(&found->targets, &found->n_targets, NULL, 0);
	for (char *target; (target = strsep(&lines, "\n"));) {
		const char *at = strsep(&target, ",");

		strsep(&target, " ");
		if (!target || !iscsi_target_valid(target) || !portal_valid(at) ||
		    (array->n_targets && !texts_have(array->targets, array->n_targets, target)))
			continue;
		if (strcmp(at, portal) == 0)
			MESSAGE_APPEND(found, targets, hv_xstrdup(target));
		else if (!elsewhere.len || !strstr(elsewhere.data, at))
			buffer_join(&elsewhere, ", ", "%s", at);
	}
	if (found->n_targets)
		return true;
	if (elsewhere.len)
		return iscsi_fail(f, "refused", "it serves no target itself, and names %s for that",
				  elsewhere.data);
	return iscsi_fail(f, "refused", "it offers this host %s: allow the host on the array",
			  array->n_targets ? "none of the named targets" : "no target");
}

bool iscsi_discover(const Hv__ArrayAdd *array, const char *portal, Hv__ArrayAdd *found,
		    struct iscsi_failure *f)
{
	_cleanup_free_ char *lines = NULL;

	start_services();
	return run(DISCOVERY(portal, "-o", "new"), 0, NULL, f) &&
	       update(DISCOVERY(portal, "-o", "update", "--name=discovery.sendtargets.reopen_max",
				"-v", "1"),
		      "discovery.sendtargets", array, f) &&
	       run(DISCOVERY(portal, "--discover", "-o", "nonpersistent"), NONE_FOUND, &lines, f) &&
	       iscsi_read_targets(lines, array, portal, found, f);
}

bool iscsi_login(const char *portal, const char *target, struct iscsi_failure *f)
{
	return run(ISCSIADM("-m", "node", "-T", target, "-p", portal, "--login"), SESSION_EXISTS,
		   NULL, f);
}

bool iscsi_logout(const struct iscsi_session *s, struct iscsi_failure *f)
{
	_cleanup_free_ char *number = hv_xasprintf("%lu", s->number);

	return run(ISCSIADM("-m", "session", "-r", number, "--logout"), NONE_FOUND, NULL, f);
}

void iscsi_rescan(const struct iscsi_session *s)
{
	_cleanup_free_ char *number = hv_xasprintf("%lu", s->number);

	if (s->is_up)
		status_of(ISCSIADM("-m", "session", "-r", number, "--rescan"), PATIENCE_MS);
}

void iscsi_repeat_boot(void)
{
	status_of(ISCSIADM("-m", "node", "--loginall=automatic"), BOOT_MS);
}
