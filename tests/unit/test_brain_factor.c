/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Required second factors. The law: no sequence of commands gives a usable login with a covered role,
 * unless that login has passed a second factor; and where one is required, only a valid setup code
 * sets it up. A model that shares no code with the brain keeps the roles, factors and codes.
 */
#include "base/access_token.h"
#include "clusterd/requests/command.h"
#include "clusterd/views/views.h"
#include "proto/message.h"
#include "resource/state/login.h"
#include "resource/state/login_user.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

#define API cluster_api(w->c)
#define SEND(BODY, member, body)                                                                   \
	do {                                                                                       \
		Hv__Command cmd = HV__COMMAND__INIT;                                               \
		cmd.body_case = HV__COMMAND__BODY_##BODY;                                          \
		cmd.member = &(body);                                                              \
		command(w, &cmd);                                                                  \
	} while (0)
#define PEOPLE 4 /* two of the cluster, and two entries of the directory */
#define STEPS 400
#define CODE_VALID_S 600

static char *const roles[] = {"off", "viewer", "operator", "owner", "administrator"};
static char *const grantees[] = {"local:a", "local:b", "ldap-user:a", "ldap-user:b",
				 "ldap-group:g"};
static char *const ids[] = {"", "", "00000000-0000-0000-0000-000000000001",
			    "00000000-0000-0000-0000-000000000002"};
static struct world *w;
static unsigned serial;

struct attempt {
	unsigned person, name; /* the name is a or b; in the directory people swap theirs */
	bool in_group, has_alias, hides_id;
	enum { NO_CODE, RIGHT_CODE, WRONG_CODE } code, setup_code;
	enum { KEEPS, ENROLS, REMOVES } wish;
};

static struct model {
	unsigned least, on_cluster[5], on_project[5];
	bool has_factor[PEOPLE];
	uint64_t code_until_us[PEOPLE];
	struct {
		struct attempt by;
		unsigned serial;
		bool verified;
	} logins[STEPS];
	size_t n_logins;
} m;

static char *hash_of(unsigned number)
{
	_cleanup_free_ char *token = hv_xasprintf("%u", number);

	return access_token_hash(token);
}

static bool is_usable(unsigned number)
{
	_cleanup_free_ char *hash = hash_of(number);

	return cluster_access_token_of_client(w->c, hash, cluster_wall_ms(w->c)) != NULL;
}

static Hv__AccessLoginAdd command_of(const struct attempt *a)
{
	static char *names[] = {"a", "b"}, *group = "g", *field = "second_factor";
	static Hv__LoginUser change = HV__LOGIN_USER__INIT;
	Hv__AccessLoginAdd add = HV__ACCESS_LOGIN_ADD__INIT;
	const struct login_user *entry = login_entry_find(API, ids[a->person]);

	add.name = names[a->name];
	add.source = a->person < 2 ? SOURCE_LOCAL : SOURCE_LDAP;
	add.generation =
	    a->person < 2 ? API->users[a->person].generation : API->directory.generation;
	add.entry_id = a->hides_id ? "" : ids[a->person];
	add.factor_generation = entry && !a->hides_id ? entry->generation : 0;
	add.groups = &group;
	add.n_groups = a->in_group;
	add.aliases = &names[!a->name];
	add.n_aliases = a->has_alias;
	add.code_step = a->code == RIGHT_CODE ? UINT32_MAX + (uint64_t)serial : 0;
	add.right_setup_code = a->setup_code == RIGHT_CODE;
	add.wrong_code = a->code == WRONG_CODE || a->setup_code == WRONG_CODE;
	change.second_factor = a->wish == ENROLS;
	add.change = &change;
	add.fields = &field;
	add.n_fields = a->wish != KEEPS;
	return add;
}

static enum hv_rc send_login(Hv__AccessLoginAdd add)
{
	_cleanup_free_ char *hash = hash_of(++serial);

	add.hash = hash;
	SEND(ACCESS_LOGIN_ADD, access_login_add, add);
	return w->rc;
}

#define LOG_IN(...) send_login(command_of(&(struct attempt){.person = __VA_ARGS__}))

