name: n3
addresses: ["172.28.52.13"]
tls:
  cert: /etc/presenced/tls/server.pem
  key: /etc/presenced/tls/server.key
listeners:
  admin: {address: 172.28.52.13}
