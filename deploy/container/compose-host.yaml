# SPDX-License-Identifier: Apache-2.0
# A trial of one node that other computers can reach. See docs/start/jabber.md.
#   PRESENCED_HOST=trial.example.com docker compose -f deploy/container/compose-host.yaml up
name: presenced-host

services:
  node:
    image: localhost/presenced-trial
    container_name: presenced-host
    pull_policy: build
    build:
      context: ../..
      dockerfile: Containerfile
      args:
        BASE: ${PRESENCED_BASE:-docker.io/library/debian:13-slim}
        PACKAGES: trial
    entrypoint: [presenced-trial]
    # podman-compose 1.0 cannot read an empty default. This one appears in the error message.
    command: [host, "${PRESENCED_HOST:-PRESENCED_HOST}"]
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: [no-new-privileges]
    stop_grace_period: 60s
    volumes: ["data:/var/lib/presenced"]
    ports: ["5222:5222", "5443:5443", "6972:6972", "8443:8443", "9443:9443"]

volumes: {data: {}}
