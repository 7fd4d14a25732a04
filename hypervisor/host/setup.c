/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/host/setup.h"

#include "base/clock.h"
#include "base/text.h"
#include "hypervisor/host/apparmor.h"
#include "hypervisor/migration/channels.h"
#include "pki/conf.h"
#include "proto/phrases.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define HOOKS "/etc/libvirt/hooks/qemu"
#define LOCKD_CONF "/etc/libvirt/qemu-lockd.conf"
#define HOOK_NAME "qemu-hook"

#define NAMES_US (2 * HV_US_PER_S) /* for all names together: DNS may not answer */

#define SAY(where, ...) snprintf(where, sizeof(where), __VA_ARGS__)
#define SAY_AT(where, at, ...) snprintf((where) + (at), sizeof(where) - (at), __VA_ARGS__)

/* ---- files */

static bool find_file(const char *root, const char *path, struct stat *ret)
{
	_cleanup_free_ char *full = hv_xasprintf("%s%s", root, path);

	return stat(full, ret) == 0;
}

/* When the daemon that reads qemu.conf and the hooks was started, by the time of its pid file. */
static bool libvirtd_since(const char *root, time_t *ret)
{
	static const char *const files[] = {"/run/virtqemud.pid", "/run/libvirtd.pid"};
	struct stat st;

	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		if (!find_file(root, files[i], &st))
			continue;
		*ret = st.st_mtime;
		return true;
	}
	return false;
}

static bool newer_than_libvirtd(const char *root, const struct stat *st)
{
	time_t since;

	return libvirtd_since(root, &since) && st->st_ctime > since;
}

/*
 * Does a program listen on the socket? Read from the kernel's table, because a connection would be
 * logged.
 */
static bool listens(const struct setup_place *place, const char *path)
{
	_cleanup_free_ char *sockets = hv_xasprintf("%s/unix", place->net);
	FILE *f = fopen(sockets, "re");
	char line[512], of[256];
	unsigned flags;
	bool found = false;

	while (f && !found && fgets(line, sizeof(line), f))
		found = sscanf(line, "%*s %*s %*s %x %*s %*s %*s %255s", &flags, of) == 2 &&
			flags & 0x10000 && strcmp(of, path) == 0;
	if (f)
		fclose(f);
	return found;
}

/* ---- the hook */

/* Finds the word in a script that names the hook: "exec /usr/sbin/hvcluster-qemu-hook ...". */
static bool called_by(const char *script, char *ret, size_t size)
{
	static const char around[] = " \t\n\"'";
	char head[4096];
	const char *at, *begin;
	FILE *f = fopen(script, "re");
	size_t n = f ? fread(head, 1, sizeof(head) - 1, f) : 0;

	if (f)
		fclose(f);
	head[n] = '\0';
	at = n > 2 && memcmp(head, "#!", 2) == 0 ? strstr(head, HOOK_NAME) : NULL;
	if (!at)
		return false;
	for (begin = at; begin > head && !strchr(around, begin[-1]);)
		begin--;
	snprintf(ret, size, "%.*s", (int)strcspn(begin, around), begin);
	return true;
}

struct hook {
	char path[HV_PATH_MAX + 1];    /* in libvirt's folder of hooks */
	char program[HV_PATH_MAX + 1]; /* the program that libvirtd runs for it */
	struct stat st;
};

/* Is the file a link to the hook program, or a script that calls it? */
static bool is_ours(const char *root, const char *path, struct hook *ret)
{
	char target[PATH_MAX], called[512];

	if (access(path, X_OK) != 0 || lstat(path, &ret->st) != 0 || !realpath(path, target))
		return false;
	if (!text_ends(target, HOOK_NAME)) {
		_cleanup_free_ char *full = NULL;

		if (!called_by(path, called, sizeof(called)))
			return false;
		/*
		 * If the script puts the path together when it runs, the script itself is judged.
		 */
		full = *called == '/' ? hv_xasprintf("%s%s", root, called) : hv_xstrdup(path);
		if (!realpath(full, target))
			SAY(target, "%s", full);
	}
	SAY(ret->path, "%.*s", HV_PATH_MAX, path + strlen(root));
	SAY(ret->program, "%.*s", HV_PATH_MAX, target + strlen(root));
	return true;
}

/* libvirt runs hooks/qemu, and all executable files in hooks/qemu.d. */
static bool find_hook(const char *root, struct hook *ret)
{
	_cleanup_free_ char *one = hv_xasprintf("%s" HOOKS, root),
			    *dir = hv_xasprintf("%s" HOOKS ".d", root);
	bool found = is_ours(root, one, ret);
	DIR *d = found ? NULL : opendir(dir);

	for (struct dirent *e = d ? readdir(d) : NULL; e && !found; e = readdir(d)) {
		_cleanup_free_ char *path = hv_xasprintf("%s/%s", dir, e->d_name);

		found = e->d_name[0] != '.' && is_ours(root, path, ret);
	}
	if (d)
		closedir(d);
	return found;
}

