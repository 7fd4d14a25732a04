format: 1
cluster: config
settings:
  stickiness: false
  stop_timeout_s: 2
  vm_folder: /srv/vms/new
  vm_storage: vms
proxy:
  cluster:
    except: [example.org]
    password: null
    url: http://proxy.example.org:3128
    user: hv
fence_devices:
  host1:ipmi:
    agent: fence_ipmilan
    options:
      cipher: "3"
      ip: "10.77.1.101"
      lanplus: "1"
      power_wait: "0"
      username: admin
    secrets:
      password: null
  host2:ipmi:
    agent: fence_ipmilan
    delay: 3
    options:
      cipher: "3"
      ip: "10.77.1.102"
      lanplus: "1"
      power_wait: "0"
      username: admin
    secrets:
      password: null
zones:
  a:
    hosts: [host1]
arrays:
  big:
    chap_secret: null
    chap_user: hv
    portals: ["192.0.2.10:3260", "192.0.2.11:3260"]
storages:
  own:
    local: true
    path: /var/lib/own
  vms:
    path: /srv/vms/new
networks:
  lan:
    bridge: br0
devices:
  gpu:
    units:
      host1: "0000:65:00.0"
alerts:
  chat:
    kind: webhook
    min_severity: error
    url: null
  mail:
    kind: mail
    password: null
    server: "127.0.0.1:1"
    tls: starttls
    to: [ops@example.org]
    user: cluster
projects:
  web:
    max_memory: 1G
    max_vms: 3
    templates: [gold]
firewall_groups:
  db:
    allow: ["tcp/5432,from=tag:app", ping]
    deny: ["any,to=10.0.0.0/8"]
    tags: [db]
