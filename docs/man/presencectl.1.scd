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

# CLUSTER

*setup* _HOST_ --cert _FILE_ --key _FILE_ (--domain _DOMAIN_ --admin _USER_ | --join _HOST_)
	As root on a new machine: install the certificate, write the node file, and start the
	node. Then create a cluster and its first administrator, or join one; it asks for the
	password or the join token. It can be repeated after a failure. With --secure=false, the node
	accepts SIP without TLS. With --recommended=false, a new cluster has no automatic contacts or
	temporary presence, and anonymous rooms. Without systemd, the node runs in the background.
	With --public-url, the node opens its port, and a new cluster gets that URL.
	Behind NAT, --listen gives the address to bind. With --running, the node has been started
	by other means, as in a container: it needs no root, writes no file, and leaves a cluster
	that has users as it is.

*cluster init* --domain _DOMAIN_
	Create a cluster on this new node.

*cluster status*
	Show each node's state (see *STATES*), Raft role (_leader_, _voter_, _standby_, _witness_,
	_standby-witness_ or _joining_), lag, last contact and clock offset, followed by any problems and their fixes.
	*-o wide* shows more.

*cluster wait* [--timeout _SECONDS_]
	Wait until the next node may be restarted: all are up and have caught up, and none is
	drained or failed over. After the timeout the exit status is 4, or 3 without an answer.

*cluster backup* _FILE_ --passphrase-file _FILE_ [--without-uploads]
	Write an encrypted backup of the running cluster to a new file. The passphrase is the first
	line of its file. Works on any node but a witness. It includes the uploaded files of all
	nodes, and exits with 4 if some may be missing.

*cluster verify* _FILE_|_TARGET_ --passphrase-file _FILE_ [--backup _NAME_]
	Read a whole backup and describe it. Needs no node. A _TARGET_ is the directory, sftp:// URL
	or s3:https:// URL of scheduled backups, of which the newest is the default. SFTP needs
	*--host-key*, and *--private-key-file* or *--sftp-password-file*. S3 needs *--s3-access-key*
	and *--s3-secret-key-file*, or *--s3-credentials-path*. It follows the variables *https\_proxy* and *no\_proxy*.

*cluster restore* _FILE_|_TARGET_ --passphrase-file _FILE_ [--backup _NAME_] [--isolated]
	Create a cluster from a backup, on a new node and instead of *cluster init*. Groups return
	when their nodes have joined, and clients need their password once. A damaged file changes
	nothing. An interrupted restore resumes. While the original cluster runs, the new one is on
	standby and acts towards no other system. With *--isolated* it never contacts one.
	*--skip-damaged-uploads* continues without the uploads that a target has lost.

*cluster restore-status*
	Show the state of a restored cluster, and the credentials that are valid again.

*cluster takeover* [--force]
	Make a restored cluster replace the original permanently. Refused while the original runs,
	unless *--force* is given.

*cluster time*
	Show the cluster's time, this node's clock, and whether deletion by age is paused.

*cluster confirm-time* [--yes]
	Declare this node's clock right. The cluster takes its time, deletion by age goes on, and
	messages that a wrong clock put in the future are dated back.

*node token* [--valid _1h_]
	Print a token that admits one new node until it expires. A node receives all data, so treat
	the token as a password. Needs the admin role.

*node join* _ADDRESS_[:_PORT_] --token _TOKEN_|-
	On a new node: join the cluster of the node at _ADDRESS_. The default port is 7500. A token
	of *-* is read from standard input. Returns when the node has all data and its Raft role.

*node list*
	List the members of the cluster; if they name sites, with each one's site and vote.

*node remove* _NAME_ [--force] [--yes]
	Remove a node permanently. It can join again only with an empty data directory. Refused if
	the remaining nodes would have no quorum. Without --force, a running node is removed only
	after its uploaded files and spooled messages have another copy.

*node takeover* _PARTNER_ [--yes]
	Give this node of a pair full service without a restart. You confirm that _PARTNER_ is off.
	It joins again by itself when it starts; until then new data has one copy. Refused while it
	answers, and if this node has handed over its vote.