/* The commands that let libvirtd run the hook program; "": it may already. */
static char *permission(const struct setup_place *place)
{
	if (!apparmor_confines_libvirtd(place->root) ||
	    apparmor_lets_libvirtd_run(place->root, place->hook))
		return hv_xstrdup("");
	return hv_xasprintf("echo '%s PUx,' >>/etc/apparmor.d/local/usr.sbin.libvirtd; "
			    "apparmor_parser -r /etc/apparmor.d/usr.sbin.libvirtd; ",
			    place->hook);
}

/* A script may do more than call the hook program, so it is not replaced by a link. */
static void say_refused(const struct setup_place *place, const struct hook *hook,
			const char *before, struct setup_seen *s)
{
	static const char refused[] = "AppArmor does not let libvirtd run its hook";

	s->codes |= CODE_HOOK_REFUSED;
	if (S_ISLNK(hook->st.st_mode))
		SAY(s->hook,
		    "%s %.99s, so no VM " PHRASE_NO_STARTS "; %sln -sf %s %.99s; "
		    "systemctl restart libvirtd",
		    refused, hook->program, before, place->hook, hook->path);
	else
		SAY(s->hook, "%s %.99s, so no VM " PHRASE_NO_STARTS "; %scall %s instead in %.99s",
		    refused, hook->program, before, place->hook, hook->path);
}

static void look_at_hook(const struct setup_place *place, struct setup_seen *s)
{
	_cleanup_free_ char *before = permission(place);
	struct hook hook;

	if (!find_hook(place->root, &hook))
		SAY(s->hook,
		    "libvirt's hook is not installed: nobody refuses a copy of a VM that is "
		    "started by hand; %smkdir -p " HOOKS ".d; ln -s %s " HOOKS ".d/hvcluster; "
		    "systemctl restart libvirtd",
		    before, place->hook);
	else if (apparmor_confines_libvirtd(place->root) &&
		 !apparmor_lets_libvirtd_run(place->root, hook.program))
		say_refused(place, &hook, before, s);
	else if (newer_than_libvirtd(place->root, &hook.st))
		SAY(s->hook,
		    "libvirtd was started before its hook was installed, and does not call "
		    "it: systemctl restart libvirtd");
}

/* ---- certificates */

/* With socket activation libvirtd gets its sockets from systemd, and listen_tls does nothing. */
static bool has_tls_socket(const char *root)
{
	_cleanup_free_ char *mask = hv_xasprintf("%s/etc/systemd/system/libvirtd.socket", root);
	char target[16] = "";
	struct stat st;

	return find_file(root, "/run/systemd/system", &st) &&
	       find_file(root, "/lib/systemd/system/libvirtd-tls.socket", &st) &&
	       (readlink(mask, target, sizeof(target) - 1) < 0 || strcmp(target, "/dev/null") != 0);
}

/*
 * Reports nothing until libvirtd runs and has answered. Certificates come first, because libvirtd would not
 * start with a TLS socket without them.
 */
static void look_at_listener(const struct setup_place *place, const char *listeners,
			     struct setup_seen *s)
{
	static const char silent[] = "libvirtd takes no connections by TLS (port 16514), so no VM "
				     "can move here live; ";

	if (place->starting ||
	    (!listens(place, "/run/libvirt/libvirt-sock") &&
	     !listens(place, "/var/run/libvirt/libvirt-sock")) ||
	    addresses_listens(listeners, "", ADDRESSES_TLS_PORT))
		return;
	SAY(s->listener, "%s%s", silent,
	    has_tls_socket(place->root)
		? "systemctl enable libvirtd-tls.socket; systemctl stop libvirtd.socket libvirtd; "
		  "systemctl start libvirtd-tls.socket libvirtd"
		: "set listen_tls = 1 in " CONF_LIBVIRTD ", and start libvirtd with --listen");
}

static void look_at_certificates(const struct setup_place *place, const char *listeners,
				 struct setup_seen *s)
{
	_cleanup_free_ char *text = pki_fault(place->root, place->host, place->now_s);

	if (!text) {
		look_at_listener(place, listeners, s);
		text = pki_ends_soon(place->root, place->host, place->now_s);
		s->codes |= text ? CODE_EXPIRES : 0;
	}
	if (text)
		SAY(s->certificate, "%s", text);
}

/* ---- addresses and names */

