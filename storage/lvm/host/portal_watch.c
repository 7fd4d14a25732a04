/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/host/portal_watch.h"

#include "base/clock.h"
#include "base/condition.h"
#include "base/file.h"
#include "base/text.h"
#include "base/thread.h"
#include "proto/message.h"
#include "storage/lvm/iscsi.h"
#include "storage/lvm/paths.h"
#include "storage/lvm/sysfs.h"
#include "storage/lvm/wwid.h"

#include <fcntl.h>
#include <unistd.h>

#define ROUND_S 10
/* A session that stays down so long while its portal answers has been given up, or has a former secret. */
#define GIVEN_UP_ROUNDS 6
/* An empty file PORTAL/TARGET marks each login as the cluster's. A host that was away leaves a removed portal by these. */
#define NOTES "/var/lib/hvcluster/portals"

static struct portal {
	struct portal *next;
	char *address;
	Hv__HvArray *wanted; /* NULL: it was removed */
	uint64_t turn, tried_turn;
	struct iscsi_failure failure;
} *portals;
static Hv__HvPaths *known;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;

/* A portal's thread keeps this between its rounds. */
struct memory {
	Hv__ArrayAdd *found;  /* only its targets */
	uint64_t index;	      /* for which they have their records */
	unsigned down_rounds; /* in a row, with a session down although the portal answers */
};

static char *notes_of(const char *address)
{
	return hv_xasprintf("%s" NOTES "/%s", sysfs_root, address);
}

static void note_target(const char *address, const char *target)
{
	_cleanup_free_ char *folder = notes_of(address), *note = path_join(folder, target);

	folders_make(folder);
	if (access(note, F_OK) != 0)
		file_replace(note, "", 0, NULL);
}

static bool is_of_storage(const char *wwid)
{
	bool found = false;

	pthread_mutex_lock(&mutex);
	for (size_t i = 0; i < known->n_counts; i++)
		found |= wwid_listed(known->counts[i]->source, wwid);
	pthread_mutex_unlock(&mutex);
	return found;
}

static bool is_in_use(const Hv__SeenLun *lun)
{
	_cleanup_close_ int fd = open(lun->device, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);

	return (fd < 0 && errno == EBUSY) || is_of_storage(lun->wwid);
}

static Hv__HostLuns *luns_with_portals(void)
{
	Hv__HostLuns *all = luns_list();

	paths_ask_multipathd(all);
	for (size_t i = 0; i < all->n_luns; i++)
		paths_read_logins(all->luns[i]);
	return all;
}

/* ---- logging in */

static const struct iscsi_session *session_to(const struct iscsi_sessions *all, const char *address,
					      const char *target)
{
	const struct iscsi_session *found = NULL;

	for (const struct iscsi_session *s = all->at; s < all->at + all->count; s++)
		if (strcmp(s->portal, address) == 0 && strcmp(s->target, target) == 0 &&
		    (!found || s->is_up))
			found = s;
	return found;
}

static bool has_all(const char *address, const Hv__ArrayAdd *found)
{
	_cleanup_sessions_ struct iscsi_sessions all = iscsi_sessions();

	for (size_t i = 0; i < found->n_targets; i++) {
		const struct iscsi_session *s = session_to(&all, address, found->targets[i]);

		if (!s || !s->is_up)
			return false;
	}
	return true;
}

/* A logout deletes the session's devices. Without multipath, guests would keep the dead ones after the next login. */
static bool may_renew(const struct iscsi_session *s, const Hv__ArrayAdd *array,
		      struct iscsi_failure *f)
{
	_cleanup_message_ Hv__HostLuns *all = luns_with_portals();

	/* With a former secret the session never returns. */
	if (iscsi_has_other_secret(s, array))
		return true;
	for (size_t i = 0; i < all->n_luns; i++) {
		const Hv__SeenLun *lun = all->luns[i];

		if (!lun->multipath && lun_needs_portals(lun, &s->portal, 1) && is_in_use(lun))
			return iscsi_fail(f, "unreachable",
					  "the session with %s is down, and is not made anew since "
					  "LUN %s is in use without multipath",
					  s->target, lun->wwid);
	}
	return true;
}