*node failover* _NAME_, *node fallback* _NAME_
	Move a node's users to the other node of its group, or let them return. When a node fails,
	both happen automatically. *node fallback* returns when the node serves clients; the exit
	status is 4 if it does not within *--timeout*.

*node drain* _NAME_
	Move the clients off any node, 200 a second, without a presence change. The node keeps its
	vote and takes no new clients until *node fallback*. Returns when its sessions have moved, or
	20 s (*--timeout*) after the last client was disconnected, and names the sessions that remain.
	The exit status is 4 if clients are still connected.

*node recover* _NAME_
	After both nodes of a group have failed, stop waiting for the second one.

*node events* [_NAME_]
	Show the last 500 state changes, with their reason and initiator.

*group add* _NAME_ _NODE_ [_NODE_] [--mode _MODE_] [--ha _on_|_off_] [--fallback _TIME_|manual]
	Create a redundancy group. The mode assigns home nodes: _balanced_ splits the group's users,
	_active-standby_ puts all on the first node, and _manual_ assigns none. Users return to a node
	that has been healthy for the fallback time (5m).

*group set* _NAME_ [_NODE_ [_NODE_]] [the same options]
	Change the given properties of a group.

*group list*, *group remove* _NAME_ [--yes]
	List the groups with their nodes' states, or remove a group. Its nodes stay in the cluster.

*group rebalance* [_NAME_] [--dry-run] [--include-unassigned] [--no-wait]
	Undo explicit home node assignments, so that users follow their groups' modes. With _NAME_,
	only the users of that group, who stay in it. Groups with the mode _manual_ keep their users.
	Nobody is logged out.

# USERS

*user add* _USER_ [--password-stdin] [_OPTION_...]
	Add a user. The password is read from standard input or, without any option, prompted for.
	The options set the fields of the directory entry; *--help* lists them. In the other commands,
	_USER_ is a user ID, IM address, directory URI, UPN, mail address or {_UUID_}.

*user update* _USER_ _OPTION_...
	Change the named fields of a user's directory entry.

*user import* _FILE_|_FOLDER_... [--format csv|xep0227] [--encoding _NAME_] [--dry-run] [--merge]
	Add users from tables with user and password columns, or from XEP-0227 files (.xml). Those
	also bring rosters, vCards, private XML, PEP items, block lists, offline messages and
	archives. Any refusal is reported and makes the exit status 1. Existing users are refused;
	with --merge they get the data that they lack, and with --with-deleted also what was
	deleted here. --dry-run changes nothing.

*migrate cisco* _FILE_|_FOLDER_... [--as-of _TIME_] [--not-moved] [--dry-run] [--report _FILE_] [--encoding _NAME_]
	Import Unified CM's export, contact lists, and dumps of the external database of Cisco IM
	and Presence: persistent rooms, their history and the message archive. A later run adds
	what is missing, and applies what changed at the source but not here. --as-of is the date
	of the files, and is required after the first run; older files change nothing that newer ones have set. The
	option --not-moved marks the export's users, so that messages to them bounce. The
	option --report lists each item that was skipped or refused. Any refusal
	makes the exit status 1.

*user export* _FILE_ [_USER_...]
	Export the given users, or all, to a new XEP-0227 file. It contains password verifiers and
	is readable by its owner only.

*user passwd* _USER_ [--password-stdin]
	Change a password. It is refused if an LDAP directory checks the password; *user update --local*
	makes such a user local.

*user list* [_TEXT_] [--state _STATE_] [--role _ROLE_] [--sort _ORDER_] [--descending] [--entry]
	List all users, or those that *user search* finds. The state _blocked_ selects all who cannot log in.
	_ORDER_ is address, name or last-seen.
	With --entry it prints the directory entries instead of the accounts' state.

*user show* _USER_ [--entry]
	Show whether a user can log in and if not why, with the user's devices, rooms and recent logins on all nodes.

*guest invite* _ROOM_ --sponsor _USER_ [--until _TIME_] [--note _TEXT_]
	Make a link that admits one guest to a room.

*guest invitations* [_ROOM_] [--sponsor _USER_], *guest revoke* _ID_
	List the links that can still be used, or make one useless.