static void look_at_names(const struct setup_place *place, const struct pki_nodes *nodes,
			  const struct pki_node *self, struct setup_seen *s)
{
	uint64_t began_us = mono_us();
	size_t len = 0;

	for (size_t i = 0; i < nodes->count && mono_us() - began_us < NAMES_US; i++) {
		const char *name = nodes->at[i].name;

		if (&nodes->at[i] == self || !*name || place->known(name) ||
		    len + strlen(name) + 2 > sizeof(s->unknown_names))
			continue;
		len += (size_t)SAY_AT(s->unknown_names, len, "%s%s", len ? " " : "", name);
	}
}

static void look_at_addresses(const struct setup_place *place, const char *listeners,
			      struct setup_seen *s)
{
	_cleanup_free_ struct pki_nodes *nodes = hv_xcalloc(1, sizeof(*nodes));
	const struct pki_node *self;

	pki_nodes_read(place->root, nodes);
	self = pki_node_of(nodes, place->host);
	addresses_find(place->root, listeners, self, &s->at);
	addresses_of_links(s->addresses);
	addresses_host_uuid(place->root, s->host_uuid);
	s->has_tls12_file = channels_provide_file(place->root);
	look_at_names(place, nodes, self, s);
}

/* ---- the lock manager */

static void look_at_lockd(const struct setup_place *place, struct setup_seen *s)
{
	char word[256];

	if (!place->starting && !listens(place, "/run/libvirt/virtlockd-sock") &&
	    !listens(place, "/var/run/libvirt/virtlockd-sock")) {
		s->codes |= CODE_NO_LOCK_MANAGER;
		SAY(s->disk_lock_text,
		    "virtlockd does not run: nothing " PHRASE_NO_STARTS ", and "
		    "what runs is not locked; "
		    "systemctl enable --now virtlockd.socket (Debian 13: package "
		    "libvirt-daemon-plugin-lockd)");
	} else if (!conf_word(place->root, LOCKD_CONF, "file_lockspace_dir", word, sizeof(word))) {
		SAY(s->disk_lock_text,
		    "virtlockd's locks on block devices are this host's alone: set "
		    "file_lockspace_dir "
		    "in " LOCKD_CONF " to a folder on shared storage, then restart libvirtd");
	}
}

static void look_at_sanlock(const struct setup_place *place, struct setup_seen *s)
{
	if (place->starting || listens(place, "/run/sanlock/sanlock.sock") ||
	    listens(place, "/var/run/sanlock/sanlock.sock"))
		return;
	s->codes |= CODE_NO_LOCK_MANAGER;
	SAY(s->disk_lock_text, "sanlock does not run: nothing " PHRASE_NO_STARTS "; "
			       "systemctl enable --now wdmd sanlock");
}

static void look_at_locks(const struct setup_place *place, struct setup_seen *s)
{
	struct stat st;
	bool there = find_file(place->root, CONF_QEMU, &st);

	if (!conf_word(place->root, CONF_QEMU, "lock_manager", s->disk_lock,
		       sizeof(s->disk_lock)) ||
	    strcmp(s->disk_lock, "nop") == 0)
		SAY(s->disk_lock, "none");
	if (there && newer_than_libvirtd(place->root, &st))
		SAY(s->disk_lock_text,
		    CONF_QEMU " was changed after libvirtd was started, so that its "
			      "lock_manager may not be in force: restart libvirtd");
	else if (strcmp(s->disk_lock, "lockd") == 0)
		look_at_lockd(place, s);
	else if (strcmp(s->disk_lock, "sanlock") == 0)
		look_at_sanlock(place, s);
}

void setup_look(const struct setup_place *place, struct setup_seen *ret)
{
	_cleanup_free_ char *listeners = addresses_listeners(place->net);

	memset(ret, 0, sizeof(*ret));
	look_at_hook(place, ret);
	look_at_certificates(place, listeners, ret);
	look_at_addresses(place, listeners, ret);
	look_at_locks(place, ret);
}

/* ---- again and again */

struct setup {
	struct pool_task task; /* first */
	qb_loop_t *loop;
	struct pool *pool;
	void (*changed)(const struct setup_seen *seen, void *user);
	void *user;
	struct setup_seen seen, told;
	bool ever;
	qb_loop_timer_handle timer;
	bool looking, libvirt_up;
	bool starting; /* for the look that runs */
	bool outdated; /* libvirtd has come or gone during that look */
	/* A task of its own, because libvirt may hang. */
	struct pool_task cpu_task;
	struct conn *conn;
	struct host_cpu cpu;
	bool cpu_busy, cpu_known;
};