static enum hv_rc set_factor(unsigned person, uint32_t valid_s)
{
	Hv__AccessFactorSet set = HV__ACCESS_FACTOR_SET__INIT;

	set.who = grantees[person];
	set.entry_id = ids[person];
	set.valid_s = valid_s;
	SEND(ACCESS_FACTOR_SET, access_factor_set, set);
	return w->rc;
}

static enum hv_rc grant(unsigned grantee, unsigned role, bool on_project)
{
	Hv__GrantSet set = HV__GRANT_SET__INIT;

	set.who = grantees[grantee];
	set.role = role ? roles[role] : "";
	set.project = on_project ? "web" : "";
	SEND(GRANT_SET, grant_set, set);
	return w->rc;
}

static enum hv_rc set_directory(bool primary_group)
{
	static char *url = "ldaps://a";
	Hv__AccessDirectorySet set = HV__ACCESS_DIRECTORY_SET__INIT;
	Hv__LoginDirectory d = HV__LOGIN_DIRECTORY__INIT;

	d.urls = &url;
	d.n_urls = 1;
	d.kind = d.title = "ad";
	d.base_dn = "dc=a";
	d.valid_s = LOGIN_VALID_MAX_S;
	d.primary_group = primary_group;
	set.directory = &d;
	SEND(ACCESS_DIRECTORY_SET, access_directory_set, set);
	return w->rc;
}

static void begin(struct world *world)
{
	Hv__ProjectSet project = HV__PROJECT_SET__INIT;
	Hv__AccessUserAdd add = HV__ACCESS_USER_ADD__INIT;
	Hv__LoginUser user = HV__LOGIN_USER__INIT;

	w = world;
	m = (struct model){0};
	project.name = "web";
	project.adds = true;
	SEND(PROJECT_SET, project_set, project);
	add.user = &user;
	add.name = "a";
	SEND(ACCESS_USER_ADD, access_user_add, add);
	add.name = "b";
	SEND(ACCESS_USER_ADD, access_user_add, add);
	cr_assert_eq(set_directory(false), HV_OK);
}

/* ---- the law */

static uint64_t dice;

static unsigned roll(unsigned sides)
{
	dice = dice * 6364136223846793005U + 1442695040888963407U;
	return (unsigned)(dice >> 33) % sides;
}

static unsigned model_role(const struct attempt *a)
{
	bool holds[5] = {[4] = a->in_group};
	unsigned best = 0;

	holds[a->person < 2 ? a->person : 2 + a->name] = true;
	holds[3 - a->name] |= a->has_alias;
	for (size_t i = 0; i < 5; i++) {
		if (holds[i] && m.on_cluster[i] > best)
			best = m.on_cluster[i];
		if (holds[i] && m.on_project[i] > best)
			best = m.on_project[i];
	}
	return best;
}

static bool model_covers(const struct attempt *a)
{
	return m.least && model_role(a) >= m.least;
}

static unsigned enrolled_by_code, refused_later;

static void try_login(void)
{
	struct attempt a = {.person = roll(PEOPLE), .wish = roll(2) ? KEEPS : 1 + roll(2)};
	bool had = m.has_factor[a.person], in_directory = a.person >= 2, has_code;

	a.name = in_directory ? roll(2) : a.person;
	a.in_group = in_directory && roll(2);
	a.has_alias = in_directory && !roll(4);
	a.hides_id = in_directory && !roll(8);
	a.code = roll(4) ? (had || a.wish == ENROLS) : roll(3);
	a.setup_code = had ? NO_CODE : roll(2) ? a.wish == ENROLS : roll(3);
	has_code = a.setup_code == RIGHT_CODE && w->now_us < m.code_until_us[a.person];
	if (send_login(command_of(&a)) != HV_OK) {
		cr_assert(had || model_covers(&a) || !model_role(&a) || a.hides_id ||
			      a.setup_code || a.code == WRONG_CODE,
			  "a password is enough here: %s", w->text);
		return;
	}
	cr_assert(!had || a.code == RIGHT_CODE, "a second factor was passed over");
	cr_assert(!model_covers(&a) || (had ? a.wish != REMOVES : a.wish == ENROLS && has_code));
	enrolled_by_code += model_covers(&a) && !had;
	if (a.wish != KEEPS)
		m.has_factor[a.person] = a.wish == ENROLS;
	if (a.wish == ENROLS)
		m.code_until_us[a.person] = 0;
	m.logins[m.n_logins].by = a;
	m.logins[m.n_logins].serial = serial;
	m.logins[m.n_logins++].verified = m.has_factor[a.person];
	cr_assert(is_usable(serial));
}

