/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/corosync_conf.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#define BASE                                                                                       \
	"# made by hand\n"                                                                         \
	"totem {\n"                                                                                \
	"\tversion: 2\n"                                                                           \
	"\tcluster_name: lab\n"                                                                    \
	"\n"                                                                                       \
	"\t# a rack with a slow switch\n"                                                          \
	"\ttoken: 3000\n"                                                                          \
	"}\n"                                                                                      \
	"quorum {\n"                                                                               \
	"\tprovider: corosync_votequorum\n"                                                        \
	"}\n"
#define NODE(id, name, address)                                                                    \
	"\tnode {\n\t\tnodeid: " id "\n\t\tname: " name "\n\t\tring0_addr: " address "\n\t}\n"
#define LIST "nodelist {\n" NODE("1", "host1", "10.0.0.1") NODE("2", "host2", "10.0.0.2") "}\n"

static struct ring_conf conf;

static void read_it(const char *text)
{
	_cleanup_free_ char *why = NULL;

	ring_conf_done(&conf);
	cr_assert_eq(ring_conf_read(text, &conf, &why), HV_OK, "%s", why);
}

/* The sentence about a file that is refused. */
static void refused(const char *text, const char *expected)
{
	struct ring_conf none = {.version = 77};
	_cleanup_free_ char *why = NULL;

	cr_assert_eq(ring_conf_read(text, &none, &why), HV_BAD_INPUT, "taken: %s", text);
	cr_expect(strstr(why, expected), "'%s' lacks '%s'", why, expected);
	cr_expect(none.version == 77 && !none.base, "what was there has changed");
}

static void same(const struct ring_conf *a, const struct ring_conf *b)
{
	cr_expect_str_eq(a->base, b->base);
	cr_expect_eq(a->version, b->version);
	cr_expect_eq(a->two_node, b->two_node);
	cr_assert_eq(a->n_nodes, b->n_nodes);
	for (size_t i = 0; i < a->n_nodes; i++) {
		const struct ring_node *x = &a->nodes[i], *y = &b->nodes[i];

		cr_expect(x->id == y->id && x->votes == y->votes, "node %zu", i);
		cr_expect_str_eq(x->name, y->name);
		for (size_t k = 0; k < RING_LINKS; k++)
			cr_expect(!x->address[k] == !y->address[k] &&
				      (!x->address[k] || !strcmp(x->address[k], y->address[k])),
				  "node %zu, link %zu", i, k);
	}
}

/* What is written is read as it was. */
static void comes_back(const struct ring_conf *was)
{
	_cleanup_free_ char *text = ring_conf_write(was);

	read_it(text);
	same(was, &conf);
	ring_conf_done(&conf);
}

Test(corosync_conf, options_of_a_missing_link_are_left_out)
{
	struct ring_conf r = {.base = (char *)"totem {\ninterface {\nknet_link_priority: 5\n}\n"
					      "interface {\nlinknumber: 1\n}\n}\n",
			      .nodes = {{.id = 1, .address = {NULL, "10.0.1.1"}}},
			      .n_nodes = 1};
	_cleanup_free_ char *text = ring_conf_write(&r);

	cr_assert(strstr(text, "totem {\ninterface {\nlinknumber: 1\n}\n}\nnodelist"), "%s", text);
}

Test(corosync_conf, what_is_written_is_read_as_it_was)
{
	struct ring_conf r = {
	    .version = 12,
	    .base = BASE,
	    .two_node = true,
	    .nodes = {{.id = 1, .votes = 1, .name = "host1", .address = {"10.0.0.1", "fd00::1"}},
		      {.id = 7, .votes = 0, .name = "host2", .address = {"10.0.0.2", "fd00::2"}}},
	    .n_nodes = 2,
	};

	comes_back(&r);
	r.version = 0;
	r.two_node = false;
	r.n_nodes = 1;
	r.nodes[0].votes = 3;
	r.base = "quorum {\n    device {\n        model: net\n    }\n}\nlogging {\n}\ntotem {\n}\n";
	comes_back(&r);
}

Test(corosync_conf, the_other_half_is_kept_word_for_word)
{
	_cleanup_free_ char *token = NULL, *name = NULL;

	read_it(BASE LIST);
	cr_expect_str_eq(conf.base, BASE);
	cr_expect_eq(conf.version, 0);
	cr_expect_not(conf.two_node);
	token = ring_conf_value(&conf, "totem", "token");
	name = ring_conf_value(&conf, "quorum", "token");
	cr_expect_str_eq(token, "3000");
	cr_expect_null(name);
	ring_conf_done(&conf);
}

Test(corosync_conf, a_file_as_people_write_it)
{
	read_it("\xef\xbb\xbftotem {\r\n  config_version:5\r\n}\r\nnodelist  {\r\n# the first\r\n"
		"node{\r\n ring0_addr : 10.0.0.9\r\n\tnodeid:\t9\r\n}\r\n"
		"node {\r\n nodeid: 3\r\n name: Host-3.example.org\r\n ring0_addr: host3\r\n"
		" quorum_votes: 0\r\n}\r\n}\r\nquorum {\r\n  two_node: Yes\r\n"
		"  provider: corosync_votequorum\r\n}");
	cr_expect_str_eq(conf.base, "totem {\n}\nquorum {\n  provider: corosync_votequorum\n}\n");
	cr_expect_eq(conf.version, 5);
	cr_expect(conf.two_node);
	cr_assert_eq(conf.n_nodes, 2);
	cr_expect(conf.nodes[0].id == 3 && conf.nodes[0].votes == 0);
	cr_expect_str_eq(conf.nodes[0].name, "Host-3.example.org");
	cr_expect(conf.nodes[1].id == 9 && conf.nodes[1].votes == 1 && !conf.nodes[1].name);
	cr_expect_str_eq(conf.nodes[1].address[0], "10.0.0.9");
	ring_conf_done(&conf);
}

