# A node that serves clients. Copy it to /etc/presenced/im1.yaml and run presenced@im1.
# All keys: presenced.yaml(5).
name: im1
addresses: ["192.0.2.11"]
tls:
  cert: /etc/presenced/im1.pem
  key: /etc/presenced/im1.key
# The admin API, the console and the metrics are on loopback unless you name an address:
# listeners:
#   admin: {address: 192.0.2.11}
