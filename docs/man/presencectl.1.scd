presencectl(1)

# NAME

presencectl - administer presenced

# SYNOPSIS

*presencectl* _COMMAND_ [_OPTIONS_]

# DESCRIPTION

*presencectl* asks a node to look at or change its cluster. On the node's own machine it
uses the admin socket (root and members of the group _presenced_); from elsewhere it needs a
client certificate whose OU names a role.

# COMMANDS

*cluster init* --domain _DOMAIN_
	Make this new node a cluster.

*cluster status*
	Health of every node, the same from any of them: its state (see *STATES*), its role in the log (_leader_, _voter_,
	_standby_, _witness_, or _joining_), how many changes it is behind, how long ago it was
	heard, its clock against that of the node that answers. Below the table: what is wrong
	and what to do. More with *-o wide*.

*cluster backup* _FILE_ --passphrase-file _FILE_
	Write everything that the cluster knows at this moment into a new file, while it runs: users,
	contacts, archives, rooms, settings. The file is encrypted; the first line of the other one is the
	passphrase. Ask any node but a witness. Uploaded files are not in it: copy _uploads/_ from the data
	directories of the nodes.

*cluster verify* _FILE_ --passphrase-file _FILE_
	Read a backup to its end and say what is in it. Needs no node.

*cluster restore* _FILE_ --passphrase-file _FILE_
	Run on a new node, in the place of *cluster init*: it becomes a cluster with all that the backup
	holds; further nodes join it as usual. Nodes and groups of the former cluster are not there, and
	people's devices need the password once. A file that is damaged changes nothing. Broken off, it
	goes on where it was.

*node token* [--valid _1h_]
	Print a token that lets one new node into the cluster, until it expires. Whoever has it
	gets a copy of everything: treat it as a password. Needs the admin role.

*node join* _ADDRESS_[:_PORT_] --token _TOKEN_|-
	Run on the new node, which must belong to no cluster: join the one that any node at
	_ADDRESS_ belongs to; its links are on port 7500 unless its node file says otherwise. A
	token of *-* is read from standard input. Ends when the node has all data and its vote,
	or says why it was refused.

*node list*
	Who belongs to the cluster.

*node remove* _NAME_ [--yes]
	Put a node out for good: it can come back only as a new one, with an empty data
	directory. Refused when the others would be no majority without it.

*node failover* _NAME_, *node fallback* _NAME_
	Send the users of a node to the other one of its group, where they stay until the fallback.
	Nobody needs this when a node dies: then it happens by itself, and so does the return.

*node drain* _NAME_
	The same for any node, with or without a group: its clients are handed over to the others,
	200 a second, and their contacts see no change. Before work on the machine. Ends when no
	client is left; exit status 4 when some come back, for they know no other node: these are
	served. The node goes on to vote, and new clients are sent to another one, until the
	fallback.

*node recover* _NAME_
	When both nodes of a group have failed and one is back, it waits some seconds for the other:
	wait no longer.

*node events* [_NAME_]
	The last 500 changes of the nodes' states, with the reason, and who asked for it.

*group add* _NAME_ _NODE_ [_NODE_] [--mode _MODE_] [--ha _on_|_off_] [--fallback _TIME_|never]
	Make one or two nodes a redundancy group: they stand in for each other. The mode says whose
	home they are: _balanced_, each of one half of the group's users; _active-standby_, the
	first one of all; _none_, of nobody. When a node has been well for the time of --fallback
	(5m), its users return.

*group set* _NAME_ [_NODE_ [_NODE_]] [the same options]
	Change a group; what is not named stays.

*group list*, *group remove* _NAME_ [--yes]
	All groups, with the states of their nodes; or an end to one. Its nodes stay.

*user add* _USER_ [--password-stdin]
	Add a user. The password is asked for, or read from standard input; it is never an
	argument.

*user import* _FILE_ [--format csv|xep0227] [--encoding _NAME_]
	Add the users of a table with user and password columns. Each refused line is reported. With *--format xep0227*
	the file is one that *user export* or another XMPP server has written: users come with
	credentials, contacts, vCards, private data, published items, blocked addresses, waiting
	messages and archives. Who is there already is left alone.

*user export* _FILE_ [_USER_...]
	Write users, or all of them, in that format (XEP-0227). The file must not be there yet, and is
	for its owner alone: it holds what passwords are checked with.

*user passwd* _USER_ [--password-stdin]
	Change a password.

*user list*, *user show* _USER_
	All users, or one.

*user link* _USER_ _CONTACT_
	Make two users contacts of each other, in both directions.

*user remove* _USER_ [--yes]
	Remove a user and every trace of it.

*user disable* _USER_, *user enable* _USER_
	Let a user sign in no more, or again. All that is there of the user stays.

*user role* _USER_ _viewer_|_auditor_|_helpdesk_|_operator_|_admin_|_none_
	Let a user do here, by the commands of an XMPP client (XEP-0133), what a certificate of that
	role may. The password, the switch and the removal of such a user are for who has that role, or
	one above it.

*user roster* _USER_, *user count*
	Contacts of a user; how many users there are, disabled, online, and with a client that is
	available.

*team join* _TEAM_ [_USER_...], *team leave* _TEAM_ _USER_...
	Let users join a team, or leave it. A team is people for whom the same holds: see *archive keep*.
	The first *join* makes it. A user may be in 16.

*team list*, *team show* _TEAM_, *team remove* _TEAM_ [--yes]
	All teams; who is in one; remove one, without its users.

*announce send* _TEXT_ [--subject _TEXT_] [--daily [--quiet] | --welcome]
	Tell everybody who is online. With *--daily* also who signs in later, once, until another text
	takes its place; *--quiet* corrects it without telling who is there. With *--welcome* who signs
	in for the first time. An empty text takes back what lasts. *announce list* shows it.

