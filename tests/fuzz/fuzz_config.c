/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes as the file of `apply`. What is read must also survive being written and read again. */
#include "cli/access/caller.h"
#include "cli/apply/wish.h"
#include "cli/apply/yaml_write.h"
#include "tests/fuzz/fuzz.h"

/* The input must not name this machine's files. */
static char *refuse_file(void *user, const char *name, int fd)
{
	return hv_xstrdup("there is none");
}

static void check_wish(const struct yaml_tree *tree)
{
	const struct caller caller = {.role = ADMIN, .read_file = refuse_file};
	_cleanup_free_ char *said = NULL;
	json_auto_t *wish = NULL;
	size_t len = 0;
	FILE *err = open_memstream(&said, &len);
	struct cli cli = {.caller = &caller, .out.file = err, .err.file = err};
	enum hv_rc rc = wish_read(&cli, "file", tree, &wish);

	fclose(err);
	hv_assert(rc == HV_OK ? wish && !len : !wish && strstr(said, "nothing was changed"));
}

static void check_writing(json_t *root)
{
	_cleanup_free_ char *text = yaml_write(root), *fault = NULL;
	_cleanup_yaml_ struct yaml_tree again = {0};

	fault = yaml_read(text, strlen(text), &again);
	/* A key of YAML has at most 1024 characters, and names are far shorter. */
	hv_assert(fault ? strlen(text) > 1024 : json_equal(root, again.root));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_yaml_ struct yaml_tree tree = {0};
	_cleanup_free_ char *fault = yaml_read(size ? (const char *)data : "", size, &tree);

	if (fault) {
		hv_assert(strncmp(fault, "line ", 5) == 0);
		return 0;
	}
	check_wish(&tree);
	check_writing(tree.root);
	return 0;
}
