/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/screenshot.h"

#include "cli/dry_run.h"
#include "cli/output/format.h"
#include "cli/output/output_file.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_piped(const char *path)
{
	return path && strcmp(path, "-") == 0;
}

enum hv_rc screenshot_check(struct cli *cli, const char *path)
{
	static const struct output_kind picture = {
	    "a picture", {"\x89PNG", "P6\n"}, {".png", ".ppm"}};
	struct stat st;

	if (is_piped(path) && (cli->out.terminal || cli->options.json))
		return cli_fail(cli, HV_USAGE, "a FILE instead of '-'",
				"an image goes neither to a terminal nor into JSON");
	if (!path || is_piped(path) || lstat(path, &st) != 0)
		return HV_OK;
	return cli->options.overwrite
		   ? output_file_check(cli, path, &picture)
		   : cli_fail(cli, HV_EXISTS, "another FILE" COMMA_OR OPT("--overwrite"),
			      TYPED("%s") " exists", path);
}

static enum hv_rc save_image(struct cli *cli, const char *path, ProtobufCBinaryData image)
{
	int fd =
	    open(path, O_WRONLY | O_CREAT | O_CLOEXEC | (cli->options.overwrite ? O_TRUNC : O_EXCL),
		 0600);
	FILE *file = fd >= 0 ? fdopen(fd, "w") : NULL;
	bool written = file && fwrite(image.data, 1, image.len, file) == image.len;

	if (!file && errno == EEXIST)
		return cli_fail(cli, HV_EXISTS, "another FILE" COMMA_OR OPT("--overwrite"),
				TYPED("%s") " exists", path);
	if (file && fclose(file) == 0 && written)
		return HV_OK;
	cli_fail(cli, HV_IO, "another FILE", TYPED("%s") " cannot be written: %s", path,
		 strerror(errno));
	if (fd >= 0 && !cli->options.overwrite)
		unlink(path);
	return HV_IO;
}

enum hv_rc screenshot_save(struct cli *cli, const char *path, ProtobufCBinaryData image)
{
	enum hv_rc rc = screenshot_check(cli, path);

	if (rc == HV_OK)
		rc = dry_run_before_write();
	return rc == HV_OK ? save_image(cli, path, image) : rc;
}

enum hv_rc screenshot_deliver(struct cli *cli, const struct host_replies *r, const char *what,
			      const char *mime_type, ProtobufCBinaryData image)
{
	_cleanup_free_ char *shown = NULL;
	_cleanup_free_ char *usual = hv_xasprintf(
	    "%s.%s", cli->args[0], strcmp(mime_type, "image/png") == 0 ? "png" : "ppm");
	const char *path = cli->args[1];
	enum hv_rc rc;

	if (is_piped(path)) {
		fwrite(image.data, 1, image.len, cli->out.file);
		return HV_OK;
	}
	path = path ? path : usual;
	rc = screenshot_save(cli, path, image);
	if (rc != HV_OK)
		return rc;
	shown = format_clean(path, false);
	if (cli->options.json)
		json_show(cli, r->response,
			  json_pack("{ss ss ss ss}", "file", shown, "mime_type", mime_type, "vm",
				    cli->args[0], "node", r->at[0].node),
			  false);
	else
		out_printf(&cli->out, PLAIN, "vm %s: %s saved as %s\n", cli->args[0], what, shown);
	return HV_OK;
}

enum hv_rc cmd_vm_screenshot(struct cli *cli)
{
	const struct host_query query = {.kind = HV_QUERY_SCREENSHOT, .vm = cli->args[0]};
	_cleanup_replies_ struct host_replies r = {0};
	enum hv_rc rc = screenshot_check(cli, cli->args[1]);
	const Hv__Screenshot *shot;

	if (rc == HV_OK)
		rc = cli_query_one(cli, &query, &r);
	if (rc != HV_OK)
		return rc;
	shot = r.at[0].body;
	return screenshot_deliver(cli, &r, "screenshot", shot->mime_type, shot->image);
}
