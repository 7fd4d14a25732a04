/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A host's name and server as a client of NFS, from the kernel's files. */
#include "base/child.h"
#include "hypervisor/nfs/nfs_watch.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define MOUNT "rw,vers=4.2,hard,proto=tcp,sec=sys,clientaddr=10.0.0.1,addr=10.0.0.9"
#define IDENTIFIER "sys/fs/nfs/net/nfs_client/identifier"
#define UNIQUE_ID "sys/module/nfs/parameters/nfs4_unique_id"

static const char usual_host[] =
    "cd \"$0\"; mkdir -p etc proc/self proc/sys/kernel sys/fs/nfs/net/nfs_client "
    "sys/module/nfs/parameters run/hvcluster\n"
    "echo host1 >proc/sys/kernel/hostname; touch -d yesterday etc/hostname\n"
    "echo '(null)' >" IDENTIFIER "; echo >" UNIQUE_ID "\n"
    "printf '%s nfs4 %s 0 0\n' 'nas:/vms /srv/my\\040vms' \"$1\" 'iso:/ /srv/my' vers=3 "
    ">proc/self/mounts\n"
    "printf 'device %s mounted on\n\tage:\t%s\n\tnfsv4:\tsessions,lease_time=%s\n' "
    "nas:/vms 10 75 iso:/ 600 20 >proc/self/mountstats\n"
    "eval \"$2\"";

/* `change` is a shell's command in the host's root. */
static struct nfs_sight sight_of(const char *options, const char *change)
{
	char root[] = "/tmp/nfs-sight-XXXXXX";
	const char *const make[] = {"sh", "-ec", usual_host, mkdtemp(root), options, change, NULL};
	struct nfs_sight s;

	cr_assert_eq(child_run(&(struct child_spec){.argv = make}), 0);
	s = nfs_sight_find(root, "/srv/my vms/web1");
	child_run(&(struct child_spec){.argv = (const char *const[]){"rm", "-r", root, NULL}});
	return s;
}

Test(nfs_sight, the_server_is_that_of_the_mount)
{
	static const struct {
		const char *options, *server;
		enum nfs_state state;
	} cases[] = {
	    {MOUNT, "10.0.0.9:2049/4.2", NFS_READY},
	    {"vers=4.1,proto=tcp6,port=3049,addr=fd00::9", "[fd00::9]:3049/4.1", NFS_READY},
	    {"vers=4.1,proto=tcp,port=0,addr=10.0.0.9", "10.0.0.9:2049/4.1", NFS_READY},
	    {"vers=4.2,proto=rdma,port=20049,addr=10.0.0.9", "10.0.0.9:2049/4.2", NFS_READY},
	    {"vers=4.0,addr=10.0.0.9", "10.0.0.9:2049/4.0", NFS_OLD},
	    {"vers=3,mountaddr=10.0.0.7,mountport=9,addr=10.0.0.9", "", NFS_NONE},
	    {"vers=4.2,sec=krb5p,addr=10.0.0.9", "10.0.0.9:2049/4.2", NFS_REFUSES},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		const struct nfs_sight s = sight_of(cases[i].options, "");

		cr_expect_str_eq(s.server, cases[i].server);
		cr_expect(s.state == cases[i].state && (!s.state || s.lease_s == 75), "%s",
			  cases[i].options);
	}
}

Test(nfs_sight, the_name_is_the_kernels)
{
	static const struct {
		const char *change, *client;
		enum nfs_state state;
	} cases[] = {
	    {"", "host1", NFS_READY},
	    {"rm -r sys etc", "host1", NFS_READY},
	    {"echo ab >" UNIQUE_ID, "ab/host1", NFS_READY},
	    {"echo ab >" UNIQUE_ID "; echo cd >" IDENTIFIER, "cd/host1", NFS_READY},
	    {"echo a b >" IDENTIFIER, "?", NFS_UNCERTAIN},
	    {"touch -d '5 min ago' etc/hostname", "host1", NFS_UNCERTAIN},
	    {"touch etc/hostname; ln -s host1 run/hvcluster/nfs-client", "host1", NFS_READY},
	    {"ln -s debian run/hvcluster/nfs-client", "host1", NFS_UNCERTAIN},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		const struct nfs_sight s = sight_of(MOUNT, cases[i].change);

		cr_expect_str_eq(s.client, cases[i].client);
		cr_expect_eq(s.state, cases[i].state, "%s", cases[i].change);
	}
}

/* True: the probe has asked. */
static bool probe(struct nfs_watch *w, uint64_t at_s, enum nfs_state answer)
{
	bool asks = nfs_watch_asks(w, at_s * HV_US_PER_S);
	char output[80] = " 42 1", *rest = output;

	if (asks)
		snprintf(output, sizeof(output), "nfs=%d 90 10.0.0.9:2049/4.2 host1 42 1",
			 (int)answer);
	nfs_watch_take(w, &rest, at_s * HV_US_PER_S);
	cr_assert_str_eq(rest, " 42 1");
	return asks;
}

Test(nfs_sight, a_good_answer_lasts_a_minute_and_two_bad_ones)
{
	struct nfs_watch w = {0};

	cr_assert(probe(&w, 1, NFS_READY) && !probe(&w, 60, NFS_READY));
	cr_assert(probe(&w, 61, NFS_UNKNOWN) && probe(&w, 71, NFS_SILENT));
	cr_assert(w.sight.state == NFS_READY && w.sight.lease_s == 90);
	cr_assert_str_eq(w.sight.client, "host1");
	cr_assert(probe(&w, 81, NFS_SILENT) && w.sight.state == NFS_SILENT);
	cr_assert(probe(&w, 91, NFS_READY) && w.sight.state == NFS_READY);
}