vms:
  "007":
    disks:
      sda:
        bus: scsi
        file: /srv/vms/new/007-b22307ee.hvm/sda.qcow2
        size: 4M
        storage: vms
    firmware: uefi
    guest_panic: reset
    guest_watchdog: reset
    memory: 32M
    nics:
      - inbound: 10M
        mac: "52:33:2a:41:31:03"
        model: e1000
        network: lan
    state: stopped
    tags: []
    tpm: true
    uuid: "64f40673-6e3c-4384-a510-b43490cb5441"
    vcpus: 1
    xml: |
      <domain type="kvm">
        <name>007</name>
        <uuid>64f40673-6e3c-4384-a510-b43490cb5441</uuid>
        <memory unit="MiB">32</memory>
        <currentMemory unit="MiB">32</currentMemory>
        <vcpu current="1">2</vcpu>
        <os>
          <type arch="x86_64" machine="pc-q35-7.2">hvm</type>
          <loader readonly="yes" type="pflash">/usr/share/OVMF/OVMF_CODE_4M.fd</loader>
          <nvram template="/usr/share/OVMF/OVMF_VARS_4M.fd">/srv/vms/new/007-b22307ee.hvm/nvram.fd</nvram>
          <boot dev="hd"/>
          <boot dev="cdrom"/>
          <boot dev="network"/>
        </os>
        <features>
          <acpi/>
          <apic/>
        </features>
        <cpu mode="custom" match="exact" check="partial">
          <model fallback="forbid">Westmere</model>
          <maxphysaddr mode="emulate" bits="42"/>
          <feature policy="require" name="ssse3"/>
          <feature policy="require" name="sse4.1"/>
          <feature policy="require" name="sse4.2"/>
          <feature policy="require" name="popcnt"/>
          <feature policy="require" name="xsave"/>
          <feature policy="require" name="avx"/>
          <feature policy="require" name="avx2"/>
          <feature policy="require" name="bmi1"/>
          <feature policy="require" name="bmi2"/>
          <feature policy="require" name="f16c"/>
          <feature policy="require" name="fma"/>
          <feature policy="require" name="abm"/>
          <feature policy="require" name="movbe"/>
          <feature policy="require" name="aes"/>
          <feature policy="require" name="pclmuldq"/>
          <feature policy="require" name="rdrand"/>
          <feature policy="require" name="pdpe1gb"/>
          <feature policy="disable" name="svm"/>
        </cpu>
        <clock offset="utc">
          <timer name="rtc" tickpolicy="catchup"/>
          <timer name="pit" tickpolicy="delay"/>
        </clock>
        <on_crash>preserve</on_crash>
        <pm>
          <suspend-to-mem enabled="no"/>
          <suspend-to-disk enabled="no"/>
        </pm>
        <devices>
          <interface type="bridge">
            <mac address="52:33:2a:41:31:03"/>
            <source bridge="br0"/>
            <model type="e1000"/>
            <address type="pci" domain="0x0000" bus="0x01" slot="0x00" function="0x0"/>
            <bandwidth>
              <inbound average="10240"/>
            </bandwidth>
          </interface>
          <disk type="file" device="disk">
            <driver name="qemu" type="qcow2" cache="none" discard="unmap" io="io_uring"/>
            <source file="/srv/vms/new/007-b22307ee.hvm/sda.qcow2"/>
            <target dev="sda" bus="scsi"/>
            <address type="drive" controller="0" unit="0"/>
          </disk>
          <disk type="file" device="cdrom">
            <driver name="qemu" type="raw"/>
            <target dev="sdb" bus="sata"/>
            <readonly/>
          </disk>
          <controller type="scsi" index="0" model="virtio-scsi">
            <address type="pci" domain="0x0000" bus="0x02" slot="0x00" function="0x0"/>
          </controller>
          <serial type="pty">
            <target port="0"/>
          </serial>
          <channel type="unix">
            <target type="virtio" name="org.qemu.guest_agent.0"/>
          </channel>
          <input type="tablet" bus="usb"/>
          <graphics type="vnc">
            <listen type="socket"/>
          </graphics>
          <video>
            <model type="vga"/>
          </video>
          <panic model="isa"/>
          <watchdog model="i6300esb" action="none">
            <address type="pci" domain="0x0000" bus="0x00" slot="0x10" function="0x0"/>
          </watchdog>
          <memballoon model="virtio" autodeflate="on" freePageReporting="on">
            <stats period="10"/>
            <address type="pci" domain="0x0000" bus="0x03" slot="0x00" function="0x0"/>
          </memballoon>
          <rng model="virtio">
            <backend model="random">/dev/urandom</backend>
            <address type="pci" domain="0x0000" bus="0x04" slot="0x00" function="0x0"/>
          </rng>
          <controller type="virtio-serial" index="0">
            <address type="pci" domain="0x0000" bus="0x05" slot="0x00" function="0x0"/>
          </controller>
          <controller type="usb" index="0" model="qemu-xhci">
            <address type="pci" domain="0x0000" bus="0x06" slot="0x00" function="0x0"/>
          </controller>
          <controller type="pci" index="0" model="pcie-root"/>
          <controller type="pci" index="1" model="pcie-root-port"/>
          <controller type="pci" index="2" model="pcie-root-port"/>
          <controller type="pci" index="3" model="pcie-root-port"/>
          <controller type="pci" index="4" model="pcie-root-port"/>
          <controller type="pci" index="5" model="pcie-root-port"/>
          <controller type="pci" index="6" model="pcie-root-port"/>
          <controller type="pci" index="7" model="pcie-root-port"/>
          <controller type="pci" index="8" model="pcie-root-port"/>
          <controller type="pci" index="9" model="pcie-root-port"/>
          <controller type="pci" index="10" model="pcie-root-port"/>
          <controller type="pci" index="11" model="pcie-root-port"/>
          <controller type="pci" index="12" model="pcie-root-port"/>
          <controller type="pci" index="13" model="pcie-root-port"/>
          <controller type="pci" index="14" model="pcie-root-port"/>
          <tpm model="tpm-crb">
            <backend type="emulator" version="2.0"/>
          </tpm>
        </devices>
        <metadata>
          <hvcluster:origin xmlns:hvcluster="urn:hvcluster:origin">{"given":["memory","firmware","state","disks","nics","tpm"]}</hvcluster:origin>
        </metadata>
      </domain>
  app:
    disks:
      vda:
        file: /srv/vms/new/app-fa7e2d5d.hvm/vda.qcow2
        size: 16M
        storage: vms
      vdc:
        file: /srv/vms/new/app-fa7e2d5d.hvm/app-vdc-346666.qcow2
        iops: 100
        size: 4M
        storage: vms
    guest_panic: reset
    guest_watchdog: reset
    ips: ["192.0.2.7/24"]
    memory: 48M
    nics:
      - mac: "52:54:00:12:34:56"
        model: virtio
        network: lan
      - link: down
        mac: "52:54:00:93:46:93"
        model: virtio
        network: lan
    notes: |-
      two
      lines
    priority: 10
    ssh_keys:
      - "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIANjKmPAQTnSS7vvnjQfZfnYt+bd60W3lhMJyXombVs+ tester@example"
    state: running
    tags: [prod, web]
    template: gold
    user: admin
    uuid: cdb0f863-5a72-4d70-ab79-aa5c4710792a
    vcpus: 1
    xml: |
      <domain type="kvm">
        <name>app</name>
        <uuid>cdb0f863-5a72-4d70-ab79-aa5c4710792a</uuid>
        <memory unit="MiB">48</memory>
        <currentMemory unit="MiB">48</currentMemory>
        <vcpu current="1">2</vcpu>
        <os>
          <type arch="x86_64" machine="pc-q35-7.2">hvm</type>
          <boot dev="hd"/>
          <boot dev="cdrom"/>
          <boot dev="network"/>
        </os>
        <features>
          <acpi/>
          <apic/>
        </features>
        <cpu mode="custom" match="exact" check="partial">
          <model fallback="forbid">Westmere</model>
          <maxphysaddr mode="emulate" bits="42"/>
          <feature policy="require" name="ssse3"/>
          <feature policy="require" name="sse4.1"/>
          <feature policy="require" name="sse4.2"/>
          <feature policy="require" name="popcnt"/>
          <feature policy="require" name="xsave"/>
          <feature policy="require" name="avx"/>
          <feature policy="require" name="avx2"/>
          <feature policy="require" name="bmi1"/>
          <feature policy="require" name="bmi2"/>
          <feature policy="require" name="f16c"/>
          <feature policy="require" name="fma"/>
          <feature policy="require" name="abm"/>
          <feature policy="require" name="movbe"/>
          <feature policy="require" name="aes"/>
          <feature policy="require" name="pclmuldq"/>
          <feature policy="require" name="rdrand"/>
          <feature policy="require" name="pdpe1gb"/>
          <feature policy="disable" name="svm"/>
        </cpu>
        <clock offset="utc">
          <timer name="rtc" tickpolicy="catchup"/>
          <timer name="pit" tickpolicy="delay"/>
        </clock>
        <on_crash>preserve</on_crash>
        <pm>
          <suspend-to-mem enabled="no"/>
          <suspend-to-disk enabled="no"/>
        </pm>
        <devices>
          <interface type="bridge">
            <mac address="52:54:00:12:34:56"/>
            <source bridge="br0"/>
            <model type="virtio"/>
            <address type="pci" domain="0x0000" bus="0x01" slot="0x00" function="0x0"/>
          </interface>
          <disk type="file" device="disk">
            <driver name="qemu" type="qcow2" cache="none" discard="unmap" io="io_uring"/>
            <source file="/srv/vms/new/app-fa7e2d5d.hvm/vda.qcow2"/>
            <target dev="vda" bus="virtio"/>
            <address type="pci" domain="0x0000" bus="0x02" slot="0x00" function="0x0"/>
          </disk>
          <disk type="file" device="cdrom">
            <driver name="qemu" type="raw"/>
            <target dev="sda" bus="sata"/>
            <readonly/>
          </disk>
          <serial type="pty">
            <target port="0"/>
          </serial>
          <channel type="unix">
            <target type="virtio" name="org.qemu.guest_agent.0"/>
          </channel>
          <input type="tablet" bus="usb"/>
          <graphics type="vnc">
            <listen type="socket"/>
          </graphics>
          <video>
            <model type="vga"/>
          </video>
          <panic model="isa"/>
          <watchdog model="i6300esb" action="none">
            <address type="pci" domain="0x0000" bus="0x00" slot="0x10" function="0x0"/>
          </watchdog>
          <memballoon model="virtio" autodeflate="on" freePageReporting="on">
            <stats period="10"/>
            <address type="pci" domain="0x0000" bus="0x03" slot="0x00" function="0x0"/>
          </memballoon>
          <rng model="virtio">
            <backend model="random">/dev/urandom</backend>
            <address type="pci" domain="0x0000" bus="0x04" slot="0x00" function="0x0"/>
          </rng>
          <controller type="virtio-serial" index="0">
            <address type="pci" domain="0x0000" bus="0x05" slot="0x00" function="0x0"/>
          </controller>
          <controller type="usb" index="0" model="qemu-xhci">
            <address type="pci" domain="0x0000" bus="0x06" slot="0x00" function="0x0"/>
          </controller>
          <controller type="pci" index="0" model="pcie-root"/>
          <controller type="pci" index="1" model="pcie-root-port"/>
          <controller type="pci" index="2" model="pcie-root-port"/>
          <controller type="pci" index="3" model="pcie-root-port"/>
          <controller type="pci" index="4" model="pcie-root-port"/>
          <controller type="pci" index="5" model="pcie-root-port"/>
          <controller type="pci" index="6" model="pcie-root-port"/>
          <controller type="pci" index="7" model="pcie-root-port"/>
          <controller type="pci" index="8" model="pcie-root-port"/>
          <controller type="pci" index="9" model="pcie-root-port"/>
          <controller type="pci" index="10" model="pcie-root-port"/>
          <controller type="pci" index="11" model="pcie-root-port"/>
          <controller type="pci" index="12" model="pcie-root-port"/>
          <controller type="pci" index="13" model="pcie-root-port"/>
          <controller type="pci" index="14" model="pcie-root-port"/>
          <disk type="file" device="disk">
            <driver name="qemu" type="raw"/>
            <source file="/srv/vms/new/app-fa7e2d5d.hvm/seed.iso"/>
            <target dev="vdz" bus="virtio"/>
            <readonly/>
          </disk>
          <disk device="disk" type="file">
            <target dev="vdc" bus="virtio"/>
            <driver name="qemu" type="qcow2" cache="none" discard="unmap" io="io_uring"/>
            <source file="/srv/vms/new/app-fa7e2d5d.hvm/app-vdc-346666.qcow2"/>
            <iotune>
              <total_iops_sec>100</total_iops_sec>
            </iotune>
          </disk>
          <interface type="bridge">
            <mac address="52:54:00:93:46:93"/>
            <model type="virtio"/>
            <source bridge="br0"/>
            <link state="down"/>
          </interface>
        </devices>
        <metadata>
          <hvcluster:addresses xmlns:hvcluster="urn:hvcluster:addresses">
            <address mac="52:54:00:12:34:56" ip="192.0.2.7"/>
          </hvcluster:addresses>
          <hvcluster:origin xmlns:hvcluster="urn:hvcluster:origin">{"template":"gold","user":"admin","ssh_keys":["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIANjKmPAQTnSS7vvnjQfZfnYt+bd60W3lhMJyXombVs+ tester@example"],"ips":["192.0.2.7/24"],"given":["memory","tags","notes","state","disks","nics","template","user","ssh_keys","password","ips","priority"]}</hvcluster:origin>
          <hvcluster:bases xmlns:hvcluster="urn:hvcluster:bases">
            <base overlay="/srv/vms/new/app-fa7e2d5d.hvm/vda.qcow2" file="/srv/vms/new/gold-1841e12d.hvm/vda.qcow2" format="qcow2"/>
          </hvcluster:bases>
        </metadata>
      </domain>
  db:
    boot: [disk]
    disks:
      vda:
        file: /srv/vms/new/db-de2f23dd.hvm/vda.qcow2
        size: 4M
        storage: vms
    guest_panic: reset
    guest_watchdog: reset
    live_migration: false
    memory: 32M
    nics: []
    state: running
    tags: []
    uuid: "814b931a-d27d-4045-aa8e-f02f72094926"
    vcpus: 1
    xml: |
      <domain type="kvm">
        <name>db</name>
        <uuid>814b931a-d27d-4045-aa8e-f02f72094926</uuid>
        <memory unit="MiB">32</memory>
        <currentMemory unit="MiB">32</currentMemory>
        <vcpu current="1">2</vcpu>
        <os>
          <type arch="x86_64" machine="pc-q35-7.2">hvm</type>
          <boot dev="hd"/>
        </os>
        <features>
          <acpi/>
          <apic/>
        </features>
        <cpu mode="custom" match="exact" check="partial">
          <model fallback="forbid">Westmere</model>
          <maxphysaddr mode="emulate" bits="42"/>
          <feature policy="require" name="ssse3"/>
          <feature policy="require" name="sse4.1"/>
          <feature policy="require" name="sse4.2"/>
          <feature policy="require" name="popcnt"/>
          <feature policy="require" name="xsave"/>
          <feature policy="require" name="avx"/>
          <feature policy="require" name="avx2"/>
          <feature policy="require" name="bmi1"/>
          <feature policy="require" name="bmi2"/>
          <feature policy="require" name="f16c"/>
          <feature policy="require" name="fma"/>
          <feature policy="require" name="abm"/>
          <feature policy="require" name="movbe"/>
          <feature policy="require" name="aes"/>
          <feature policy="require" name="pclmuldq"/>
          <feature policy="require" name="rdrand"/>
          <feature policy="require" name="pdpe1gb"/>
          <feature policy="disable" name="svm"/>
        </cpu>
        <clock offset="utc">
          <timer name="rtc" tickpolicy="catchup"/>
          <timer name="pit" tickpolicy="delay"/>
        </clock>
        <on_crash>preserve</on_crash>
        <pm>
          <suspend-to-mem enabled="no"/>
          <suspend-to-disk enabled="no"/>
        </pm>
        <devices>
          <disk type="file" device="disk">
            <driver name="qemu" type="qcow2" cache="none" discard="unmap" io="io_uring"/>
            <source file="/srv/vms/new/db-de2f23dd.hvm/vda.qcow2"/>
            <target dev="vda" bus="virtio"/>
            <address type="pci" domain="0x0000" bus="0x01" slot="0x00" function="0x0"/>
          </disk>
          <disk type="file" device="cdrom">
            <driver name="qemu" type="raw"/>
            <target dev="sda" bus="sata"/>
            <readonly/>
          </disk>
          <serial type="pty">
            <target port="0"/>
          </serial>
          <channel type="unix">
            <target type="virtio" name="org.qemu.guest_agent.0"/>
          </channel>
          <input type="tablet" bus="usb"/>
          <graphics type="vnc">
            <listen type="socket"/>
          </graphics>
          <video>
            <model type="vga"/>
          </video>
          <panic model="isa"/>
          <watchdog model="i6300esb" action="none">
            <address type="pci" domain="0x0000" bus="0x00" slot="0x10" function="0x0"/>
          </watchdog>
          <memballoon model="virtio" autodeflate="on" freePageReporting="on">
            <stats period="10"/>
            <address type="pci" domain="0x0000" bus="0x02" slot="0x00" function="0x0"/>
          </memballoon>
          <rng model="virtio">
            <backend model="random">/dev/urandom</backend>
            <address type="pci" domain="0x0000" bus="0x03" slot="0x00" function="0x0"/>
          </rng>
          <controller type="virtio-serial" index="0">
            <address type="pci" domain="0x0000" bus="0x04" slot="0x00" function="0x0"/>
          </controller>
          <controller type="usb" index="0" model="qemu-xhci">
            <address type="pci" domain="0x0000" bus="0x05" slot="0x00" function="0x0"/>
          </controller>
          <controller type="pci" index="0" model="pcie-root"/>
          <controller type="pci" index="1" model="pcie-root-port"/>
          <controller type="pci" index="2" model="pcie-root-port"/>
          <controller type="pci" index="3" model="pcie-root-port"/>
          <controller type="pci" index="4" model="pcie-root-port"/>
          <controller type="pci" index="5" model="pcie-root-port"/>
          <controller type="pci" index="6" model="pcie-root-port"/>
          <controller type="pci" index="7" model="pcie-root-port"/>
          <controller type="pci" index="8" model="pcie-root-port"/>
          <controller type="pci" index="9" model="pcie-root-port"/>
          <controller type="pci" index="10" model="pcie-root-port"/>
          <controller type="pci" index="11" model="pcie-root-port"/>
          <controller type="pci" index="12" model="pcie-root-port"/>
          <controller type="pci" index="13" model="pcie-root-port"/>
        </devices>
        <metadata>
          <hvcluster:origin xmlns:hvcluster="urn:hvcluster:origin">{"given":["memory","boot","state","disks","live_migration"]}</hvcluster:origin>
        </metadata>
      </domain>
  gold:
    disks:
      vda:
        file: /srv/vms/new/gold-1841e12d.hvm/vda.qcow2
        size: 8M
        storage: vms
    guest_panic: reset
    guest_watchdog: reset
    is_template: true
    memory: 32M
    nics:
      - mac: "52:f9:c0:79:84:2f"
        model: virtio
        network: lan
    state: stopped
    tags: [base]
    uuid: "6eaa05e1-85b1-4540-aa87-5c728f2f099f"
    vcpus: 1
    xml: |
      <domain type="kvm">
        <name>gold</name>
        <uuid>6eaa05e1-85b1-4540-aa87-5c728f2f099f</uuid>
        <memory unit="MiB">32</memory>
        <currentMemory unit="MiB">32</currentMemory>
        <vcpu current="1">2</vcpu>
        <os>
          <type arch="x86_64" machine="pc-q35-7.2">hvm</type>
          <boot dev="hd"/>
          <boot dev="cdrom"/>
          <boot dev="network"/>
        </os>
        <features>
          <acpi/>
          <apic/>
        </features>
        <cpu mode="custom" match="exact" check="partial">
          <model fallback="forbid">Westmere</model>
          <maxphysaddr mode="emulate" bits="42"/>
          <feature policy="require" name="ssse3"/>
          <feature policy="require" name="sse4.1"/>
          <feature policy="require" name="sse4.2"/>
          <feature policy="require" name="popcnt"/>
          <feature policy="require" name="xsave"/>
          <feature policy="require" name="avx"/>
          <feature policy="require" name="avx2"/>
          <feature policy="require" name="bmi1"/>
          <feature policy="require" name="bmi2"/>
          <feature policy="require" name="f16c"/>
          <feature policy="require" name="fma"/>
          <feature policy="require" name="abm"/>
          <feature policy="require" name="movbe"/>
          <feature policy="require" name="aes"/>
          <feature policy="require" name="pclmuldq"/>
          <feature policy="require" name="rdrand"/>
          <feature policy="require" name="pdpe1gb"/>
          <feature policy="disable" name="svm"/>
        </cpu>
        <clock offset="utc">
          <timer name="rtc" tickpolicy="catchup"/>
          <timer name="pit" tickpolicy="delay"/>
        </clock>
        <on_crash>preserve</on_crash>
        <pm>
          <suspend-to-mem enabled="no"/>
          <suspend-to-disk enabled="no"/>
        </pm>
        <devices>
          <interface type="bridge">
            <mac address="52:f9:c0:79:84:2f"/>
            <source bridge="br0"/>
            <model type="virtio"/>
            <address type="pci" domain="0x0000" bus="0x01" slot="0x00" function="0x0"/>
          </interface>
          <disk type="file" device="disk">
            <driver name="qemu" type="qcow2" cache="none" discard="unmap" io="io_uring"/>
            <source file="/srv/vms/new/gold-1841e12d.hvm/vda.qcow2"/>
            <target dev="vda" bus="virtio"/>
            <address type="pci" domain="0x0000" bus="0x02" slot="0x00" function="0x0"/>
          </disk>
          <disk type="file" device="cdrom">
            <driver name="qemu" type="raw"/>
            <target dev="sda" bus="sata"/>
            <readonly/>
          </disk>
          <serial type="pty">
            <target port="0"/>
          </serial>
          <channel type="unix">
            <target type="virtio" name="org.qemu.guest_agent.0"/>
          </channel>
          <input type="tablet" bus="usb"/>
          <graphics type="vnc">
            <listen type="socket"/>
          </graphics>
          <video>
            <model type="vga"/>
          </video>
          <panic model="isa"/>
          <watchdog model="i6300esb" action="none">
            <address type="pci" domain="0x0000" bus="0x00" slot="0x10" function="0x0"/>
          </watchdog>
          <memballoon model="virtio" autodeflate="on" freePageReporting="on">
            <stats period="10"/>
            <address type="pci" domain="0x0000" bus="0x03" slot="0x00" function="0x0"/>
          </memballoon>
          <rng model="virtio">
            <backend model="random">/dev/urandom</backend>
            <address type="pci" domain="0x0000" bus="0x04" slot="0x00" function="0x0"/>
          </rng>
          <controller type="virtio-serial" index="0">
            <address type="pci" domain="0x0000" bus="0x05" slot="0x00" function="0x0"/>
          </controller>
          <controller type="usb" index="0" model="qemu-xhci">
            <address type="pci" domain="0x0000" bus="0x06" slot="0x00" function="0x0"/>
          </controller>
          <controller type="pci" index="0" model="pcie-root"/>
          <controller type="pci" index="1" model="pcie-root-port"/>
          <controller type="pci" index="2" model="pcie-root-port"/>
          <controller type="pci" index="3" model="pcie-root-port"/>
          <controller type="pci" index="4" model="pcie-root-port"/>
          <controller type="pci" index="5" model="pcie-root-port"/>
          <controller type="pci" index="6" model="pcie-root-port"/>
          <controller type="pci" index="7" model="pcie-root-port"/>
          <controller type="pci" index="8" model="pcie-root-port"/>
          <controller type="pci" index="9" model="pcie-root-port"/>
          <controller type="pci" index="10" model="pcie-root-port"/>
          <controller type="pci" index="11" model="pcie-root-port"/>
          <controller type="pci" index="12" model="pcie-root-port"/>
          <controller type="pci" index="13" model="pcie-root-port"/>
          <controller type="pci" index="14" model="pcie-root-port"/>
        </devices>
      <metadata><hvcluster:origin xmlns:hvcluster="urn:hvcluster:origin">{"given":["memory","tags","state","is_template","disks","nics"]}</hvcluster:origin></metadata></domain>
  near:
    disks:
      vda:
        file: /var/lib/own/near-9164d204.hvm/vda.qcow2
        size: 4M
        storage: own
    guest_panic: reset
    guest_watchdog: reset
    memory: 32M
    nics: []
    state: stopped
    storage: own
    tags: []
    uuid: e3c17c2c-feb5-47ba-a7ec-63635bb7ce1b
    vcpus: 1
    xml: |
      <domain type="kvm">
        <name>near</name>
        <uuid>e3c17c2c-feb5-47ba-a7ec-63635bb7ce1b</uuid>
        <memory unit="MiB">32</memory>
        <currentMemory unit="MiB">32</currentMemory>
        <vcpu current="1">2</vcpu>
        <os>
          <type arch="x86_64" machine="pc-q35-7.2">hvm</type>
          <boot dev="hd"/>
          <boot dev="cdrom"/>
          <boot dev="network"/>
        </os>
        <features>
          <acpi/>
          <apic/>
        </features>
        <cpu mode="custom" match="exact" check="partial">
          <model fallback="forbid">Westmere</model>
          <maxphysaddr mode="emulate" bits="42"/>
          <feature policy="require" name="ssse3"/>
          <feature policy="require" name="sse4.1"/>
          <feature policy="require" name="sse4.2"/>
          <feature policy="require" name="popcnt"/>
          <feature policy="require" name="xsave"/>
          <feature policy="require" name="avx"/>
          <feature policy="require" name="avx2"/>
          <feature policy="require" name="bmi1"/>
          <feature policy="require" name="bmi2"/>
          <feature policy="require" name="f16c"/>
          <feature policy="require" name="fma"/>
          <feature policy="require" name="abm"/>
          <feature policy="require" name="movbe"/>
          <feature policy="require" name="aes"/>
          <feature policy="require" name="pclmuldq"/>
          <feature policy="require" name="rdrand"/>
          <feature policy="require" name="pdpe1gb"/>
          <feature policy="disable" name="svm"/>
        </cpu>
        <clock offset="utc">
          <timer name="rtc" tickpolicy="catchup"/>
          <timer name="pit" tickpolicy="delay"/>
        </clock>
        <on_crash>preserve</on_crash>
        <pm>
          <suspend-to-mem enabled="no"/>
          <suspend-to-disk enabled="no"/>
        </pm>
        <devices>
          <disk type="file" device="disk">
            <driver name="qemu" type="qcow2" cache="none" discard="unmap" io="io_uring"/>
            <source file="/var/lib/own/near-9164d204.hvm/vda.qcow2"/>
            <target dev="vda" bus="virtio"/>
            <address type="pci" domain="0x0000" bus="0x01" slot="0x00" function="0x0"/>
          </disk>
          <disk type="file" device="cdrom">
            <driver name="qemu" type="raw"/>
            <target dev="sda" bus="sata"/>
            <readonly/>
          </disk>
          <serial type="pty">
            <target port="0"/>
          </serial>
          <channel type="unix">
            <target type="virtio" name="org.qemu.guest_agent.0"/>
          </channel>
          <input type="tablet" bus="usb"/>
          <graphics type="vnc">
            <listen type="socket"/>
          </graphics>
          <video>
            <model type="vga"/>
          </video>
          <panic model="isa"/>
          <watchdog model="i6300esb" action="none">
            <address type="pci" domain="0x0000" bus="0x00" slot="0x10" function="0x0"/>
          </watchdog>
          <memballoon model="virtio" autodeflate="on" freePageReporting="on">
            <stats period="10"/>
            <address type="pci" domain="0x0000" bus="0x02" slot="0x00" function="0x0"/>
          </memballoon>
          <rng model="virtio">
            <backend model="random">/dev/urandom</backend>
            <address type="pci" domain="0x0000" bus="0x03" slot="0x00" function="0x0"/>
          </rng>
          <controller type="virtio-serial" index="0">
            <address type="pci" domain="0x0000" bus="0x04" slot="0x00" function="0x0"/>
          </controller>
          <controller type="usb" index="0" model="qemu-xhci">
            <address type="pci" domain="0x0000" bus="0x05" slot="0x00" function="0x0"/>
          </controller>
          <controller type="pci" index="0" model="pcie-root"/>
          <controller type="pci" index="1" model="pcie-root-port"/>
          <controller type="pci" index="2" model="pcie-root-port"/>
          <controller type="pci" index="3" model="pcie-root-port"/>
          <controller type="pci" index="4" model="pcie-root-port"/>
          <controller type="pci" index="5" model="pcie-root-port"/>
          <controller type="pci" index="6" model="pcie-root-port"/>
          <controller type="pci" index="7" model="pcie-root-port"/>
          <controller type="pci" index="8" model="pcie-root-port"/>
          <controller type="pci" index="9" model="pcie-root-port"/>
          <controller type="pci" index="10" model="pcie-root-port"/>
          <controller type="pci" index="11" model="pcie-root-port"/>
          <controller type="pci" index="12" model="pcie-root-port"/>
          <controller type="pci" index="13" model="pcie-root-port"/>
        </devices>
      <metadata><hvcluster:origin xmlns:hvcluster="urn:hvcluster:origin">{"storage":"own","given":["memory","state","disks","storage"]}</hvcluster:origin></metadata></domain>
