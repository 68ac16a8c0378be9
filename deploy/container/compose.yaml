# SPDX-License-Identifier: Apache-2.0
# A trial cluster of three nodes on one host; docs/start/install.md has the steps.
name: presenced

x-node: &node
  image: localhost/presenced
  # A policy cannot except the exit statuses 2 and 3, after which a restart does not help.
  restart: on-failure:5
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: ["/run/presenced:mode=1777", /tmp]
  ulimits: {nofile: 65536}
  stop_grace_period: 60s # the node ends its own shutdown after 30 s

services:
  n1:
    <<: *node
    networks: {cluster: {ipv4_address: 172.28.52.11}}
    ports:
      - "127.0.0.1:15060:5060"
      - "127.0.0.1:15060:5060/udp"
      - "127.0.0.1:15061:5061"
      - "127.0.0.1:15063:5063"
      - "127.0.0.1:15222:5222"
      - "127.0.0.1:15223:5223"
      - "127.0.0.1:15443:5443"
      - "127.0.0.1:18443:8443"
      - "127.0.0.1:19443:9443"
    volumes:
      - n1:/var/lib/presenced
      - ./n1.yaml:/etc/presenced/node.yaml:ro,z
      - ./tls:/etc/presenced/tls:ro,z
  n2:
    <<: *node
    networks: {cluster: {ipv4_address: 172.28.52.12}}
    ports:
      - "127.0.0.1:25060:5060"
      - "127.0.0.1:25060:5060/udp"
      - "127.0.0.1:25061:5061"
      - "127.0.0.1:25063:5063"
      - "127.0.0.1:25222:5222"
      - "127.0.0.1:25223:5223"
      - "127.0.0.1:25443:5443"
      - "127.0.0.1:28443:8443"
      - "127.0.0.1:29443:9443"
    volumes:
      - n2:/var/lib/presenced
      - ./n2.yaml:/etc/presenced/node.yaml:ro,z
      - ./tls:/etc/presenced/tls:ro,z
  n3:
    <<: *node
    networks: {cluster: {ipv4_address: 172.28.52.13}}
    ports:
      - "127.0.0.1:35060:5060"
      - "127.0.0.1:35060:5060/udp"
      - "127.0.0.1:35061:5061"
      - "127.0.0.1:35063:5063"
      - "127.0.0.1:35222:5222"
      - "127.0.0.1:35223:5223"
      - "127.0.0.1:35443:5443"
      - "127.0.0.1:38443:8443"
      - "127.0.0.1:39443:9443"
    volumes:
      - n3:/var/lib/presenced
      - ./n3.yaml:/etc/presenced/node.yaml:ro,z
      - ./tls:/etc/presenced/tls:ro,z

networks:
  cluster:
    ipam: {config: [{subnet: 172.28.52.0/24}]}

volumes: {n1: {}, n2: {}, n3: {}}
