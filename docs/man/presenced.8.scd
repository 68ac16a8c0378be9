presenced(8)

# NAME

presenced - instant messaging and presence server

# SYNOPSIS

*presenced* --config _FILE_++
*presenced* --check-config _FILE_++
*presenced* --print-config _FILE_++
*presenced* --recover-lost-majority _FILE_ [--before _ENTRY_] [--confirm _DOMAIN_]++
*presenced* --salvage _FILE_++
*presenced* --confirm-move _FILE_++
*presenced* --verify-table _TABLE_++
*presenced* --print-openapi++
*presenced* --version

# DESCRIPTION

*presenced* runs one node of a cluster. It serves clients, stores its replica in the data
directory, and offers the admin API on port 9443 and on its admin socket.

A new node has an empty store. *presencectl cluster init* makes it a one-node cluster, and
*presencectl node join* adds it to an existing one. Nodes connect to each other on port 7500.
Everything that is not in the node file is a cluster setting; see *presencectl*(1).

# OPTIONS

*--config* _FILE_
	Run with this node file; see *presenced.yaml*(5).

*--check-config* _FILE_
	Validate the node file, load its certificates and keys, try its directories, addresses and
	ports, report each error, and exit. Run it on the node, as the user of the service.

*--print-config* _FILE_
	Print the effective configuration, including defaults, and exit.

*--print-openapi*
	Print the admin API's OpenAPI document, which nodes serve at /openapi.json, and exit.

*--recover-lost-majority* _FILE_
	Recover when half of the voters or more are permanently lost. Run it as the service user
	on a stopped, surviving node. It shows what the node has, what may be lost and which nodes
	it gives up. After you confirm with the cluster's domain, the node is a one-node cluster
	and can be started. *Never start the other nodes with their data*: empty their data
	directories and join them again, including other survivors. An old node that reaches the
	recovered one exits with status 3 and does not start again. In a pair, try
	*presencectl node takeover* first.

*--before* _ENTRY_
	With *--recover-lost-majority*: drop this log entry, which stops every node, and all later
	ones. It also works on a one-node cluster.

*--salvage* _FILE_
	Replace the damaged state of a stopped node with its readable rows, list what is lost, and
	keep the original. Only for a state of which no node has an intact copy. If the Raft log is
	lost, begin a new one from the state instead.

*--confirm-move* _FILE_
	Lets a node whose Raft log is lost or outdated take its member's place from
	a new address. A node to which the member's host name resolves needs no
	confirmation.

*--verify-table* _TABLE_
	Verify the checksums of one _.sst_ file. The exit status is 3 if it is damaged.
	With _-_, print 0, then read paths from standard input and print the status of each.

*--confirm* _DOMAIN_
	Confirm the recovery without a prompt.

*--version*
	Print the version and exit.

# SIGNALS

TERM, INT
	Finish accepted work and stop. Clients that can resume on another node are disconnected
	without a stream error, so that they do. The others get _system-shutdown_.

HUP
	Reload the certificates. The server certificates are also reloaded when their files change.
	If the new files are invalid, the old certificates stay in use.

# EXIT STATUS

0
	Stopped normally.
1
	Cannot start, for example because a port is taken, a permission is missing or another process
	uses the data directory. Also a shutdown that took more than 30 s.
2
	The node file, a certificate or a key is invalid.
3
	The store is damaged, has diverged, belongs to another node or is newer than the program; or
	the node was removed from its cluster.
4
	A write to the store failed. Restart after the disk is repaired.

The systemd unit does not restart a node after status 2 or 3.

# FILES

_/etc/presenced/NODE.yaml_
	The node file.
_/var/lib/presenced/NODE/_
	The Raft log, the state database and uploaded files. _cluster/_ holds the node's link key
	and certificate, and the last known addresses of the other nodes.
_/run/presenced/NODE/admin.sock_
	The admin socket, for *presencectl* on the same machine.

# SEE ALSO

*presencectl*(1), *presenced.yaml*(5)
