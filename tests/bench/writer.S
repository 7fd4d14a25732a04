/*
 * A boot sector that writes 4 KiB at random places of 64 MiB, one write after the other.
 * QEMU syncs each, as SeaBIOS asks for no cache.
 *
 * Time is the processor's counter in units of 1,024 ticks. For each slot of 2^20 units it notes the number of writes, and the longest
 * time between the ends of two. `replica` reads that from the guest's memory.
 */
        .code16
        .text
        .globl _start

        /* Not in the code's page, which QEMU would translate again after each change. */
        .set    SLOT,           0x600           /* the number of the present one */
        .set    seed,           0x604
        .set    last,           0x608
        .set    drive,          0x60c
        .set    packet,         0x610           /* for the BIOS, with the sector at its end */
        .set    SLOTS_SEGMENT,  0x2000          /* 4,096 slots of two 32-bit numbers */

_start:
        xorw    %ax, %ax
        movw    %ax, %ds
        movb    %dl, drive
        movl    $0x00080010, packet             /* 16 bytes long, and for 8 sectors */
        movl    $0xf0008000, packet + 4         /* the data is the BIOS's code */
        movl    $0, packet + 12
        movw    $SLOTS_SEGMENT, %bx
        movw    %bx, %es
        xorw    %di, %di
        movw    $16384, %cx
        cld
        rep stosw

write:
        imull   $1664525, seed, %eax
        addl    $1013904223, %eax
        movl    %eax, seed
        shrl    $18, %eax
        leal    2048(,%eax,8), %eax             /* the first MiB stays */
        movl    %eax, packet + 8
        movw    $0x4300, %ax
        movb    drive, %dl
        movw    $packet, %si
        int     $0x13
1:      jc      1b
        .if     SERIAL
        movw    $0x3f8, %dx
        outb    %al, %dx
        .endif

        rdtsc
        shrdl   $10, %edx, %eax
        movl    %eax, %ebx
        subl    last, %ebx
        movl    %eax, last
        shrl    $20, %eax
        movl    %eax, SLOT
        incl    %es:(,%eax,8)
        cmpl    %es:4(,%eax,8), %ebx
        jbe     write
        movl    %ebx, %es:4(,%eax,8)
        jmp     write

        .org    510
        .word   0xaa55
