# SPDX-License-Identifier: Apache-2.0
# A trial cluster of three nodes on one host; docs/install.md has the steps.
name: presenced

x-node: &node
  image: localhost/presenced
  restart: on-failure
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: ["/run/presenced:mode=1777", /tmp]
  ulimits: {nofile: 65536}
  stop_grace_period: 30s

services:
  n1:
    <<: *node
    networks: {cluster: {ipv4_address: 172.28.52.11}}
    ports: ["127.0.0.1:15222:5222", "127.0.0.1:15443:5443", "127.0.0.1:19443:9443"]
    volumes:
      - n1:/var/lib/presenced
      - ./n1.yaml:/etc/presenced/node.yaml:ro,z
      - ./tls:/etc/presenced/tls:ro,z
  n2:
    <<: *node
    networks: {cluster: {ipv4_address: 172.28.52.12}}
    ports: ["127.0.0.1:25222:5222", "127.0.0.1:25443:5443", "127.0.0.1:29443:9443"]
    volumes:
      - n2:/var/lib/presenced
      - ./n2.yaml:/etc/presenced/node.yaml:ro,z
      - ./tls:/etc/presenced/tls:ro,z
  n3:
    <<: *node
    networks: {cluster: {ipv4_address: 172.28.52.13}}
    ports: ["127.0.0.1:35222:5222", "127.0.0.1:35443:5443", "127.0.0.1:39443:9443"]
    volumes:
      - n3:/var/lib/presenced
      - ./n3.yaml:/etc/presenced/node.yaml:ro,z
      - ./tls:/etc/presenced/tls:ro,z

networks:
  cluster:
    ipam: {config: [{subnet: 172.28.52.0/24}]}

volumes: {n1: {}, n2: {}, n3: {}}
