/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A host's part in a change of the node list: the program gets the file, and its end is the result. */
#include "clusterd/members/list_keeper.h"
#include "resource/state/cluster_priv.h"
#include "tests/unit/small_cluster.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct notes {
	qb_loop_t *loop;
	unsigned proposals;
	uint32_t rc;
	char text[128];
};

static uint64_t note(void *user, const Hv__Event *ev)
{
	struct notes *n = user;

	n->proposals++;
	n->rc = ev->op_result->rc;
	snprintf(n->text, sizeof(n->text), "%s", ev->op_result->text);
	return n->proposals;
}

static bool pending(void *user _unused_, uint64_t mark)
{
	return mark;
}

static void stop_loop(void *user)
{
	qb_loop_stop(((struct notes *)user)->loop);
}

static const struct list_keeper_ops ops = {.propose = note, .pending = pending, .wake = stop_loop};

/* The state wants host1 to do this. */
static void wants(struct small *s, enum op_kind kind)
{
	struct operation *op = hv_xcalloc(1, sizeof(*op));
	struct node *n = node_get(s->c, 1);

	op->id = 4096;
	op->kind = kind;
	op->state = OP_RUNNING;
	op->node = 1;
	op->attempt = 1;
	set_add(&s->c->ops, op);
	s->c->list.base = hv_xstrdup("totem {\n}\nquorum {\n}\n");
	s->c->list.version = 7;
	n->listed = true;
	n->list_votes = 1;
	n->addresses = hv_xcalloc(1, sizeof(char *));
	n->addresses[n->n_addresses++] = hv_xstrdup("10.0.0.1");
}

/* A program that does what corosync-control is asked to, in a folder of its own. */
static char *program(const char *folder, const char *script)
{
	char *path = hv_xasprintf("%s/control", folder);
	FILE *f = fopen(path, "w");

	cr_assert(f);
	fprintf(f, "#!/bin/sh\n%s\n", script);
	fclose(f);
	chmod(path, 0700);
	return path;
}

static void run(struct small *s, const char *path, struct notes *n)
{
	struct list_keeper *k;

	n->loop = qb_loop_create();
	k = list_keeper_new(n->loop, 1, path, &ops, n);
	list_keeper_look(k, s->c, false);
	cr_assert_eq(n->proposals, 0, "not without quorum");
	list_keeper_look(k, s->c, true);
	if (*path)
		qb_loop_run(n->loop);
	list_keeper_look(k, s->c, true);
	list_keeper_look(k, s->c, true);
	cr_assert_eq(n->proposals, 1);
	list_keeper_free(k);
	qb_loop_destroy(n->loop);
}

Test(list_keeper, the_program_gets_the_file_and_the_result_is_proposed_once)
{
	_cleanup_small_ struct small s = small_online();
	char folder[] = "/tmp/list_keeper.XXXXXX", text[1024] = "";
	_cleanup_free_ char *path = NULL, *copy = NULL;
	struct notes n = {0};
	FILE *f;

	cr_assert(mkdtemp(folder));
	path = program(folder, "[ \"$1\" = write ] && cat >\"$0.conf\"");
	copy = hv_xasprintf("%s.conf", path);
	wants(&s, OP_RING_FILE);
	run(&s, path, &n);
	cr_assert_eq(n.rc, HV_OK, "%s", n.text);
	f = fopen(copy, "r");
	cr_assert(f && fread(text, 1, sizeof(text) - 1, f) > 0);
	fclose(f);
	cr_assert(strstr(text, "config_version: 7") && strstr(text, "ring0_addr: 10.0.0.1"), "%s",
		  text);
	unlink(copy);
	unlink(path);
	rmdir(folder);
}

Test(list_keeper, what_the_program_says_is_the_reason)
{
	_cleanup_small_ struct small s = small_online();
	char folder[] = "/tmp/list_keeper.XXXXXX";
	_cleanup_free_ char *path = NULL;
	struct notes n = {0};

	cr_assert(mkdtemp(folder));
	path = program(folder, "echo \"$1: rings\ndiffer\"; exit 7");
	wants(&s, OP_RING_RELOAD);
	run(&s, path, &n);
	cr_assert_eq(n.rc, HV_FAILED);
	cr_assert_str_eq(n.text, "reload: rings differ");
	unlink(path);
	rmdir(folder);
}

Test(list_keeper, without_a_program_it_says_so)
{
	_cleanup_small_ struct small s = small_online();
	struct notes n = {0};

	wants(&s, OP_RING_RELOAD);
	run(&s, "", &n);
	cr_assert_eq(n.rc, HV_NOT_CONFIGURED);
}