/* The hook program, or a link to it, is installed beside this program. */
static void find_program(char ret[PATH_MAX])
{
	char self[PATH_MAX - sizeof(HOOK_NAME)], beside[PATH_MAX];
	ssize_t n = readlink("/proc/self/exe", self, sizeof(self) - 1);
	char *slash;

	self[n > 0 ? n : 0] = '\0';
	slash = strrchr(self, '/');
	SAY(beside, "%.*s" HOOK_NAME, slash ? (int)(slash + 1 - self) : 0, self);
	if (!realpath(beside, ret))
		memcpy(ret, beside, sizeof(beside));
}

static void look_run(struct pool_task *task)
{
	struct setup *s = (struct setup *)task;
	char hook[PATH_MAX], host[HV_NAME_MAX + 1];

	find_program(hook);
	pki_self_name("", host);
	setup_look(&(struct setup_place){.root = "",
					 .net = ADDRESSES_OWN_NET,
					 .hook = hook,
					 .host = host,
					 .known = addresses_known,
					 .now_s = pki_now_s(),
					 .starting = s->starting},
		   &s->seen);
}

static void look_again(void *data)
{
	struct setup *s = data;

	s->looking = true;
	s->outdated = false;
	s->starting = !s->libvirt_up;
	pool_submit(s->pool, &s->task);
}

static struct setup *of_cpu_task(struct pool_task *task)
{
	return (struct setup *)((char *)task - offsetof(struct setup, cpu_task));
}

static void cpu_run(struct pool_task *task)
{
	struct setup *s = of_cpu_task(task);
	_cleanup_lease_ struct conn_lease lease = {0};

	conn_lease(s->conn, &lease);
	s->cpu_known = lease.v && host_cpu_read(lease.v, &s->cpu);
}

static void cpu_done(struct pool_task *task)
{
	struct setup *s = of_cpu_task(task);
	bool changed = memcmp(&s->cpu, &s->told.cpu, sizeof(s->cpu)) != 0;

	s->cpu_busy = false;
	s->told.cpu = s->cpu;
	if (changed && s->ever)
		s->changed(&s->told, s->user);
}

static void read_cpu(struct setup *s)
{
	if (s->cpu_busy)
		return;
	s->cpu_busy = true;
	s->cpu_task = (struct pool_task){.run = cpu_run, .done = cpu_done};
	pool_submit(s->pool, &s->cpu_task);
}

void setup_libvirt_up(struct setup *s, struct conn *conn)
{
	s->conn = conn;
	s->libvirt_up = s->outdated = true;
	read_cpu(s);
	if (s->looking)
		return;
	qb_loop_timer_del(s->loop, s->timer);
	look_again(s);
}

void setup_libvirt_down(struct setup *s)
{
	s->outdated |= s->libvirt_up;
	s->libvirt_up = false;
}

void setup_take_uncopied(const struct firmware_uncopied *uncopied, void *setup)
{
	struct setup *s = setup;

	s->told.uncopied = *uncopied;
	if (s->ever)
		s->changed(&s->told, s->user);
}

void setup_take_networks(const char *cut_off, const char *lacking, void *setup)
{
	struct setup *s = setup;

	SAY(s->told.lacking_networks, "%s%s", cut_off, *cut_off && *lacking ? "; " : "");
	s->told.lacking_at = (uint32_t)strlen(s->told.lacking_networks);
	SAY_AT(s->told.lacking_networks, s->told.lacking_at, "%s", lacking);
	if (s->ever)
		s->changed(&s->told, s->user);
}

static void look_done(struct pool_task *task)
{
	struct setup *s = (struct setup *)task;

	/* The first look is told in any case, because libvirtd may come and go for ever. */
	if (s->outdated && s->ever) {
		look_again(s);
		return;
	}
	if (s->conn && !s->cpu_busy && !s->cpu_known)
		read_cpu(s);
	s->seen.cpu = s->told.cpu;
	s->seen.uncopied = s->told.uncopied;
	s->seen.lacking_at = s->told.lacking_at;
	memcpy(s->seen.lacking_networks, s->told.lacking_networks,
	       sizeof(s->seen.lacking_networks));
	if (!s->ever || memcmp(&s->seen, &s->told, sizeof(s->seen)) != 0) {
		s->told = s->seen;
		s->ever = true;
		s->changed(&s->told, s->user);
	}
	s->looking = false;
	qb_loop_timer_add(s->loop, QB_LOOP_LOW, s->outdated ? 0 : SETUP_EVERY_MS * 1000000ULL, s,
			  look_again, &s->timer);
}

struct setup *setup_new(qb_loop_t *loop, struct pool *pool,
			void (*changed)(const struct setup_seen *seen, void *user), void *user)
{
	struct setup *s = hv_xcalloc(1, sizeof(*s));

	*s = (struct setup){.task = {.run = look_run, .done = look_done},
			    .loop = loop,
			    .pool = pool,
			    .changed = changed,
			    .user = user};
	look_again(s);
	return s;
}