static void administer(void)
{
	unsigned person = roll(PEOPLE), role = roll(5), grantee = roll(5), what = roll(12);
	Hv__AccessDirectoryRemove removal = HV__ACCESS_DIRECTORY_REMOVE__INIT;

	if (what < 2) {
		set(w, "second_factor", roles[role]);
		m.least = role;
	} else if (what < 6 && grant(grantee, role, what % 2) == HV_OK) {
		(what % 2 ? m.on_project : m.on_cluster)[grantee] = role;
	} else if (what >= 6 && what < 8 && set_factor(person, CODE_VALID_S) == HV_OK) {
		m.code_until_us[person] = w->now_us + CODE_VALID_S * 1000000ULL;
	} else if (what == 8) {
		set_factor(person, 0);
		m.has_factor[person] = false;
		m.code_until_us[person] = 0;
		for (size_t i = 0; i < m.n_logins; i++)
			m.logins[i].verified &= m.logins[i].by.person != person;
	} else if (what == 9 && !roll(4)) {
		SEND(ACCESS_DIRECTORY_REMOVE, access_directory_remove, removal);
		set_directory(false);
	} else if (what > 9) {
		tick(w, roll(CODE_VALID_S) * 500ULL);
	}
}

Test(brain_factor, no_login_has_a_covered_role_without_a_second_factor)
{
	for (unsigned seed = 1; seed <= 20; seed++) {
		dice = seed;
		begin(world_new(1));
		w->twin = seed < 3;
		for (int step = 0; step < STEPS; step++) {
			(roll(2) ? try_login : administer)();
			for (size_t i = 0; i < m.n_logins; i++) {
				_cleanup_free_ char *hash = hash_of(m.logins[i].serial);

				if (m.logins[i].verified || !model_covers(&m.logins[i].by))
					continue;
				/* It has ended, and so cannot return with a smaller role. */
				if (cluster_access_token_by_hash(w->c, hash))
					cr_assert_fail("seed %u, step %d", seed, step);
				refused_later++;
			}
		}
		world_free(w);
	}
	cr_assert(enrolled_by_code > 10 && refused_later > 10, "%u, %u", enrolled_by_code,
		  refused_later);
}

/* ---- examples */

#define ENROL .code = RIGHT_CODE, .wish = ENROLS

Test(brain_factor, a_setup_code_works_once_and_guesses_are_braked)
{
	begin(world_new(1));
	grant(2, 1, false);
	set_factor(2, CODE_VALID_S);
	for (int i = 0; i < 5; i++) {
		cr_assert_eq(LOG_IN(2, ENROL, .setup_code = WRONG_CODE), HV_BAD_TOKEN);
		cr_assert_eq(LOG_IN(2), HV_OK, "which must not end the count");
	}
	set(w, "second_factor", "viewer");
	cr_assert_eq(API->n_logins, 0);
	cr_assert_eq(LOG_IN(2, ENROL, .setup_code = RIGHT_CODE), HV_BUSY);
	set_factor(2, CODE_VALID_S);
	cr_assert_eq(LOG_IN(3, ENROL, .setup_code = RIGHT_CODE), HV_BAD_TOKEN, "a namesake");
	cr_assert_eq(LOG_IN(2, ENROL, .setup_code = RIGHT_CODE), HV_OK);
	cr_assert(API->entries[0].by_setup_code && !API->entries[0].setup_expires_ms);
	cr_assert_eq(set_factor(2, CODE_VALID_S), HV_EXISTS);
	cr_assert(set_factor(2, 0) == HV_OK && !API->n_entries && !API->n_logins);
	cr_assert_eq(LOG_IN(2, ENROL, .setup_code = RIGHT_CODE), HV_BAD_TOKEN);
	world_free(w);
}

