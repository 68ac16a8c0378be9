# A node of a telephony cluster in the centralized deployment. Copy it to
# /etc/presenced/t1.yaml and run presenced@t1. All keys: presenced.yaml(5).
name: t1
kind: telephony
addresses: ["192.0.2.21"]
tls:
  cert: /etc/presenced/t1.pem
  key: /etc/presenced/t1.key
