# SPDX-License-Identifier: Apache-2.0
# A running node reads the secret and the certificate again by itself.
---
- name: Write the formation secret
  ansible.builtin.copy:
    dest: "{{ presenced_prefix }}.secret"
    content: "{{ presenced_formation_secret }}\n"
    group: presenced
    mode: "0640"
  diff: false

# In one file, the two are checked and replaced together. The check runs as a witness on free ports.
- name: Write the certificate and its key
  ansible.builtin.copy:
    dest: "{{ presenced_prefix }}.tls.pem"
    content: |
      {{ lookup('file', presenced_cert_file) }}
      {{ lookup('file', presenced_key_file) }}
    group: presenced
    mode: "0640"
    validate: >-
      sh -c 'echo "{name: check, role: witness, addresses: [127.0.0.1], tls: {cert: $0, key: $0},
      listeners: {admin: {port: 0}, link: {port: 0} } }" | presenced --check-config /dev/stdin' %s
  diff: false
  when: presenced_cert_file | length > 0

- name: Write the node file
  ansible.builtin.copy:
    dest: "{{ presenced_prefix }}.yaml"
    content: |
      {{ presenced_header }}
      {{ presenced_config | combine({'defer_upgrade': true} if presenced_defer_upgrade | bool else {}) | to_nice_yaml(indent=2) }}
    mode: "0644"
    backup: "{{ not presenced_text.startswith(presenced_header) }}"
    validate: presenced --check-config %s
