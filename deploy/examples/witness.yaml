# The third voter beside a pair of nodes; it serves no clients. Copy it to
# /etc/presenced/w1.yaml and run presenced@w1. All keys: presenced.yaml(5).
name: w1
role: witness
addresses: ["192.0.2.19"]
tls:
  cert: /etc/presenced/w1.pem
  key: /etc/presenced/w1.key
