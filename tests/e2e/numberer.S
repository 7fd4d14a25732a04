/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A boot sector that writes about two numbered records a second, and prints each number in octal when the disk has it.
 * QEMU syncs each write, as SeaBIOS asks for no cache. After an I/O error the guest is silent.
 *
 * Record N lies at N * 64 KiB, and so takes a new cluster. It holds N, and the last number that this boot found on the disk.
 */
        .code16
        .text
        .globl _start

        .set    drive,          0x600
        .set    packet,         0x610           /* for the BIOS, with the sector at its end */
        .set    record,         0x1000
        .set    RECORDS,        16384
        .set    READ,           0x4200
        .set    WRITE,          0x4300

_start:
        xorw    %di, %di                        /* the last record */
        movw    %di, %ds
        movb    %dl, drive
        movw    $RECORDS / 2, %bp
search:
        addw    %bp, %di
        movw    $READ, %ax
        call    transfer
        cmpw    record, %di
        je      1f
        subw    %bp, %di
1:      shrw    %bp
        jnz     search
        movw    %di, record + 2

write:
        incw    %di
        movw    %di, record
        movw    $WRITE, %ax
        call    transfer
        movw    $0x3f8, %dx
        movb    $12, %cl
1:      movw    %di, %ax
        shrw    %cl, %ax
        andb    $7, %al
        addb    $'0', %al
        outb    %al, %dx
        subb    $3, %cl
        jnc     1b
        movb    $'\n', %al
        outb    %al, %dx
        sti
        .rept   9                               /* ticks of 55 ms */
        hlt
        .endr
        jmp     write

transfer:
        movl    $0x00010010, packet             /* 16 bytes long, and for one sector */
        movl    $record, packet + 4
        movzwl  %di, %ebx
        shll    $7, %ebx
        movl    %ebx, packet + 8
        movl    $0, packet + 12
        movb    drive, %dl
        movw    $packet, %si
        int     $0x13
        jc      failed
        ret
failed:
        hlt
        jmp     failed

        .org    510
        .word   0xaa55
