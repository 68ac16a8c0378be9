# SPDX-License-Identifier: Apache-2.0
# A trial: three nodes behind a load balancer, with users. See docs/start/containers.md.
#   docker compose up
#   podman-compose up
name: presenced-trial

x-container: &container
  image: localhost/presenced-trial
  entrypoint: [presenced-trial]
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: [no-new-privileges]
  stop_grace_period: 60s

x-node: &node
  <<: *container
  pull_policy: never # the service `balancer` builds the image
  depends_on: [balancer]

x-environment: &environment
  PRESENCED_PUBLIC_URL: https://localhost:${PRESENCED_WEB_PORT:-5443}

services:
  balancer:
    <<: *container
    container_name: presenced-balancer
    pull_policy: build
    build:
      context: .
      dockerfile: Containerfile
      args:
        BASE: ${PRESENCED_BASE:-docker.io/library/debian:13-slim}
        PACKAGES: trial
    command: [balancer]
    environment: {<<: *environment, XMPP_PORT: "${PRESENCED_XMPP_PORT:-5222}"}
    volumes: ["shared:/var/lib/presenced"]
    ports:
      - 127.0.0.1:${PRESENCED_WEB_PORT:-5443}:5443
      - 127.0.0.1:${PRESENCED_XMPP_PORT:-5222}:5222
  im1:
    <<: *node
    container_name: presenced-im1
    command: [im1]
    environment: {<<: *environment, PRESENCECTL_NODE: /shared/im1/admin.sock}
    volumes: ["im1:/var/lib/presenced", "shared:/shared"]
  im2:
    <<: *node
    container_name: presenced-im2
    command: [im2]
    environment: {<<: *environment, PRESENCECTL_NODE: /shared/im2/admin.sock}
    volumes: ["im2:/var/lib/presenced", "shared:/shared"]
  im3:
    <<: *node
    container_name: presenced-im3
    command: [im3]
    environment: {<<: *environment, PRESENCECTL_NODE: /shared/im3/admin.sock}
    volumes: ["im3:/var/lib/presenced", "shared:/shared"]

volumes: {shared: {}, im1: {}, im2: {}, im3: {}}