Test(brain_factor, a_replaced_setup_code_fails_in_a_login_that_has_begun)
{
	begin(world_new(1));
	set(w, "second_factor", "viewer");
	for (unsigned person = 0; person <= 2; person += 2) {
		Hv__AccessLoginAdd begun;

		grant(person, 1, false);
		set_factor(person, CODE_VALID_S);
		begun = command_of(
		    &(struct attempt){.person = person, ENROL, .setup_code = RIGHT_CODE});
		set_factor(person, CODE_VALID_S);
		cr_assert_eq(send_login(begun), HV_REFUSED);
	}
	world_free(w);
}

Test(brain_factor, a_reset_by_a_name_that_two_users_had_is_refused)
{
	Hv__AccessFactorSet reset = HV__ACCESS_FACTOR_SET__INIT;

	begin(world_new(1));
	grant(2, 1, false);
	cr_assert(LOG_IN(2, ENROL) == HV_OK && LOG_IN(3, ENROL) == HV_OK);
	reset.who = "ldap-user:a";
	SEND(ACCESS_FACTOR_SET, access_factor_set, reset);
	cr_assert(w->rc == HV_REFUSED && strstr(w->text, ids[3]) && API->n_entries == 2);
	cr_assert_eq(set_factor(3, 0), HV_OK);
	SEND(ACCESS_FACTOR_SET, access_factor_set, reset);
	cr_assert(w->rc == HV_OK && !API->n_entries);
	world_free(w);
}

static enum hv_rc prepare_login(Hv__AccessLoginAdd add)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	struct command_plan plan = {0};
	enum hv_rc rc;

	cmd.body_case = HV__COMMAND__BODY_ACCESS_LOGIN_ADD;
	cmd.access_login_add = &add;
	rc = command_prepare(w->c, &cmd, &plan);
	command_plan_done(&plan);
	return rc;
}

Test(brain_factor, level_19_decides_as_it_did)
{
	Hv__SettingSet setting = HV__SETTING_SET__INIT;

	begin(world_of_level(1, 19));
	setting.key = "second_factor";
	setting.value = "viewer";
	SEND(SETTING_SET, setting_set, setting);
	cr_assert(w->rc != HV_OK && set_factor(0, CODE_VALID_S) != HV_OK);
	cr_assert_neq(set_directory(true), HV_OK);
	grant(3, 1, false);
	cr_assert_eq(LOG_IN(2, .has_alias = true), HV_NOT_PERMITTED);
	cr_assert_eq(prepare_login(command_of(&(struct attempt){.person = 2, .name = 1, ENROL})),
		     HV_REFUSED);
	cr_assert_eq(LOG_IN(2, .name = 1, ENROL), HV_OK);
	cr_assert(!API->n_entries && !API->logins[0].entry_id);
	grant(0, 1, false);
	cr_assert_eq(LOG_IN(0, ENROL, .setup_code = RIGHT_CODE), HV_OK);
	cr_assert(API->users[0].second_factor && !API->users[0].by_setup_code);
	world_free(w);
}

Test(brain_factor, the_directorys_users_are_bounded)
{
	Hv__AccessFactorSet set = HV__ACCESS_FACTOR_SET__INIT;

	begin(world_new(1));
	w->twin = false;
	set.who = "ldap-user:a";
	set.valid_s = CODE_VALID_S;
	for (unsigned i = 0; i <= LOGIN_ENTRIES_MAX; i++) {
		_cleanup_free_ char *id = hv_xasprintf("%08x-0000-0000-0000-000000000000", i);

		set.entry_id = id;
		SEND(ACCESS_FACTOR_SET, access_factor_set, set);
		cr_assert_eq(w->rc, i < LOGIN_ENTRIES_MAX ? HV_OK : HV_LIMIT);
	}
	grant(2, 1, false);
	cr_assert_eq(LOG_IN(2, ENROL), HV_LIMIT);
	tick(w, CODE_VALID_S * 1000);
	cr_assert(set_factor(2, CODE_VALID_S) == HV_OK && API->n_entries == 1);
	world_free(w);
}
