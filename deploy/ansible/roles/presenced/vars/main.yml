# SPDX-License-Identifier: Apache-2.0
---
presenced_unit: presenced@{{ presenced_name }}
presenced_prefix: /etc/presenced/{{ presenced_name }}
presenced_socket: "{{ presenced_config.run_dir | default('/run/presenced/' ~ presenced_name) }}/admin.sock"
presenced_ctl: presencectl --socket {{ presenced_socket | quote }}
presenced_header: "# Written by the Ansible role presenced, which replaces any change."
presenced_text: "{{ presenced_former.content | default('') | b64decode }}"
# Exists while the role has drained the node, so that a later run ends the drain.
presenced_drain_mark: /var/lib/presenced/{{ presenced_name }}.drained-by-ansible
presenced_key_path: >-
  /etc/apt/keyrings/presenced{{ '.asc' if presenced_repository_key_file.endswith('.asc') else '.gpg' }}

presenced_seeds: >-
  {% for member in groups[presenced_group] %}
  {% set host = hostvars[member].presenced_host | default(member) %}
  {% set port = hostvars[member].presenced_node.listeners.link.port | default(7500) %}
  {{ '[' ~ host ~ ']' if ':' in host else host }}:{{ port }}
  {% endfor %}
presenced_base_config:
  addresses: ["{{ presenced_host }}"]
  domain: "{{ presenced_domain }}"
  seeds: "{{ presenced_seeds.split() | sort }}"
  formation: {secret_file: "{{ presenced_prefix }}.secret"}
  tls:
    cert: "{{ presenced_prefix }}{{ '.tls.pem' if presenced_cert_file else '.pem' }}"
    key: "{{ presenced_prefix }}{{ '.tls.pem' if presenced_cert_file else '.key' }}"
  listeners: "{{ {'admin': {'public': true}, 'sip': {'enabled': not presenced_secure | bool}} }}"
presenced_config: "{{ presenced_base_config | combine(presenced_node, {'name': presenced_name}, recursive=true) }}"
presenced_is_witness: "{{ presenced_config.role | default('full') == 'witness' }}"

# From the registered answer of `cluster status`; empty if the node gave none.
presenced_status: "{{ presenced_answer.stdout | default('{}', true) | from_json }}"
presenced_own: "{{ presenced_status.nodes | default([]) | selectattr('name', 'eq', presenced_name) | first | default({}) }}"
presenced_others: "{{ presenced_status.nodes | default([]) | rejectattr('name', 'eq', presenced_name) | list }}"
