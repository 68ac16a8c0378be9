# SPDX-License-Identifier: Apache-2.0
# docs/start/ansible.md describes these.
---
presenced_group: presenced
presenced_domain: ""
presenced_formation_secret: ""
presenced_admin: admin
presenced_admin_password: ""
presenced_secure: true
presenced_recommended: true

presenced_package_file: ""
presenced_repository_url: ""
presenced_repository_key_file: ""
presenced_version: ""
presenced_allow_downgrade: false
presenced_defer_upgrade: false

presenced_host: "{{ inventory_hostname }}"
presenced_name: "{{ presenced_host.split('.')[0] | lower }}"
presenced_cert_file: ""
presenced_key_file: ""
presenced_node: {}
presenced_replace_node_file: false

presenced_timeout: 600
