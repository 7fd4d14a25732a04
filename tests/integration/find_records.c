/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * find_records [KIND PLACE SOURCE KEY] - prints what found_records_ask() gives on a lab's host: on the
 * cluster's storages, or only on that further one. A line has tabs between its words:
 *
 *   record HOST local|shared FOUND-RECORD-IN-HEXADECIMAL
 *   silent HOST PLACE WHY
 */
#include "base/text.h"
#include "cli/inventory/found_records.h"
#include "proto/ipc.h"
#include "proto/message.h"

int main(int argc, char **argv)
{
	struct cli cli = {.service = HV_IPC_NAME, .out.file = stdout, .err.file = stderr};
	Hv__StorageAdd storage = HV__STORAGE_ADD__INIT, *further = &storage;
	_cleanup_found_records_ struct found_records all = {0};
	struct record_search search = {0};
	enum hv_rc rc;

	if (argc == 5) {
		storage.kind = argv[1];
		storage.place = argv[2];
		storage.source = argv[3];
		storage.key = argv[4];
		search = (struct record_search){
		    .storages = &further, .n_storages = 1, .only_those = true};
	}
	client_init(&cli.client);
	rc = found_records_ask(&cli, &search, &all);
	client_done(&cli.client);
	for (size_t i = 0; i < all.count; i++) {
		ProtobufCBinaryData packed = message_pack(&all.at[i].found->base);
		_cleanup_free_ char *hex = hex_of(packed.data, packed.len);

		printf("record\t%s\t%s\t%s\n", all.at[i].host, all.at[i].local ? "local" : "shared",
		       hex);
		free(packed.data);
	}
	for (size_t i = 0; i < all.n_silent; i++)
		printf("silent\t%s\t%s\t%s\n", all.silent[i].host ? all.silent[i].host : "",
		       all.silent[i].place, all.silent[i].why);
	return (int)rc;
}