*guest list* [_ROOM_] [--sponsor _USER_] [--all], *guest show* _GUEST_
	List the guests, with --all also those without access, or show one.

*guest extend* _GUEST_ [--until _TIME_], *guest update* _GUEST_ --sponsor _USER_
	Move the end date, or name another sponsor. Access that has lapsed comes back.

*guest end* _GUEST_ [--yes]
	End a guest's access for good.

*login list* [--user _USER_] [--failed] [--address _ADDRESS_] [--limit _NUMBER_]
	List the recent logins and failures of all nodes, also those under unknown names.

*login test* _USER_ [--password-stdin] [--client-id _ID_ [--redirect-uri _URI_]] [--domain _DOMAIN_] [--dns-server _ADDRESS_] [--server _HOST_]... [--ca _FILE_]
	Log a user in as a client does: DNS, home cluster, OAuth, service profile, SOAP and XMPP.
	Prints each step, and exits with 1 at the one that fails. Needs no node.

*login unblock* _USER_
	End the delay after a user's failed logins, on all nodes.

*user search* _TEXT_
	List the users with this name, mail address or number. The beginning of each word is enough, and so is the end of a number.

*user link* _USER_ _CONTACT_
	Subscribe two users to each other's presence.

*user rename* _USER_ _NEW-ADDRESS_ [--user-id _ID_] [--yes]
	Change a user's IM address. Contacts, archives and rooms follow, and the former address forwards
	messages. The user's sessions end.

*user remove* _USER_ [--erase] [--yes]
	Remove a user and all of the user's data. The name is free at once. Colleagues keep their own
	archives of the conversations, unless --erase is given. Without --erase, *deleted restore* undoes
	this during the grace period.

*user disable* _USER_ [--yes], *user enable* _USER_
	Refuse or allow a user's logins. The data is kept.

*user role* _USER_ _viewer_|_auditor_|_compliance_|_helpdesk_|_operator_|_admin_|_none_
	Give a user an admin role for the console, the admin API and XEP-0133 commands. Changing the
	password of such a user, or disabling or removing the user, then needs at least the same role.

*user roster* _USER_, *user count*
	Show a user's roster, or count the registered, disabled, online and available users.

*team join* _TEAM_ [_USER_...], *team leave* _TEAM_ _USER_...
	Add users to a team, or take them out. A team shares rooms and an archive policy. The first *join*
	creates it. A user can be in 256 teams.

*team list*, *team show* _TEAM_, *team remove* _TEAM_ [--yes]
	List the teams, show one's members, or remove one. Its users and rooms stay, but users who
	were members of a room only through the team lose that. *--search* filters either list.
	Users who leave a team on hold stay on hold.

*team link* _TEAM_ _OTHER_, *team unlink* _TEAM_ [_DIRECTORY_]
	Merge _OTHER_ into _TEAM_, which gets its LDAP groups, users and rooms; a new _TEAM_ renames it.
	Or separate a team from its LDAP groups.

*team role* _TEAM_ _ROLE_|none
	Users without a role of their own have the highest role of their teams.

*contact-group list* [--search _TEXT_] [--user _USER_]
	List the LDAP groups that can be in contact lists, or those in one user's list.

*contact-group assign* _GROUP_ _USER_, *contact-group unassign* _GROUP_ _USER_
	Add a group to a user's contact list, or take it out. *--directory* chooses among groups
	with the same name.

*contact-group remove* _GROUP_ [--yes]
	Remove a group from all contact lists. A sync creates it again if the directory has it.

*deleted list* [--search _TEXT_]
	List what is in its grace period (the setting deletion.grace\_days), newest first.

*deleted restore* _KIND_ _NAME_ [--as _NEW_] [--id _ID_]
	Bring back a removed _user_, _room_ or _team_. A conflict changes nothing. *--id* chooses
	among several removals of one name. If the command is interrupted, run it again.

*deleted erase* _KIND_ _NAME_ [--id _ID_] [--yes], *deleted erase* --all [--yes]
	End the grace period now. What is on hold stays.

*presence show* _USER_...
	Show users' presence as a colleague sees it. Exits with 1 if nobody has one of the names.