/* False: its session is down. */
static bool join_target(const char *address, const Hv__HvArray *wanted, const char *target,
			const struct memory *m, struct iscsi_failure *f)
{
	_cleanup_sessions_ struct iscsi_sessions all = iscsi_sessions();
	const struct iscsi_session *s = session_to(&all, address, target);

	if (s && s->is_up && m->index == wanted->index)
		return true;
	note_target(address, target);
	if (!iscsi_record(wanted->array, address, target, f))
		return true;
	if (s && s->is_up) {
		iscsi_rescan(s);
		return true;
	}
	if (s && m->down_rounds < GIVEN_UP_ROUNDS)
		return iscsi_fail(f, "unreachable", "the session with %s is down", target);
	if (s && !may_renew(s, wanted->array, f))
		return false;
	if (!s || iscsi_logout(s, f))
		iscsi_login(address, target, f);
	return true;
}

static void join(const char *address, const Hv__HvArray *wanted, struct memory *m, bool has_failed,
		 struct iscsi_failure *f)
{
	bool is_down = false;

	if (!has_failed && m->index == wanted->index && has_all(address, m->found))
		return;
	if (!iscsi_discover(wanted->array, address, m->found, f)) {
		m->down_rounds = 0;
		return;
	}
	for (size_t i = 0; i < m->found->n_targets; i++)
		is_down |= !join_target(address, wanted, m->found->targets[i], m, f);
	m->down_rounds = is_down ? m->down_rounds + 1 : 0;
	m->index = f->state ? 0 : wanted->index;
}

/* ---- leaving */

static bool may_leave(const char *address, struct iscsi_failure *f)
{
	_cleanup_message_ Hv__HostLuns *all = luns_with_portals();

	for (size_t i = 0; i < all->n_luns; i++) {
		if (lun_needs_portals(all->luns[i], (char *const *)&address, 1) &&
		    is_in_use(all->luns[i]))
			return iscsi_fail(f, "leaving",
					  "it was removed, but has the last path to LUN %s, which "
					  "is in use",
					  all->luns[i]->wwid);
	}
	return true;
}

static bool leave_target(const char *address, const char *target, struct iscsi_failure *f)
{
	_cleanup_sessions_ struct iscsi_sessions all = iscsi_sessions();

	for (const struct iscsi_session *s = all.at; s < all.at + all.count; s++)
		if (strcmp(s->portal, address) == 0 && strcmp(s->target, target) == 0 &&
		    (!may_leave(address, f) || !iscsi_logout(s, f)))
			return false;
	iscsi_forget_target(address, target);
	return true;
}

/* Portals are left one at a time, or each would count on the other's path. Logins without a note are not the cluster's. */
static void leave(const char *address, struct iscsi_failure *f)
{
	static pthread_mutex_t turn = PTHREAD_MUTEX_INITIALIZER;
	_cleanup_(globfree) glob_t notes = sysfs_glob(NOTES "/*/*");
	_cleanup_free_ char *folder = notes_of(address);

	iscsi_forget_discovery(address);
	pthread_mutex_lock(&turn);
	for (size_t i = 0; i < notes.gl_pathc && !f->state; i++) {
		_cleanup_free_ char *parent = path_parent(notes.gl_pathv[i]);

		if (strcmp(parent, folder) == 0 &&
		    leave_target(address, path_base(notes.gl_pathv[i]), f))
			unlink(notes.gl_pathv[i]);
	}
	pthread_mutex_unlock(&turn);
	rmdir(folder);
}

/* ---- the threads; with the mutex unless said */

static void drop(struct portal *p)
{
	struct portal **at = &portals;

	while (*at != p)
		at = &(*at)->next;
	*at = p->next;
	free(p->address);
	free(p);
}

/* Lets go of the mutex meanwhile. */
static void try(struct portal *p, struct memory *m)
{
	_cleanup_message_ Hv__HvArray *wanted = p->wanted ? message_copy(&p->wanted->base) : NULL;
	const bool has_failed = p->failure.state != NULL;
	const uint64_t turn = p->turn;
	struct iscsi_failure failure = {0};

	pthread_mutex_unlock(&mutex);
	if (wanted)
		join(p->address, wanted, m, has_failed, &failure);
	else
		leave(p->address, &failure);
	condition_set(CONDITION_PORTAL, p->address, failure.state ? failure.why : NULL);
	pthread_mutex_lock(&mutex);
	p->failure = failure;
	p->tried_turn = turn;
}

static void *watch(void *portal)
{
	_cleanup_message_ Hv__ArrayAdd *found = MESSAGE_NEW(array_add);
	struct memory m = {.found = found};
	struct portal *p = portal;

	pthread_mutex_lock(&mutex);
	for (try(p, &m); p->wanted || p->failure.state || p->tried_turn != p->turn; try(p, &m)) {
		const struct timespec until = {.tv_sec = (time_t)(mono_ms() / 1000 + ROUND_S)};

		if (p->tried_turn == p->turn)
			pthread_cond_clockwait(&changed, &mutex, CLOCK_MONOTONIC, &until);
	}
	drop(p);
	pthread_mutex_unlock(&mutex);
	return NULL;
}