rules:
  home:
    hosts: [host1, host2=2]
    kind: hosts
    soft: true
    tags: [web]
  order:
    kind: after
    vms: [app, db]
backup_targets:
  nas:
    bandwidth: 50M
    location: /srv/vms/backups
    password: null
backup_jobs:
  nightly:
    all: true
    exclude: [gold]
    keep_daily: 7
    paused: true
    schedule: "02:30"
    target: nas
replicas:
  near:
    interval: 60
    to: host2
grants:
  group:web:
    projects:
      web: owner
boot_certificates:
  db-sample:
    certificate: |
      -----BEGIN CERTIFICATE-----
      MIIDAzCCAeugAwIBAgIUMJZV0fbpo4IcQq+yzxnExZjg2H4wDQYJKoZIhvcNAQEL
      BQAwETEPMA0GA1UEAwwGU2FtcGxlMB4XDTI3MDEwMzAzMTkyMloXDTI3MDIwMjAz
      MTkyMlowETEPMA0GA1UEAwwGU2FtcGxlMIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8A
      MIIBCgKCAQEAm2S1kv+gG/9YnxrmUeJ/Aad2J78MGI5irm2fcSAHAr0OMsWgywa8
      WQjIMq4+C8U99W5JuUUXoCft7ryrZcaOAd9a/AsStrXtdPCqpnxpn/CDund632Hi
      UdSF2IqjFL4pYdjBdazrxA4nqWKHw6xNUNFR+Czg3lBFI4blRRjbQX7J9d3T5ZVn
      XfZsP3kjNgMI1so8kUQWE2bn7TwB1VlYGdVMBBHy72t6Zqvn6JWHOZRyJGaQrvMN
      5KbjvKT8gas6IotcnZCxrrP/Z47bFspgTkXHYlyLJ8xkegfXJLXCat2brzXEv18W
      8u5ZGEYI9Ub6Afq0nmflVOwV/RrDtng7OwIDAQABo1MwUTAdBgNVHQ4EFgQUdPCE
      u4Za09pEMKabWddTyup+Qc4wHwYDVR0jBBgwFoAUdPCEu4Za09pEMKabWddTyup+
      Qc4wDwYDVR0TAQH/BAUwAwEB/zANBgkqhkiG9w0BAQsFAAOCAQEAUYKizwQq7/oh
      ED2BYT+F13c95gB+d16pne7u38Ck9/h/YqDk4fiGls+XEfY9IkW0csmhaODWBkjy
      bwqzXz9PXfDg928b7wSLao/XBalgMpvu/NShoE9z+0OD2OOxZ1RFUzkDHwAnvoJ2
      b6NQPxr3Qu6APHJL+gdTdUKMvhyCVjAKCLgm7FJW2/7bz6Pst8qmGTVq++SOzyJO
      5+a+wKgkjE1XvXcrFYof0zFqymzqufkPDk/hN125AK/ZPIb/7rCtKe8LR3mQYh+d
      QzmvGNoHc3MiUrqc26n7hn0kDGSjruSy+95ozLFcNNQQbTbIjLmGOS4OKqj8OO3E
      awCMcUpgcw==
      -----END CERTIFICATE-----