*event watch* [_KIND_...] [--user _USER_]... [--after _ID_] [--seconds _NUMBER_]
	Print events as they happen. The kinds are presence, session, user, team, room and node.
	With *-o json*, each event is one line.

*session list* [_USER_]
	List the sessions.

*session end* _USER_[/_RESOURCE_] [--revoke] [--yes]
	End a user's XMPP sessions and SIP registrations, subscriptions and publications. *--revoke*
	also revokes FAST and OAuth tokens, SOAP session keys, console sessions, device passwords and push
	registrations. A device that has stored the user's password can log in again until that is changed.

*device-password list* _USER_, *device-password revoke* _USER_ _ID_|all [--yes]
	List a user's device passwords, or end them with their sessions.

*sip registrations*|*subscriptions*|*publications* [_USER_]
	List the cluster's registered SIP contacts, SIP subscriptions or published presence.

# MESSAGES AND ROOMS

*announce send* _TEXT_ [--subject _TEXT_] [--daily [--quiet] | --welcome]
	Send a message to all online users. *--daily* makes it the message of the day, which each
	user gets once; *--quiet* changes that without sending it to online users. *--welcome* sets
	the message for a user's first login. An empty text clears either, and *announce list* shows
	them.

*message send* _TEXT_|- --user _USER_|--team _TEAM_|--room _ROOM_ [--id _ID_]
	Send a chat message from the cluster's domain. For an hour, no recipient gets a second
	message with the same _ID_. The exit status is 1 if any recipient was refused.

*wall add* _NAME_ _TEAM_ [_OTHER_|--domains _LIST_] [--dry-run] [--yes]
	Stop all contact between two teams, or between a team and outside domains.

*wall list*, *wall remove* _NAME_ [--yes], *wall test* _FROM_ _TO_
	List the walls, remove one, or say whether a user may reach an address and why not.

*wall leavers*, *wall release* _USER_ [_WALL_] [--yes]
	List the users who have left a team and stay behind its wall, or release one.

*crossing admit* _USER_ _ROOM_ --reason _TEXT_ --until _TIME_
	Admit a user to one room of the other side of a wall.

*crossing exempt* _ROOM_ --reason _TEXT_ [--yes]
	Let both sides read a room in which only moderators write.

*crossing list* [_ROOM_] [--all], *crossing export* [_ROOM_], *crossing revoke* _ID_
	List the insiders and exempt rooms, print all of them as CSV or JSON, or end one.

*rule try* _TEXT_ [--rule _NAME_]
	Say which content rules match a sample text.

*review list* [--closed], *review show* _ID_
	List the flagged and reported messages, or show one in its context.

*review close* _ID_ _NOTE_, *review remove* _ID_ _NOTE_ [--yes]
	Close a review with a note, or also remove its message for everybody.

*file list* [_LINK_|--user _USER_|--room _ROOM_|--removed]
	List uploaded files, newest first.

*file test-scanner*
	Send this node's virus scanner the EICAR test file in several types of file. Exit with 4
	unless it refuses all of them.

*file remove* _LINK_ [--erase] [--yes], *file restore* _LINK_
	End the downloads of a file, or bring it back during the grace period. _LINK_ is its URL or ID.

*trace* _USER_|_STANZA-ID_
	Show where messages are (inbox, archives, acknowledged by which client) and the nodes'
	recent delivery decisions. The ID is that of XEP-0359.

*hold add* _CASE_ _USER_|@_TEAM_... --reason _TEXT_, *hold list* [--search _TEXT_], *hold release* _CASE_ _USER_|@_TEAM_... | --all [--yes]
	Place, list and release legal holds. An archive is on hold until its last case is released.
	A room's whole address may stand for a user.

*archive list*, *archive shorten* _USER_|@_TEAM_... [--yes]
	List the archives with a retention of their own, or end the longer periods that older
	messages have kept after a change of teams.