*trace* _USER_|_STANZA-ID_
	Where messages are: what the store knows of them (inbox, archives, which client has
	acknowledged it), and what the nodes remember of their latest decisions: refused, given to a
	client, held until it is active, copied. The id is that of XEP-0359.

*archive keep* _standard_|_off_|_DAYS_|_forever_|_hold_ _USER_|@_TEAM_...
	How long the messages of these users, and of everybody in these teams, stay, in the place of the
	settings *archive.enabled* and *archive.days*. On _hold_ nothing of them can be removed, by nobody,
	the users neither; and it stays when the other side of a conversation is removed. For who has
	several policies a hold holds; else the user's own; else that of the teams' which keeps messages
	longest.

*archive export* _FILE_ _USER_..., *archive purge* _USER_ [--before _DAYS_] [--yes]
	Write archives (XEP-0227); remove messages, or those older than so many days, from a user's
	archive. Who else has them keeps them.

*room add* _ROOM_ _OWNER_
	Make a room that stays when nobody is in it. A room is named _NAME_, or
	_NAME_@conference._DOMAIN_. Its owner sets the rest with a client.

*room list*, *room show* _ROOM_
	All rooms; or one, with who belongs to it and who is inside.

*room affiliate* _ROOM_ _USER_ _owner_|_admin_|_member_|_none_|_outcast_
	Say what a user is in a room: a way back when nobody who owns it is left. An outcast may not
	enter.

*room destroy* _ROOM_ [--yes]
	Send everybody out of a room, and delete it with all that was said there.

*session list* [_USER_]
	Who is signed in.

*session end* _USER_[/_RESOURCE_] [--revoke] [--yes]
	End sessions of a user. With *--revoke* none of the user's clients can come back without
	the password.

*setting list*, *setting get* _NAME_, *setting set* _NAME_ _VALUE_, *setting set* _NAME_ --default
	Settings of the cluster; changes apply at once. *component.*_DOMAIN_ lets an external component
	connect for that domain: *setting set* asks for its secret, or reads it with --password-stdin.

*log set* _LEVEL_ | _MODULE_=_LEVEL_
	What this node logs, until it restarts.

*dns*
	What the zone of the domain should say, so that clients find the nodes: SRV records, with
	priorities by the groups, and addresses, which may be others behind a router. Includes
	\_cisco-uds.\_tcp once the cluster has a telephony cluster, a service profile or OAuth.

*dns check* _DOMAIN_ [--server _ADDRESS_[:_PORT_]] [--expect _HOST_]
	Check the \_cisco-uds.\_tcp record from this machine. Needs no node.

*check* [_FAMILY_...]
	Look for trouble, each finding with its fix.

# CONFIGURATION OBJECTS

_NOUN_ *add* _NAME_ [_OPTION_...], _NOUN_ *update* _NAME_ _OPTION_...
	Create an object, or change the named fields. _NOUN_ *add --help* lists the fields.

_NOUN_ *list*, _NOUN_ *show* _NAME_, _NOUN_ *remove* _NAME_ [--yes]
	An object that another one refers to is not removed.

The nouns are *domain*, *enduser*, *appuser*, *template*, *ucservice*, *profile*, *centralprofile*, *telephony*,
*oauthclient*, *ldap* and *ldapfilter*. *ldapauth* and *ldapsystem* exist once, and have only *show*
and *update*.

*ldap preview*|*sync*|*status*|*cancel* _NAME_
	Show what a sync would change, run one, show its progress, or stop it.

*bulk update* --where _FIELD_=_PATTERN_ --_FIELD_ _VALUE_ [--dry-run]
	Set fields of all users that a query selects.

*bulk insert*|*import-contacts*|*export-contacts* _FILE_
	Users and contact lists in the CSV layouts of Cisco's Bulk Administration Tool.

*job list*, *job show*|*wait*|*cancel* _JOB_
	LDAP syncs and bulk jobs, with their errors by line.

*telephony sync* _NAME_
	Fetch the token keys of a telephony cluster now; exit status 4 unless it is synchronized.

*oauth keys*, *oauth rotate* [--revoke], *oauth revoke* _USER_ [--client _CLIENT_]
	List the token keys, make new ones, or revoke a user's tokens.

# STATES

_Normal_: the node serves its users. _Running in Backup Mode_: those of the other node of its group,
too. That one is _Down_, or _Idle_ after *node failover* and *node drain*, _Failed Over_ when it is well
again and its users have not returned yet, _Failed Over with Critical Services Not Running_ when it
runs and cannot serve. _Failing Over_, _Taking Over_, _Taking Back_, _Falling Back_: users move.
_Running in Failed Mode_: neither node can serve. _Unknown_: the group has no high availability.

# OPTIONS

*-o*, *--output* _FORMAT_
	_table_, _wide_, _json_ or _yaml_.

*--socket* _PATH_
	Admin socket of a node on this machine.

*--node* _HOST:PORT_, *--cert* _FILE_, *--key* _FILE_, *--ca* _FILE_
	Admin listener of a node, client certificate, its key (without it: in the file of
	the certificate), and the CA of the node's certificate.

*--timeout* _SECONDS_
	How long to wait for an answer; 60.

*--consistent*
	Answer with all that any node of the cluster has acknowledged before, though it takes a word
	with the others. Else a node answers from its own copy, which may be milliseconds old.

# ENVIRONMENT

PRESENCECTL_NODE, PRESENCECTL_CERT, PRESENCECTL_KEY, PRESENCECTL_CA
	Stand for the options of the same name.

# EXIT STATUS

0 done, 1 refused, 2 usage, 3 unreachable, 4 degraded (*cluster status*, *check*).

# SEE ALSO

*presenced*(8)