static struct portal *find(const char *address)
{
	struct portal *p = portals;

	while (p && strcmp(p->address, address) != 0)
		p = p->next;
	return p;
}

static void add(const char *address)
{
	struct portal *p;

	if (find(address) || !portal_valid(address))
		return;
	p = hv_xcalloc(1, sizeof(*p));
	*p = (struct portal){portals, hv_xstrdup(address), .turn = 1};
	portals = p;
	if (!thread_start(watch, p))
		drop(p);
}

static const Hv__HvArray *array_with(const Hv__HvPaths *all, const char *address)
{
	for (size_t i = 0; i < all->n_arrays; i++)
		if (texts_have(all->arrays[i]->array->portals, all->arrays[i]->array->n_portals,
			       address))
			return all->arrays[i];
	return NULL;
}

/* A state that never had an array may be that of a host which is about to get the others'. */
void portal_watch_configure(const Hv__HvPaths *wanted)
{
	_cleanup_(globfree) glob_t notes = sysfs_glob(NOTES "/*");

	if (!wanted->index)
		return;
	pthread_mutex_lock(&mutex);
	message_freep(&known);
	known = message_copy(&wanted->base);
	for (size_t i = 0; i < notes.gl_pathc; i++)
		add(path_base(notes.gl_pathv[i]));
	for (size_t i = 0; i < wanted->n_arrays; i++)
		for (size_t k = 0; k < wanted->arrays[i]->array->n_portals; k++)
			add(wanted->arrays[i]->array->portals[k]);
	for (struct portal *p = portals; p; p = p->next) {
		const Hv__HvArray *array = array_with(wanted, p->address);

		p->turn += (array ? array->index : 0) != (p->wanted ? p->wanted->index : 0);
		message_freep(&p->wanted);
		p->wanted = array ? message_copy(&array->base) : NULL;
	}
	pthread_cond_broadcast(&changed);
	pthread_mutex_unlock(&mutex);
}

/* ---- telling */

bool portal_watch_has(const char *portal)
{
	const struct portal *p;
	bool has;

	pthread_mutex_lock(&mutex);
	p = find(portal);
	has = p && p->wanted;
	pthread_mutex_unlock(&mutex);
	return has;
}

bool portal_watch_is_leaving(void)
{
	bool is_leaving = false;

	pthread_mutex_lock(&mutex);
	for (const struct portal *p = portals; p; p = p->next)
		is_leaving |= !p->wanted;
	pthread_mutex_unlock(&mutex);
	return is_leaving;
}

bool portal_watch_has_tried(uint64_t index)
{
	bool has;

	pthread_mutex_lock(&mutex);
	has = known && known->index >= index;
	for (const struct portal *p = portals; p; p = p->next)
		has &= p->tried_turn == p->turn;
	pthread_mutex_unlock(&mutex);
	return has;
}

static Hv__PortalState *state_of(const struct portal *p, const struct iscsi_sessions *all)
{
	Hv__PortalState *state = MESSAGE_NEW(portal_state);
	const bool is_tried = p->tried_turn == p->turn;

	message_set(&state->array, p->wanted ? p->wanted->array->name : "");
	message_set(&state->portal, p->address);
	message_set(&state->state, !p->wanted	      ? "leaving"
				   : !is_tried	      ? "waiting"
				   : p->failure.state ? p->failure.state
						      : "connected");
	message_set(&state->text, is_tried ? p->failure.why : "");
	for (const struct iscsi_session *s = all->at; s < all->at + all->count; s++) {
		if (!s->is_up || strcmp(s->portal, p->address) != 0 ||
		    !iscsi_target_valid(s->target))
			continue;
		MESSAGE_APPEND(state, targets, hv_xstrdup(s->target));
		if (!*state->text && p->wanted && iscsi_has_other_secret(s, p->wanted->array))
			message_set(&state->text, "its session is older than the secret, which is "
						  "first tried at the next login");
	}
	return state;
}

void portal_watch_describe(Hv__HostPortals *ret)
{
	_cleanup_sessions_ struct iscsi_sessions all = iscsi_sessions();

	ret->initiator = iscsi_initiator();
	pthread_mutex_lock(&mutex);
	for (const struct portal *p = portals; p; p = p->next)
		MESSAGE_APPEND(ret, portals, state_of(p, &all));
	pthread_mutex_unlock(&mutex);
}