*archive keep* _standard_|_off_|_DAYS_|_forever_|_hold_ _USER_|@_TEAM_... [--keep-hold] [--yes]
	Set the archive policy of users and teams, overriding the settings *archive.enabled* and
	*archive.days*. _hold_ is a legal hold: neither the messages nor the user can be removed,
	and the compliance record gets every message and file. A hold overrides other policies.
	Otherwise the user's own policy applies, or else the longest of the user's teams.
	Another policy ends a hold without a case, after a confirmation, unless *--keep-hold* is given.
	In the *archive* commands, a room's whole address may stand for a user; its policy cannot
	be _off_.

*archive export* _FILE_ _USER_..., *archive purge* _USER_ [--before _DAYS_] [--erase] [--yes]
	Export archives (XEP-0227), or delete all or old messages from a user's archive. The other
	parties keep their copies. *--erase* skips the grace period.

*compliance search* [_WORD_...] [_CRITERION_...] [--limit _NUMBER_] [--no-wait] [--job _JOB_]
	Search the compliance record and all archives. The criteria are *--user*, *--with* and *--room*,
	which may be repeated, *--since*, *--until* and *--only* _messages_|_transfers_. A long search
	continues as a job, which *compliance cancel* _JOB_ stops. This needs the role auditor, operator
	or admin, and is audited.

*compliance export* _FILE_ [_WORD_...] [_CRITERION_...] [--format _jsonl_|_mail_]
	Write such messages into a new ZIP file, as JSON Lines and as one mail for each conversation and
	day, with their uploaded files and the manifest _SHA256SUMS_.

*room add* _ROOM_ _OWNER_ [_OPTION_...], *room update* _ROOM_ _OPTION_...
	Create a persistent room, or change a room's options. _ROOM_ is _NAME_ or
	_NAME_@conference._DOMAIN_. *--team* makes a team's present and future users members.

*room list* [--search _TEXT_] [--user _USER_] [--team _TEAM_], *room show* _ROOM_
	List rooms, or show one with its options, affiliations and occupants.

*room affiliate* _ROOM_ _USER_ _owner_|_admin_|_member_|_none_|_outcast_
	Set a user's affiliation, for example to give a room a new owner. An outcast is banned.

*room enable-archives* [--dry-run] [--yes]
	Turn on the archive of every persistent room that has none, and print those rooms.
	*check rooms* counts them.

*room remove* _ROOM_ [--yes]
	Remove all occupants, and delete the room and its archive. For 31 days, the name of a
	persistent room is then refused to joins with _gone_; *room add* can use it at once. Refused
	during a hold.

# SETTINGS AND CHECKS

*setting list*, *setting get* _NAME_, *setting set* _NAME_ _VALUE_, *setting set* _NAME_ --default
	Show or change cluster settings. Changes apply at once. *component.*_DOMAIN_ admits an
	external component; its secret is prompted for, or read with --password-stdin. That option also
	sets *calls.secret*.

*setting recommend* [--secure] [--dry-run]
	Reset the settings that *check recommended* notes to their defaults, with which colleagues
	see each other's presence and names, and print each change. With --secure, also reset those
	that *check passwords security* notes. Longer minimum lengths stay.

*log set* _LEVEL_ | _MODULE_=_LEVEL_
	Set this node's log level until it restarts.

*dns*
	Print the DNS records by which clients find the nodes: SRV records, prioritized by group,
	and addresses, which you may need to change behind NAT. Includes \_cisco-uds.\_tcp once the
	cluster has a telephony cluster, a service profile or OAuth, and \_collab-edge.\_tls once
	remote access is enabled.

*dns check* _DOMAIN_ [--server _ADDRESS_[:_PORT_]] [--expect _HOST_] [--edge]
	Check the \_cisco-uds.\_tcp record from this machine, or with --edge the
	\_collab-edge.\_tls record as a client outside. Needs no node.

*check* [_FAMILY_...] [--local | --only _NODE_] [--strict]
	Run diagnostic checks on every node, and print each finding with its fix. Notes about values
	weaker than the defaults affect the exit status only with --strict. *check --help*
	lists the families.

*log list* [_TEXT_] [--level _LEVEL_] [--only _NODE_] [--limit _COUNT_]
	List the recent log lines of all nodes.

*diag expiry*
	List the certificates and credentials of all nodes that expire, the earliest first.

