# A node that serves clients. Copy it to /etc/presenced/n1.yaml and run presenced@n1.
# All keys: presenced.yaml(5).
name: n1
addresses: ["192.0.2.10"]
tls:
  cert: /etc/presenced/n1.pem
  key: /etc/presenced/n1.key
# The admin API, the console and the metrics are on loopback unless you name an address:
# listeners:
#   admin: {address: 192.0.2.10}