#define WITH(nodes) BASE "nodelist {\n" nodes "}\n"

Test(corosync_conf, a_wrong_file_is_refused_with_the_line_and_what_to_write)
{
	refused("", "line 0: there is no section 'totem'");
	refused("totem {\n}\n" LIST, "no section 'quorum': add one with 'provider:");
	refused(BASE, "line 11: no node is listed");
	refused("totem {\n", "line 1: the file ends within a section");
	refused("totem {\n}\n}\n", "line 3: this '}' ends nothing");
	refused("token: 5\n", "line 1: 'token' stands outside of a section");
	refused("totem { version: 2 }\n", "line 1: 'version: 2 }' stands behind '{'");
	refused("totem {\n  version 2\n}\n", "line 2: 'version 2' is neither");
	refused("quorum {\n two_node: perhaps\n}\n", "line 2: two_node is 'perhaps': write 1 or 0");
	refused("totem {\n config_version: -1\n}\n", "line 2: config_version is '-1'");
	refused("totem {\n config_version: 99999999999\n}\n", "from 0 to 4294967295");
	refused("a {\nb {\nc {\nd {\ne {\nf {\ng {\nh {\ni {\n", "line 9: the sections are nested");
}

Test(corosync_conf, wrong_nodes_are_refused)
{
	refused(WITH("\tnode {\n\t\tname: a\n\t}\n"), "line 13: this node has no nodeid: add");
	refused(WITH("\tnode {\n\t\tring0_addr: fe80::1%d0\n\t}\n"),
		"line 14: 'fe80::1%d0' is link-local");
	refused(WITH("\tnode {\n\t\tnodeid: 4\n\t}\n"), "line 13: node 4 has no address: add");
	refused(WITH("\tnode {\n\t\tnodeid: 0\n\t}\n"), "line 14: nodeid is '0': write a whole");
	refused(WITH("\tnode {\n\t\tring0_adr: x\n\t}\n"), "line 14: a node has no 'ring0_adr'");
	refused(WITH("\tnode {\n\t\tring8_addr: x\n\t}\n"), "line 14: a node has no 'ring8_addr'");
	refused(WITH("\tnode {\n\t\tring0_addr: a b\n\t}\n"), "line 14: 'a b' is no address");
	refused(WITH("\tnode {\n\t\tname: my host\n\t}\n"), "line 14: 'my host' is no usable name");
	refused(WITH("\tnodeid: 1\n"), "line 13: 'nodeid' stands in nodelist: put it into a node");
	refused(WITH("\thost {\n"), "line 13: 'host {' has no place in nodelist");
	refused(WITH(NODE("1", "a", "x") NODE("1", "b", "y")), "line 18: two nodes have nodeid 1");
	refused(WITH(NODE("1", "a", "x") NODE("2", "a", "y")),
		"line 18: two nodes have the name a");
	refused(WITH(NODE("1", "a", "x") NODE("2", "b", "x")), "two nodes have the address x");
	refused(WITH(NODE("1", "a", "x") "\tnode {\n\t\tnodeid: 2\n\t\tring1_addr: y\n\t}\n"),
		"line 18: some nodes have a ring0_addr and some have none");
}

Test(corosync_conf, no_more_nodes_than_a_cluster_has)
{
	char *text = hv_xstrdup(BASE "nodelist {\n");

	for (int i = 1; i <= HV_MAX_NODES + 1; i++) {
		char *longer =
		    hv_xasprintf("%snode {\nnodeid: %d\nring0_addr: h%d\n}\n", text, i, i);

		free(text);
		text = longer;
	}
	refused(text, "more than 32 nodes");
	free(text);
}

Test(corosync_conf, an_address_is_one_word)
{
	cr_expect(hv_address_valid("10.0.0.1") && hv_address_valid("fd00::1") &&
		  hv_address_valid("host_1.example.org"));
	cr_expect_not(hv_address_valid("") || hv_address_valid("10.0.0.1\n}") ||
		      hv_address_valid("a b") || hv_address_valid("-a"));
}

Test(corosync_conf, the_compatibility_line_of_corosync_1_is_kept)
{
	_cleanup_free_ char *why = NULL, *text = NULL;
	struct ring_conf read;

	cr_assert_eq(ring_conf_read("compatibility: whitetank\n" WITH(
					"\tnode {\n\t\tnodeid: 9\n\t\tring0_addr: a\n\t}\n"),
				    &read, &why),
		     HV_OK, "%s", why);
	text = ring_conf_write(&read);
	cr_expect(strstr(text, "compatibility: whitetank\n"));
	ring_conf_done(&read);
}
