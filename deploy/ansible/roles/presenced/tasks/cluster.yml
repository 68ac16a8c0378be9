# SPDX-License-Identifier: Apache-2.0
# Empty nodes form the cluster, or join it, by themselves (docs/start/unattended.md).
---
- name: Wait until every node of the play is a member
  vars:
    presenced_names: >-
      {% for member in ansible_play_hosts_all %}
      {{ hostvars[member].presenced_member }}
      {% endfor %}
  ansible.builtin.command: "{{ presenced_ctl }} cluster status -o json"
  register: presenced_members
  until: >-
    (presenced_members.stdout | default('{}', true) | from_json).isInitialised | default(false) and
    presenced_names.split() is subset((presenced_members.stdout | from_json).nodes | map(attribute='name') | list)
  retries: "{{ presenced_timeout | int // 2 + 1 }}"
  delay: 2
  changed_when: false
  failed_when: false

- name: Wait for a healthy cluster
  ansible.builtin.command: "{{ presenced_ctl }} cluster wait --timeout {{ presenced_timeout }}"
  changed_when: false

- name: Read the options of setup, because 0.6.0 lacks --recommended=false
  ansible.builtin.command: presencectl setup --help
  register: presenced_setup_help
  changed_when: false

- name: Add the first administrator to a cluster without users
  vars:
    presenced_full: >-
      {{ ansible_play_hosts_all | map('extract', hostvars) | selectattr('presenced_setup', 'defined')
      | map(attribute='inventory_hostname') | list }}
  ansible.builtin.command:
    cmd: >-
      {{ hostvars[presenced_full[0]].presenced_setup }} --domain {{ presenced_domain | quote }}
      --admin {{ presenced_admin | quote }} --password-stdin {{ '--secure' if presenced_secure | bool else '' }}
      {{ '--recommended' if presenced_recommended | bool else '--recommended=false' if '--recommended [' in presenced_setup_help.stdout else '' }}
    stdin: "{{ presenced_admin_password }}"
  delegate_to: "{{ presenced_full | first | default(inventory_hostname) }}"
  register: presenced_result
  changed_when: presenced_result.rc == 0 and 'nothing was changed' not in presenced_result.stdout
  failed_when: false
  no_log: true # or the password would be in the machine's journal
  when: presenced_admin_password | string | length > 0 and presenced_full | length > 0

- name: Report a failed set-up
  ansible.builtin.fail:
    msg: "{{ presenced_result.stderr }}"
  when: presenced_result.rc | default(0) != 0