*diag scrub* [_NODE_], *diag scrubs* [_NODE_]
	Start verifying the stored data of all nodes, or of one, from the beginning; and show the
	progress and any damaged file. The setting _replication.scrub\_rate_ limits the speed.

*diag bundle* [_FILE_]
	Write a new tar file with the status, checks, configuration, node files, metrics and recent
	log lines of all nodes. It has no secrets or message text. The exit status is 4 if a part
	is missing.

# CONFIGURATION OBJECTS

_NOUN_ *add* _NAME_ [_OPTION_...], _NOUN_ *update* _NAME_ _OPTION_...
	Create an object, or change the named fields. _NOUN_ *add --help* lists the fields.

_NOUN_ *test* _NAME_ [_OPTION_...]
	For *ldap*, *ldapauth*, *calendar* and *telephony*: connect with the stored fields and the
	options, and store nothing. The object need not exist. The exit status is 4 if a step fails.

_NOUN_ *list*, _NOUN_ *show* _NAME_, _NOUN_ *remove* _NAME_ [--yes]
	An object that another one refers to is not removed.

The nouns are *domain*, *appuser*, *template*, *ucservice*, *profile*, *centralprofile*, *jabberconfig*, *telephony*,
*gateway*, *acl*, *tlspeer*, *tlscontext*, *trunk*, *line*, *remotecluster*,
*oauthclient*, *idp*, *calendar*, *backupschedule*, *feed*, *webhook*, *push-app*, *scim*, *ldap* and *ldapfilter*. *ldapauth*, *ldapsystem*, *ils*, *sso*, *push* and *edge* exist once, and have only *show*
and *update*.

*ldap preview*|*sync*|*status*|*cancel* _NAME_
	Show what a sync would change, run one, show its progress, or stop it. An entry takes over a local
	user with a role, a hold or other names only with *--take-over* _USER_. So it does with one who has a
	password, while LDAP authentication is off.

*bulk update* --where _FIELD_=_PATTERN_ --_FIELD_ _VALUE_ [--dry-run]
	Set fields of all users that a query selects.

*bulk insert*|*update*|*delete*|*export*|*import-contacts*|*export-contacts* _FILE_
	Users and contact lists in the CSV layouts of Cisco's Bulk Administration Tool.

*bulk rename* _FILE_ [--dry-run]
	Change the IM addresses that a CSV file lists.

*bulk convert* [--scheme _user-id_|_directory-uri_] [--from-domain _DOMAIN_] [--to-domain _DOMAIN_] [--dry-run]
	Convert IM addresses to another scheme or domain.

*bulk sip-credentials*|*import-lines* _FILE_
	Set users' SIP passwords, or add and update lines, from a CSV file.

*job list*, *job show*|*wait*|*cancel* _JOB_
	LDAP syncs and bulk jobs, with their errors by line.

*job undo* _JOB_ [--yes]
	Take back a bulk job. What was changed since then stays.

*peer token* [_NAME_] [--valid _DURATION_]
	Create a single-use token with which another central cluster becomes a peer.

*peer add* _ADDRESS_[:_PORT_] --token _TOKEN_|- [--name _NAME_]
	Peer with the cluster that created the token.

*peer list*, *peer show*|*sync*|*remove* _PEER_, *peer duplicates*
	Peer clusters with their state and queue; addresses that several clusters claim.

*peer sync* _PEER_ *--wait*
	Compare all that is shared with a peer, and print what was corrected.

*user move* _USER_ _PEER_ [--dry-run] [--force]
	Move a user, with roster and archive, to a peer cluster. After --timeout the move continues.
	A move that would lose data needs --force.
	With --dry-run, only say what the peer lacks for the user.

*peer moves*, *user cancel-move* _USER_ [--force|--forget]
	List the pending moves and the moved users that no cluster has; cancel such a move, or
	recover such a user.

*ils status*, *ils sync*, *ils remove* _CLUSTER_
	On a telephony cluster: show the Intercluster Lookup Service (ILS) network (exit status 4 if
	a cluster is unreachable), compare all data now, or forget an unreachable cluster.
	*ils update* joins and leaves.

*telephony sync* _NAME_
	Fetch the token keys of a telephony cluster now; exit status 4 unless it is synchronized.

