presencectl(1)

# NAME

presencectl - administer presenced

# SYNOPSIS

*presencectl* _COMMAND_ [_OPTIONS_]

# DESCRIPTION

*presencectl* inspects and changes a cluster through any of its nodes. On the node's own machine
it uses the admin socket, which is open to root and the group _presenced_. Remotely it needs a
client certificate or an API token. *--help* lists the nouns by topic, _NOUN_ *--help* a noun's
verbs, _COMMAND_ *--help* a command's options, and *--help-all* every command.

The manual's page "Commands and options" has the help of all commands. It is installed as
/usr/share/doc/presenced/manual/docs/reference/cli.md.

# ARGUMENTS

_USER_
	A user ID, IM address, directory URI, UPN, mail address or {_UUID_}.

_ROOM_
	_NAME_ or _NAME_@conference._DOMAIN_. The *archive* and *hold* commands need the whole address.

_TARGET_
	The directory, sftp:// URL or s3:https:// URL of scheduled backups.

*--token* _TOKEN_
	A join or peering token. A token of *-* is read from standard input.

# STATES

*cluster status* shows each node's Raft role: _leader_, _voter_, _standby_, _witness_,
_standby-witness_ or _joining_. It also shows the node's lag, last contact, clock offset, and one
of these states:

_Normal_
	The node serves its own users.
_Running in Backup Mode_
	It also serves those of the other node in its group.
_Down_
	It has failed.
_Idle_
	An administrator ran *node failover* or *node drain*.
_Failed Over_
	It is healthy again, and its users have not returned yet.
_Failed Over with Critical Services Not Running_
	It runs but cannot serve.
_Failing Over_, _Taking Over_, _Taking Back_, _Falling Back_
	Users are moving.
_Running in Failed Mode_
	Neither node can serve.
_Unknown_
	High availability is off for the group.

# OPTIONS

*-o*, *--output* _FORMAT_
	_table_, _wide_, _json_ or _yaml_. With _json_, *event watch* prints one line for each event.

*--socket* _PATH_
	The admin socket of a node on this machine.

*--node* _HOST:PORT_, *--cert* _FILE_, *--key* _FILE_, *--ca* _FILE_
	A node's admin listener, the client certificate, its key (by default in the certificate's
	file), and the CA of the node's certificate.

*--timeout* _SECONDS_
	How long to wait for an answer. Default: 60.

*--consistent*
	Include every change that any node has acknowledged, which needs a quorum. Otherwise the
	node answers from its own replica, which may be milliseconds old.

# ENVIRONMENT

PRESENCECTL_NODE, PRESENCECTL_CERT, PRESENCECTL_KEY, PRESENCECTL_CA
	Defaults for the options of the same name.

PRESENCECTL_TOKEN
	An API token, used with *--node* instead of a certificate.

# CONFIRMATIONS

The node says what a change will do, and *presencectl* prints that as warnings. At a terminal, it then
asks whether to continue. Without one, it continues, unless the change loses data or a hold, or locks
you or the last administrator out: that needs *--yes*, and otherwise the exit status is 2.

# EXIT STATUS

_0_
	Success.
_1_
	Refused. Also if *user import*, *migrate cisco* or *message send* had any item refused, if a
	step of *login test* fails, or if *presence show* gets a name that nobody has.
_2_
	Usage error, or a missing *--yes*.
_3_
	The node is unreachable, or *cluster wait* has had no answer by its timeout.
_4_
	Degraded: *cluster status*, *check* or a connection test has found a problem, or a change has
	not had its whole effect. Also if *cluster wait*, *node drain* or *node fallback* times out, if
	a backup, a *compliance export* or a *diag bundle* is incomplete, or if *file test-scanner* finds
	that the scanner accepts a test file. A command's help names further cases.

# SEE ALSO

*presenced*(8), *presenced.yaml*(5)
