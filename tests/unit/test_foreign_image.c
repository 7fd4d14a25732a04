/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm create --image` with files as people bring them: the same disk, or the cause. */
#include "tests/unit/vm_files_box.h"

#include "base/size.h"

/* disk.raw has data at both ends, and its size is no whole number of a VHD's cylinders. */
static void enter(void)
{
	box_enter("truncate -s 3M disk.raw; echo secret >secret; truncate -s 3M secret\n"
		  "head -c 200k /dev/urandom | dd of=disk.raw bs=1k seek=64 conv=notrunc\n"
		  "head -c 100k /dev/urandom | dd of=disk.raw bs=1k seek=2972 conv=notrunc");
}

TestSuite(foreign_image, .init = enter, .fini = box_leave);

/* The script runs in the empty folder "in". The image there is refused with `words`, or else is disk.raw. */
struct image_case {
	const char *image, *script, *words;
};

#define FUNCTIONS                                                                                  \
	"to() { f=$1; shift; qemu-img convert -f raw -O $f ../disk.raw \"$@\"; }\n"                \
	"put() { printf \"$3\" | dd of=$1 bs=1 seek=$(($2)) conv=notrunc status=none; }\n"         \
	"find_in() { grep -obUaP \"$2\" $1 | head -n 1 | cut -d: -f1; }\n"                         \
	"describe() { printf '%s\\n' '# Disk DescriptorFile' version=1 'encoding=\"UTF-8\"' "      \
	"CID=12345678 parentCID=ffffffff 'createType=\"vmfs\"' '' \"$@\" "                         \
	"'ddb.adapterType = \"lsilogic\"'; }\n"                                                    \
	"esxi() { cp ../disk.raw a-flat.vmdk; describe 'RW 6144 VMFS \"a-flat.vmdk\"' >a.vmdk; "   \
	"}\n"                                                                                      \
	"partition() { echo \"label: $1\n,\" | /sbin/sfdisk -q ../disk.raw; }\n"                   \
	"export LC_ALL=C\n"

static Hv__VmPlan *create(const char *image, uint64_t disk_bytes)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/in/%s", folder, image);

	return MAKE(.name = "new", .image = path, .memory_mib = 64, .max_memory_mib = 64,
		    .vcpus = 1, .max_vcpus = 1, .disk_bytes = &disk_bytes,
		    .n_disk_bytes = disk_bytes != 0);
}

static void prepare(const char *script)
{
	_cleanup_free_ char *all =
	    hv_xasprintf("%srm -rf in new-*; mkdir in; cd in; %s", FUNCTIONS, script);

	shell(all);
}

static void try_each(const struct image_case *cases, size_t count)
{
	for (const struct image_case *c = cases; c < cases + count; c++) {
		_cleanup_message_ Hv__VmPlan *plan = NULL;

		prepare(c->script);
		plan = create(c->image, 0);
		cr_expect(c->words ? !plan && strstr(said, c->words) : !!plan, "%s: %s", c->script,
			  plan ? "accepted" : said);
		if (plan && !c->words)
			shell("test $(ls new-*) = vda.qcow2; qemu-img convert new-*/vda.qcow2 "
			      "in/got\n"
			      "cmp disk.raw in/got");
	}
}
#define TRY(...)                                                                                   \
	do {                                                                                       \
		static const struct image_case cases[] = {__VA_ARGS__};                            \
		try_each(cases, ARRAY_SIZE(cases));                                                \
	} while (0)

Test(foreign_image, qcow2)
{
	TRY({"a.img", "to qcow2 a.img", NULL}, {"a", "to qcow2 a -c", NULL},
	    {"a", "to qcow2 a -o compat=0.10,cluster_size=512", NULL},
	    {"a", "to qcow2 a -o extended_l2=on", NULL},
	    {"a", "to qcow2 a; truncate -s -30000 a", "incomplete"},
	    {"a", "to qcow2 a -c; truncate -s -2000 a", "incomplete"},
	    {"a", "to qcow2 a; truncate -s 100 a", "incomplete"},
	    {"a", "qemu-img create -f qcow2 -b $PWD/../secret -F raw a", "backing file"},
	    {"a", "to qcow2 a -o data_file=$PWD/data", "data file"},
	    {"a", "to qcow2 a; put a 35 '\\2'", "encrypted"}, {"a", "to qcow a", "old format"},
	    {"a.qcow2", "truncate -s 1M a.qcow2", "lacks the header"});
}

/* The plan reads only the first tables. */
Test(foreign_image, a_cut_in_a_late_table_is_found)
{
	TRY({"a",
	     "head -c 9M /dev/urandom >big; qemu-img convert -O qcow2 -o cluster_size=512 big a\n"
	     "truncate -s -100 a",
	     "incomplete"});
}

/* "wa" is Azure's tools, whose disks QEMU would cut down to cylinders: 90 of 4 heads and 17 sectors. */
#define AZURE(at)                                                                                  \
	"; python3 -c \"import struct; f = open('a.vhd', 'r+b'); f.seek(" at ", 2 * (" at          \
	" < 0));"                                                                                  \
	"h = bytearray(f.read(512)); h[28:32] = b'wa\\0\\0'; h[56:60] = 0, 90, 4, 17; "            \
	"h[64:68] = bytes(4); h[64:68] = struct.pack('>I', ~sum(h) & 0xffffffff); "                \
	"f.seek(-512, 1); f.write(h)\""
#define DYNAMIC "to vpc a.vhd -o force_size=on"
#define FIXED DYNAMIC ",subformat=fixed"

Test(foreign_image, vhd)
{
	TRY({"a.vhd", DYNAMIC AZURE("0") AZURE("-512"), NULL}, {"a.vhd", FIXED AZURE("-512"), NULL},
	    {"a.img", FIXED "; mv a.vhd a.img", NULL},
	    {"a.vhd", DYNAMIC "; truncate -s -4096 a.vhd", "footer is missing"},
	    {"a.vhd", DYNAMIC "; put a.vhd 63 '\\4'", "differencing VHD"},
	    {"a.VHD", FIXED "; head -c 2M a.vhd >a.VHD", "lacks the footer"},
	    {"a", FIXED "; tail -c 1M a.vhd >a", "incomplete"},
	    {"a.vhd", "put ../disk.raw 0 'QFI\\373';" FIXED, NULL});
}

#define VHDX "to vhdx a.vhdx -o block_size=1M"
/* qemu-img has the metadata's items at 3 MiB + 64 KiB. */
#define VHDX_ITEMS "3211264"

Test(foreign_image, vhdx_and_vdi)
{
	TRY({"a.vhdx", VHDX, NULL}, {"a.vhdx", VHDX ",subformat=fixed", NULL},
	    {"a.vhdx", VHDX "; truncate -s -4096 a.vhdx", "incomplete"},
	    {"a.vhdx", VHDX "; truncate -s 100k a.vhdx", "incomplete"},
	    {"a.vhdx", VHDX "; put a.vhdx " VHDX_ITEMS "+4 '\\2'", "differencing VHDX"},
	    {"a.vhdx", VHDX "; put a.vhdx " VHDX_ITEMS "+33 '\\20'", "sectors of 4096"},
	    {"a.vhdx", VHDX "; touch a_0A1B2C3D-1111-2222-3333-444455556666.avhdx", "newer data"},
	    {"a.vdi", "to vdi a.vdi", NULL}, {"a.vdi", "to vdi a.vdi -o static=on", NULL},
	    {"a.vdi", "to vdi a.vdi; truncate -s -512 a.vdi", "incomplete"},
	    {"a.vdi", "to vdi a.vdi; put a.vdi 76 '\\4'", "VDI of a snapshot"});
}

#define STREAM "to vmdk a.vmdk -o subformat=streamOptimized"
/* VMware's streams end with a marker, the real header, and a sector of zeros. */
#define FOOTER                                                                                     \
	"; truncate -s %512 a.vmdk; head -c 512 a.vmdk >header; truncate -s 512 marker\n"          \
	"put marker 0 '\\1'; put marker 12 '\\3'; cat marker header >>a.vmdk\n"                    \
	"truncate -s +512 a.vmdk; put a.vmdk 56 '\\377\\377\\377\\377\\377\\377\\377\\377'"

Test(foreign_image, vmdk_in_one_file)
{
	TRY({"a.vmdk", "to vmdk a.vmdk", NULL},
	    {"a.vmdk", "to vmdk a.vmdk -o zeroed_grain=on", NULL}, {"a.vmdk", STREAM, NULL},
	    {"a.vmdk", STREAM FOOTER, NULL},
	    {"a.vmdk", STREAM FOOTER "; truncate -s -512 a.vmdk", "footer is missing"},
	    {"a.vmdk", STREAM "; truncate -s 250k a.vmdk", "incomplete"},
	    {"a.vmdk", "to vmdk a.vmdk; truncate -s -512 a.vmdk", "incomplete"},
	    {"a.vmdk", "to vmdk a.vmdk; truncate -s 600 a.vmdk", "incomplete"},
	    {"b.vmdk", "to vmdk a.vmdk; qemu-img create -f vmdk -b a.vmdk -F vmdk b.vmdk",
	     "snapshot"},
	    {"a.vmdk", "to vmdk a.vmdk; put a.vmdk $(find_in a.vmdk parentCID=)+10 0", "snapshot"},
	    {"a.vmdk", "to vmdk a.vmdk; put a.vmdk 12 '\\0\\0\\0\\0'", "several files"},
	    {"a.vmdk", "to vmdk a.vmdk; touch a-000001.vmdk", "newer data in a-000001.vmdk"},
	    {"a-delta.vmdk", "printf COWD >a-delta.vmdk", "snapshot"});
}

#define SPLIT_FLAT                                                                                 \
	"head -c 1M ../disk.raw >a-f001.vmdk; cp ../disk.raw a-f002.vmdk\n"                        \
	"describe 'RW 2048 FLAT \"a-f001.vmdk\" 0' 'RW 4096 FLAT \"a-f002.vmdk\" 2048' >a.vmdk"
#define SPLIT_SPARSE                                                                               \
	"split -b 2M -d ../disk.raw x; for i in 0 1; do\n"                                         \
	"qemu-img convert -O vmdk -o subformat=twoGbMaxExtentSparse x0$i p.vmdk\n"                 \
	"mv p-s001.vmdk a-s00$((i + 1)).vmdk; done\n"                                              \
	"describe 'RW 4096 SPARSE \"a-s001.vmdk\"' 'RW 2048 SPARSE \"a-s002.vmdk\"' >a.vmdk"

Test(foreign_image, vmdk_in_several_files)
{
	TRY({"a.vmdk", "esxi", NULL}, {"a-flat.vmdk", "esxi", NULL},
	    {"my vm: é.vmdk", "to vmdk \"$PWD/my vm: é.vmdk\" -o subformat=monolithicFlat", NULL},
	    {"a.vmdk", SPLIT_FLAT, NULL}, {"a.vmdk", SPLIT_SPARSE, NULL},
	    {"a.vmdk",
	     "esxi; sed -i 's/$/\\r/; s/RW /RDONLY\\t/; 1d' a.vmdk; truncate -s 1k a.vmdk", NULL},
	    {"a.vmdk", "esxi; iconv -t utf-16 a.vmdk >x; mv x a.vmdk", NULL},
	    {"b.vmdk", "esxi; mv a.vmdk b.vmdk; mv a-flat.vmdk b-flat.vmdk", NULL},
	    {"a.vmdk", "esxi; rm a-flat.vmdk", "copy its data, a-flat.vmdk,"},
	    {"a.vmdk", "esxi; truncate -s -512 a-flat.vmdk", "a-flat.vmdk is incomplete"},
	    {"a.vmdk", "esxi; head -n 6 a.vmdk >x; mv x a.vmdk", "no extent"},
	    {"a.vmdk", "describe 'RW 6144 VMFS \"a-fl' >a.vmdk", "no size or no file"},
	    {"a.vmdk", "esxi; sed -i s/=ffffffff/=0badcafe/ a.vmdk", "snapshot"},
	    {"a.vmdk", "esxi; echo 'encryptionKeys=\"x\"' >>a.vmdk", "encrypted"},
	    {"a.vmdk", "esxi; sed -i 's/ VMFS / VMFSRDM /' a.vmdk", "VMFSRDM"},
	    {"a.vmdk", SPLIT_SPARSE "; truncate -s -512 a-s002.vmdk", "a-s002.vmdk is incomplete"},
	    {"a-s001.vmdk", SPLIT_SPARSE, "give its descriptor"},
	    {"a-f001.vmdk", SPLIT_FLAT, "/a.vmdk"});
}

Test(foreign_image, a_descriptor_chooses_no_other_file)
{
	TRY({"a.vmdk", "describe \"RW 6144 FLAT \\\"$PWD/../secret\\\" 0\" >a.vmdk",
	     "not followed"},
	    {"a.vmdk", "cp ../secret .; describe 'RW 6144 VMFS \"secret\"' >a.vmdk",
	     "not followed"},
	    {"a.vmdk", "esxi; sed -i 's,\"a-,\"../in/a-,' a.vmdk", "not followed"},
	    {"a.vmdk", "esxi; ln -sf ../secret a-flat.vmdk", "link is not followed"},
	    {"b.vmdk", "esxi; cp a.vmdk b.vmdk; cp ../secret b-flat.vmdk", "another name"},
	    {"a.vmdk", SPLIT_SPARSE "; put a-s001.vmdk 12 '\\0\\0\\0\\0'", "does not fit"},
	    {"a.vmdk", SPLIT_SPARSE "; esxi; describe 'RW 6144 SPARSE \"a-flat.vmdk\"' >a.vmdk",
	     "does not fit"},
	    {"a.vmdk.gz", "esxi; gzip a.vmdk", "only a descriptor"});
}

Test(foreign_image, raw)
{
	TRY({"a", "cp ../disk.raw a", NULL},
	    {"a", "head -c 1000000 ../disk.raw >a", "or is incomplete"},
	    {"a.qcow2", "partition dos; cp ../disk.raw a.qcow2", NULL},
	    {"a", "head -c 2M ../disk.raw >a", "partitions up to byte 3145728"},
	    {"a", "partition gpt; cp ../disk.raw a", NULL},
	    {"a", "head -c 1536k ../disk.raw >a", "partitions up to"});
}

#define NO_TABLE "; put ../disk.raw 450 '\\0'" /* mformat writes one */
#define WHOLE_AND_CUT(make)                                                                        \
	{"a", "rm ../disk.raw; " make "; cp ../disk.raw a", NULL},                                 \
	    {"a", "cp ../disk.raw a; truncate -s -1M a", "a volume up to byte"}

Test(foreign_image, a_raw_disk_without_partitions_is_as_long_as_its_file_system)
{
	TRY(WHOLE_AND_CUT("/sbin/mkfs.ext4 -q -O 64bit ../disk.raw 3M"),
	    WHOLE_AND_CUT("/sbin/mkfs.ext2 -q -b 4096 ../disk.raw 3M"),
	    WHOLE_AND_CUT("mformat -C -T 6144 -h 2 -s 32 -i ../disk.raw" NO_TABLE),
	    WHOLE_AND_CUT("mformat -C -F -T 131072 -h 2 -s 32 -i ../disk.raw" NO_TABLE),
	    WHOLE_AND_CUT("truncate -s 3M ../disk.raw; put ../disk.raw 0 'XFSB\\0\\0\\20\\0'\n"
			  "put ../disk.raw 14 '\\3'"),
	    WHOLE_AND_CUT("truncate -s 3M ../disk.raw; put ../disk.raw 3 'NTFS    \\0\\2'\n"
			  "put ../disk.raw 40 '\\377\\27'"));
}

Test(foreign_image, compressed)
{
	TRY({"a.gz", "gzip <../disk.raw >a.gz", NULL},
	    {"a.gz", "gzip <../disk.raw >a.gz; echo signature >>a.gz", NULL},
	    {"a.qcow2", "to qcow2 a; xz -0 <a >a.qcow2", NULL},
	    {"a.vhd.zst", FIXED "; zstd -q a.vhd", NULL}, {"a.bz2", "to vmdk a; bzip2 a", NULL},
	    {"a.gz", "gzip <../disk.raw >a.gz; put a.gz 100000 damage", "damaged"},
	    {"a.gz", "gzip <../disk.raw >a.gz; truncate -s -4 a.gz", "incomplete"},
	    {"a.xz", "xz -0 <../disk.raw | head -c 1000 >a.xz", "incomplete"},
	    {"a.zst", "zstd <../disk.raw >a.zst; truncate -s -50k a.zst", "incomplete"},
	    {"a.vdi.gz", "to vdi a.vdi; truncate -s 1M a.vdi; gzip a.vdi", "a.vdi is incomplete"},
	    {"a.gz", "qemu-img create -f qcow2 -b $PWD/../secret -F raw a; gzip a",
	     "backing file"});
}

Test(foreign_image, other_files)
{
	TRY({"a", "touch a", "is empty"},
	    {"a.qcow2", "printf '%-1024s' '<!DOCTYPE html><title>404</title>' >a.qcow2",
	     "web page"},
	    {"a.img", "echo version https://git-lfs.github.com/spec/v1 >a.img", "a text"},
	    {"a.img", "xorriso -as mkisofs -quiet -o a.img ../disk.raw", "--cdrom"},
	    {"a", "to qed a", "QED"}, {"a", "to parallels a", "Parallels"},
	    {"a", "tar cf a -C .. disk.raw", "tar archive"},
	    {"a", "tar czf a -C .. disk.raw", "tar archive"},
	    {"a", "python3 -m zipfile -c a ../disk.raw", "unzip"},
	    {"a", "mkfifo a", "not a regular file"});
}

Test(foreign_image, the_disk_is_not_smaller_than_its_image)
{
	_cleanup_message_ Hv__VmPlan *plan = NULL;

	prepare("esxi; gzip <../disk.raw >a.gz");
	cr_assert(!create("a.vmdk", HV_MIB) && strstr(said, "needs a disk of 3 MiB"), "%s", said);
	cr_assert(!create("a.gz", HV_MIB) && strstr(said, "needs a disk of 3 MiB"), "%s", said);
	plan = create("a.gz", 8 * HV_MIB);
	cr_assert(plan, "%s", said);
	shell("qemu-img info new-*/vda.qcow2 | grep -q '(8388608 bytes)'");
}