*telephony add*|*update* _NAME_ --phone-presence
	Also add its presence gateway, incoming ACL and TLS peer subject here, and its publish trunk
	there. The exit code is 4 if phone presence does not work then.

*telephony readdress* _NAME_ _ADDRESS_ [--password-stdin]
	Change the address of a telephony cluster together with its gateway, ACL and TLS peer subject.
	The AXL password is asked for again.

*line state* _LINE_ idle|ringing|busy|unregistered, *line dnd* _LINE_ on|off
	On a telephony cluster: set the call state or Do Not Disturb of a line. _LINE_ may be a user
	or a device.

*oauth keys*, *oauth rotate* [--revoke], *oauth revoke* _USER_ [--client _CLIENT_]
	List the token keys, make new ones, or revoke a user's tokens.

*idp test* _NAME_ [--no-wait]
	Print a URL that logs in at an identity provider, and wait for the result.

*sso metadata* [--renew], *sso redirect-uris*, *sso logout-uris*
	Print what to register at a SAML or an OpenID Connect provider.

*sso lockouts*
	List who loses a way to log in with *sso update --only*.

*pws sessions*|*endpoints*|*subscriptions* [_NAME_], *pws logout* _APPLICATION_ [_USER_]
	List the state of the Presence Web Service, or end an application's sessions.

*federation list*
	List the streams to other XMPP servers.

*push devices* _USER_, *push forget* _USER_
	List or remove a user's registrations for push notifications.

*backup list* [_TARGET_ --passphrase-file _FILE_], *backup status*
	List the scheduled backups, with a target also without a node; or show each schedule's
	progress and last result.

*backup restore* _FILE_|_TARGET_ --passphrase-file _FILE_ [--user _USER_|--room _ROOM_] [--as _NAME_] [--since _TIME_] [--until _TIME_]
	Restore one user, one room or a span of time into the running cluster.

*backup run*|*verify*|*cancel* [_SCHEDULE_] [--no-wait]
	Take a backup now, have the cluster read a whole one (*--backup* _NAME_), or stop either.
	A backup that may lack uploaded files exits with 4.

*calendar status* [_USER_], *calendar refresh* _USER_
	Show how the calendar servers are polled, or read one user's calendar now.

*config export*, *config diff*|*apply* -f _FILE_
	Print the cluster's objects and settings as YAML, or compare or apply such a file.
	*apply* asks before it removes anything. Without a terminal, it then needs --yes.

# ACCESS

*apitoken add* _HOLDER_ --role _ROLE_ [--valid _90d_], *apitoken list*, *apitoken remove* _ID_
	Print a new token for the admin API, list the tokens, or revoke one.

*admincert add* _HOLDER_ _FILE_ --role _ROLE_ [--valid _365d_], *admincert list*, *admincert remove* _ID_
	The same for client certificates. _FILE_ gets the certificate and its key.

*admincert revoke* _FILE_
	Revoke an administrator certificate of any CA.

*totp list*, *totp reset* _USER_, *totp remove* _USER_
	List the users with a role and their second factors, print a new second factor for a user, or remove it.

*audit* [_TEXT_] [--caller _TEXT_] [--method _TEXT_] [--refused] [--since _TIME_] [--until _TIME_] [--format _FORMAT_]
	Search the audit trail, newest first, or export it as jsonl or csv. _TIME_ is a duration before now, a date, or a date and a time.

*syslog show*, *syslog update* _OPTION_...
	Show or set the syslog server that gets the audit trail.

*branding show*, *branding update* _OPTION_...
	Show or set the company's name, logo and login notice.

*proxy show*, *proxy update* _OPTION_...
	Show or set the outbound proxy for calendars, push notifications, identity providers and S3.

*completion* _SHELL_
	Print a completion script.

# STATES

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
	_table_, _wide_, _json_ or _yaml_.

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

0 success, 1 refused, 2 usage error, 3 unreachable, 4 degraded (*cluster status*, *check*; files are
missing from a *compliance export* or a *cluster backup*; a change has not had its whole effect) or as the command says.

# SEE ALSO

*presenced*(8), *presenced.yaml*(5)
