<?xml version="1.0" encoding="UTF-8"?>
<component type="addon">
  <id>org.hvcluster.cockpit</id>
  <metadata_license>CC0-1.0</metadata_license>
  <project_license>GPL-2.0-or-later</project_license>
  <name>hvcluster</name>
  <summary>Manage highly available virtual machines</summary>
  <description>
    <p>
      Shows the hosts, virtual machines, rules, events and failovers of a cluster of KVM hosts.
      Creates, changes and migrates virtual machines, and drains hosts for maintenance.
    </p>
  </description>
  <extends>org.cockpit_project.cockpit</extends>
  <launchable type="cockpit-manifest">hvcluster</launchable>
</component>
