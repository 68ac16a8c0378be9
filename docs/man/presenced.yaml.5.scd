presenced.yaml(5)

# NAME

presenced.yaml - node file of presenced

# DESCRIPTION

The node file holds what one node needs to start; all else is a setting of the cluster and is
changed live with *presencectl*(1). It is one YAML mapping; dots in the names below stand for
nesting. Unknown and repeated keys, aliases, tags, a second document and numbers with a
leading zero are faults. *presenced* --check-config _FILE_ tells all faults of a file at once,
each with line and column.

# KEYS

*addresses* (list)
	IP addresses of this node; the first is where clients reach it; required.

*name* (text)
	Name of this node, unique in the cluster; required.

*kind* (choice)
	Kind of the cluster that this node belongs to. One of central telephony. Default: central.
	A telephony node serves AXL, UDS, OAuth and service profiles, and no IM.

*role* (choice)
	Whether this node serves clients or only votes. One of full witness. Default: full.

*domain* (text)
	Domain of the cluster; cluster init must name the same.

*data\_dir* (text)
	Directory of the store; default /var/lib/presenced/NAME.

*run\_dir* (text)
	Directory of admin.sock; default /run/presenced/NAME.

*tls.cert* (text)
	PEM file of the certificate that clients see, with its chain; required.

*tls.key* (text)
	PEM file of the certificate's private key; required.

*tls.sni\_dir* (text)
	Directory of further certificates, NAME.pem with NAME.key, chosen by SNI.

*tls.client\_ca* (text)
	PEM file of the CA that signs users' certificates (SASL EXTERNAL).

*tls.admin\_ca* (text)
	PEM file of the CA that signs administrators' certificates.

*listeners.xmpp.enabled* (boolean)
	Whether to listen for XMPP with STARTTLS. Default: true.

*listeners.xmpp.address* (text)
	IP address of XMPP with STARTTLS; default the first of addresses.

*listeners.xmpp.port* (number)
	Port of XMPP with STARTTLS; 0 lets the kernel choose. From 0 to 65535. Default: 5222.

*listeners.xmpps.enabled* (boolean)
	Whether to listen for XMPP with direct TLS. Default: true.

*listeners.xmpps.address* (text)
	IP address of XMPP with direct TLS; default the first of addresses.

*listeners.xmpps.port* (number)
	Port of XMPP with direct TLS; 0 lets the kernel choose. From 0 to 65535. Default: 5223.

*listeners.web.enabled* (boolean)
	Whether to listen for HTTPS: WebSocket, BOSH, uploaded files. Default: true.

*listeners.web.address* (text)
	IP address of HTTPS: WebSocket, BOSH, uploaded files; default the first of addresses.

*listeners.web.port* (number)
	Port of HTTPS: WebSocket, BOSH, uploaded files; 0 lets the kernel choose. From 0 to 65535. Default: 5443.

*listeners.component.enabled* (boolean)
	Whether to listen for external components, in the clear. Default: true.

*listeners.component.address* (text)
	IP address of external components, in the clear; default 127.0.0.1.

*listeners.component.port* (number)
	Port of external components, in the clear; 0 lets the kernel choose. From 0 to 65535. Default: 5275.

*listeners.admin.enabled* (boolean)
	Whether to listen for administration, metrics and health. Default: true.

*listeners.admin.address* (text)
	IP address of administration, metrics and health; default 127.0.0.1.

*listeners.admin.port* (number)
	Port of administration, metrics and health; 0 lets the kernel choose. From 0 to 65535. Default: 9443.

*listeners.link.enabled* (boolean)
	Whether to listen for links between nodes. Default: true.

*listeners.link.address* (text)
	IP address of links between nodes; default the first of addresses.

*listeners.link.port* (number)
	Port of links between nodes; 0 lets the kernel choose. From 0 to 65535. Default: 7500.

*listeners.services.enabled* (boolean)
	Whether to listen for AXL, UDS, OAuth and EPASSoap over HTTPS. Default: true.

*listeners.services.address* (text)
	IP address of that listener; default the first of addresses.

*listeners.services.port* (number)
	Its port. From 0 to 65535. Default: 8443.

*listeners.profiles.enabled* (boolean)
	Whether to listen for service profile files over HTTPS. Default: true.

*listeners.profiles.address* (text)
	IP address of that listener; default the first of addresses.

*listeners.profiles.port* (number)
	Its port. From 0 to 65535. Default: 6972.

*listeners.profiles\_http.enabled* (boolean)
	Whether to listen for service profile files over plain HTTP. Default: false.

*listeners.profiles\_http.address* (text)
	IP address of that listener; default the first of addresses.

*listeners.profiles\_http.port* (number)
	Its port. From 0 to 65535. Default: 6970.

If the file does not mention _services_ or _profiles_ and the port is taken, the node starts
without that listener.

*log.level* (choice)
	The least that is logged. One of debug info warn error. Default: info.

*log.format* (choice)
	auto: logfmt on a terminal, else JSON. One of auto logfmt json. Default: auto.

*limits.workers* (number)
	Worker threads; 0: one a core. From 0 to 256. Default: 0.

*limits.connections\_max* (number)
	Client connections at a time. From 1 to 10000000. Default: 100000.

*limits.connections\_per\_address\_max* (number)
	Client connections of one address at a time; 0: no limit. From 0 to 10000000. Default: 1000.

*limits.header\_seconds* (number)
	Seconds from the connection to the end of sign-in. From 5 to 600. Default: 60.

*limits.log\_entries* (number)
	Changes kept for nodes that were away; one that missed more gets a copy of all. From 1000 to 100000000. Default: 100000.

*probe.enabled* (boolean)
	Whether everybody who reaches the admin listener may write test rows into the store: for measurements. Default: false.

# EXAMPLE

```
name: n1
domain: example.com
addresses: [192.0.2.10]
tls:
  cert: /etc/presenced/tls/n1.pem
  key: /etc/presenced/tls/n1.key
  admin_ca: /etc/presenced/tls/admin-ca.pem
listeners:
  admin: {address: 192.0.2.10}
```

# SEE ALSO

*presenced*(8), *presencectl*(1)
