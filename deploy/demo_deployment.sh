#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The centralized deployment of ./deploy/demo, which sources this file: the LDAP and DNS servers,
# the load balancer, and the commands of docs/deploy/centralized-deployment.md.
: "${state:?}" "${pki:?}" "${domain:?}" "${password:?}"

ldap_port=1389
dns_port=1053
chat_port=5443
login_port=5444
ldap_suffix=dc=demo,dc=example
ldap_domains=("corp.$domain" "eu.$domain")

ldap_uri() {
    echo "ldap://$(address_of ldap):$ldap_port"
}

dns_server() {
    echo "$(address_of dns):$dns_port"
}

# ---- The LDAP and DNS servers ---------------------------------------------------------
ldap_person() { # USER-ID GIVEN-NAME DOMAIN NUMBER
    cat <<LDIF

dn: uid=$1,ou=people,$ldap_suffix
objectClass: inetOrgPerson
uid: $1
cn: $2 Example
givenName: $2
sn: Example
displayName: $2 Example
mail: $1@$3
telephoneNumber: $4
userPassword: $password
LDIF
}

write_ldap() {
    local folder=$state/ldap
    mkdir -p "$folder/data"
    cat >"$folder/config" <<CONF
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
TLSCertificateFile "$pki/ldap.pem"
TLSCertificateKeyFile "$pki/ldap.key"
database mdb
suffix "$ldap_suffix"
rootdn "cn=admin,$ldap_suffix"
rootpw $password
directory "$folder/data"
maxsize 1073741824
index objectClass,uid eq
access to attrs=userPassword by self write by anonymous auth by * none
access to * by * read
CONF
    [ ! -f "$folder/data/data.mdb" ] || return 0
    {
        printf 'dn: %s\nobjectClass: dcObject\nobjectClass: organization\ndc: demo\no: Demo\n\n' \
            $ldap_suffix
        printf 'dn: ou=people,%s\nobjectClass: organizationalUnit\nou: people\n' $ldap_suffix
        ldap_person erin Erin "${ldap_domains[0]}" 1001
        ldap_person frank Frank "${ldap_domains[1]}" 1002
    } >"$folder/people.ldif"
    quietly /usr/sbin/slapadd -f "$folder/config" -l "$folder/people.ldif"
}

start_ldap() {
    launch ldap /usr/sbin/slapd -d stats -f "$state/ldap/config" -h "$(ldap_uri)"
}

# The zone is what `presencectl dns` prints.
write_dns() {
    mkdir -p "$state/dns"
    {
        printf '%s\n' no-resolv no-hosts bind-interfaces local=/#/ pid-file= log-queries \
            log-facility=- "listen-address=$(address_of dns)" "port=$dns_port"
        ctl dns | awk '$4 == "SRV" { print "srv-host=" $1 "," $8 "," $7 "," $5 "," $6 }
                       $4 == "A" { print "host-record=" $1 "," $5 }'
    } >"$state/dns/config"
}

start_dns() {
    launch dns /usr/sbin/dnsmasq --keep-in-foreground --conf-file="$state/dns/config"
}

# ---- The load balancer (docs/deploy/load-balancer.md) ---------------------------------
# A browser accepts a certificate for one host, so TLS ends here, and both clusters have that host.
public_url() { # PORT
    echo "https://$(address_of lb):$1"
}

lb_servers() {
    local node
    for node in $(known_nodes); do
        echo "    server $node $(address_of "$node"):5443 verifyhost $node.$domain"
    done
}

write_lb() {
    mkdir -p "$state/lb"
    cat "$pki/lb.pem" "$pki/lb.key" >"$pki/lb-bundle.pem"
    cat >"$state/lb/config" <<CONF
global
    maxconn 400
    log stdout format raw local0 notice
defaults
    mode http
    log global
    source $(address_of lb)
    option forwardfor
    timeout connect 3s
    timeout check 3s
    timeout client 2m
    timeout server 2m
    timeout tunnel 1h
    option redispatch 1
    option httpchk GET /readyz
    default-server ssl verify required ca-file "$pki/ca.pem" check port 8443 check-ssl inter 3s fastinter 250ms downinter 1s fall 2 rise 1
    default-server on-marked-down shutdown-sessions
listen login
    bind $(address_of lb):$login_port ssl crt "$pki/lb-bundle.pem"
    server t1 $(address_of t1):$login_port verifyhost t1.$domain
listen chat
    bind $(address_of lb):$chat_port ssl crt "$pki/lb-bundle.pem"
    balance first
    option httpchk
    http-check send meth GET uri-lf %[nbsrv(quorum),iif(/readyz?majority,/readyz)]
$(lb_servers)
backend quorum
    option httpchk GET /readyz/raft
    default-server inter 2s fastinter 1s fall 1 rise 3
$(lb_servers)
CONF
}

start_lb() {
    launch lb /usr/sbin/haproxy -db -f "$state/lb/config"
}

step_balancer() {
    local node
    begin balancer
    write_lb
    start_process lb
    for node in n1 t1; do
        run_on $node edge update --load-balancer "$(address_of lb)" --proxy-protocol xmpp --forwarded-for
    done
    run_on n1 setting set web.public_url "$(public_url $chat_port)"
    run_on t1 setting set web.public_url "$(public_url $login_port)"
    run_on n1 telephony sync t1
    finish "HAProxy at $(public_url $chat_port)"
}

# ---- Configuration --------------------------------------------------------------------
# Adds an object, or updates it on a later run. Secrets are read from standard input.
put() { # NODE NOUN NAME OPTION...
    local verb=add
    ! ctl_on "$1" "$2" show "$3" >/dev/null 2>&1 || verb=update
    run_on "$1" "$2" $verb "${@:3}" <<<"$password"
}

run_on() { # NODE ARGUMENTS...; the step's log shows the command
    echo "$1\$ presencectl ${*:2}" >>"${step_log:?}"
    quietly ctl_on "$@"
}

# The default reserve, 5 % of the disk, is more than a well-filled laptop has free.
lower_disk_reserve() { # NODE
    wait_until ctl_on "$1" setting set replication.disk_reserve 256MiB
}

# The demo's short password breaks every rule.
allow_short_passwords() { # NODE
    run_on "$1" setting set password.length_min 0
    run_on "$1" setting set password.admin_length_min 0
    run_on "$1" setting set password.reject_name false
    run_on "$1" setting set password.reject_common false
}

# A demo needs no backup. A cluster of one node has no other clock to confirm its time, so after
# a month's pause it would warn for a day.
prepare_checks() { # NODE
    run_on "$1" setting set backup.warning_days 0
    confirm_time "$1"
}

confirm_time() { # NODE
    ctl_on "$1" cluster time >/dev/null 2>&1 || ctl_on "$1" cluster confirm-time --yes >/dev/null
}

# What a client needs from its home cluster: a service profile and tokens.
configure_login() { # NODE
    local node secondary=() pages=(--redirect-uri "$(public_url $chat_port)/chat/")
    put "$1" ucservice imp-publisher --host "$(address_of n1)"
    if is_known n2; then
        put "$1" ucservice imp-subscriber --host "$(address_of n2)"
        secondary=(--im-secondary imp-subscriber)
    fi
    put "$1" profile central-imp --im-primary imp-publisher "${secondary[@]}" --default
    run_on "$1" setting set oauth.enabled true
    put "$1" oauthclient demo-client --redirect-uri http://127.0.0.1/callback
    for node in $(known_nodes); do
        pages+=(--redirect-uri "https://$(address_of "$node"):5443/chat/")
    done
    put "$1" oauthclient web-chat --description 'Web chat' "${pages[@]}"
    put "$1" appuser axl --role axl --password-stdin
}

# Makes the users members of a room, and has them write there and to each other, once.
seed_messages() { # ADDRESS...
    local room=lounge@conference.$domain one
    [ ! -f "$state/n1/seeded-$1" ] || return 0
    ctl_on n1 room show "$room" >/dev/null 2>&1 ||
        run_on n1 room add "$room" "$1" --name Lounge
    for one; do
        [ "$one" = "alice@$domain" ] || run_on n1 room affiliate "$room" "$one" member
    done
    quietly ./deploy/demo_seed "$(address_of n1)" "$pki/ca.pem" "$password" "$room" "$@"
    touch "$state/n1/seeded-$1"
}

sync_users() { # NODE TEMPLATE
    put "$1" ldap corporate --server "$(ldap_uri)" --ca-certificate "$pki/ca.pem" \
        --bind-dn "cn=admin,$ldap_suffix" --bind-password-stdin \
        --search-base "ou=people,$ldap_suffix" --template "$2"
    run_on "$1" ldap sync corporate
    run_on "$1" ldapauth update --enabled
}

step_directory() {
    local one
    begin directory
    write_ldap
    start_process ldap
    run_on n1 setting set directory.im_address_scheme directory-uri
    for one in "${ldap_domains[@]}"; do
        put n1 domain "$one" --authentication ldap
    done
    put n1 template im-users --home-cluster --im-enabled
    sync_users n1 im-users
    run_on n1 user link erin frank
    seed_messages "erin@${ldap_domains[0]}" "frank@${ldap_domains[1]}"
    finish "erin frank, synced from $(ldap_uri)"
}

# A new cluster generates its token keys in the background.
has_token_keys() { # NODE
    ctl_on "$1" oauth keys | grep 'this cluster'
}

step_telephony() {
    begin telephony
    if [ ! -f "$state/t1/member" ]; then
        run_on t1 cluster init --domain "$domain"
        touch "$state/t1/member"
    fi
    lower_disk_reserve t1
    wait_until ctl_on t1 cluster status
    prepare_checks t1
    allow_short_passwords t1
    configure_login t1
    put t1 template phone-users --home-cluster --im-enabled=false --service-profile central-imp
    sync_users t1 phone-users
    wait_until has_token_keys n1
    wait_until has_token_keys t1
    run_on t1 bulk update --where ldap_directory=corporate --publish-phone-presence
    put t1 line 1001 --user erin --device SEP000000001001
    put t1 line 1002 --user frank --device SEP000000001002
    put n1 telephony t1 --address "$(address_of t1)" --ca-certificate "$pki/ca.pem" \
        --axl-user axl --axl-password-stdin --phone-presence
    run_on n1 telephony sync t1

    write_dns
    stop_node dns TERM
    start_process dns
    run_on n1 setting set dns.servers "$(dns_server)"
    run_on n1 setting set check.ignored_hosts --default
    run_on t1 setting set dns.servers "$(dns_server)"
    finish "t1 with UDS, OAuth and phones, DNS $(dns_server)"
}

has_learned() { # CLUSTER; whether the central cluster has its keys from the hub
    ctl_on n1 telephony sync t1 && ctl_on n1 telephony list | grep -E "^$1 .* Synchronized "
}

knows_cluster() { # NODE CLUSTER
    ctl_on "$1" ils status | grep -E "^$2 .* Up to Date "
}

# t1 becomes the hub. The central cluster learns t2 from it.
step_ils() {
    local tls=(--use-tls --ca-certificate "$pki/ca.pem")
    begin ils
    if [ ! -f "$state/t2/member" ]; then
        run_on t2 cluster init --domain "$domain"
        touch "$state/t2/member"
    fi
    lower_disk_reserve t2
    wait_until ctl_on t2 cluster status
    prepare_checks t2
    allow_short_passwords t2
    configure_login t2
    run_on t2 setting set dns.servers "$(dns_server)"
    put t2 user heidi --im-enabled=false --directory-uri "heidi@$domain" --password-stdin
    put n1 user heidi --directory-uri "heidi@$domain" --password-stdin
    run_on n1 user link alice heidi
    wait_until has_token_keys t2

    run_on t1 setting set cluster.id t1
    run_on t2 setting set cluster.id t2
    run_on t1 ils update --role hub "${tls[@]}"
    run_on t2 ils update --role spoke --registration-server "$(address_of t1)" "${tls[@]}"
    wait_until knows_cluster t1 t2
    wait_until knows_cluster t2 t1
    wait_until has_learned t2

    write_dns
    stop_node dns TERM
    start_process dns
    finish "hub t1, spoke t2 with heidi@$domain"
}

is_peered() { # NODE PEER; up, and with nothing queued
    ctl_on "$1" peer list | grep -E "^$2 +up +[0-9]+ +0 "
}

step_peer() {
    begin peer
    if [ ! -f "$state/p1/member" ]; then
        run_on p1 cluster init --domain "$domain"
        touch "$state/p1/member"
    fi
    lower_disk_reserve p1
    wait_until ctl_on p1 cluster status
    prepare_checks p1
    allow_short_passwords p1
    run_on p1 setting set check.ignored_hosts "$domain"
    ctl_on p1 user show grace >/dev/null 2>&1 || run_on p1 user add grace --password-stdin <<<"$password"
    run_on p1 user update grace --first-name Grace --last-name Example
    if ! ctl_on p1 peer show central >/dev/null 2>&1; then
        ctl_on n1 peer token p1 2>>"$step_log" >"$state/token" || run_on n1 peer token p1
        run_on p1 peer add "$(address_of n1)" --name central --token - <"$state/token"
        rm "$state/token"
    fi
    wait_until is_peered n1 p1
    wait_until is_peered p1 central
    run_on n1 user link alice grace
    run_on p1 user link grace alice
    finish "p1 with grace@$domain, a contact of alice"
}

call() { # USER on|off
    local line_state
    case ${2:-} in
    on) line_state=busy ;;
    off) line_state=idle ;;
    *) die "usage: ./deploy/demo call USER on|off (erin and frank have phones)" ;;
    esac
    is_known t1 || die "phones need the telephony cluster: ./deploy/demo up"
    pid_of t1 >/dev/null || die "t1 is not running: ./deploy/demo start t1"
    ctl_on t1 line state "$1" $line_state
    local sessions
    if sessions=$(ctl session list "$1" -o json 2>/dev/null) && [[ $sessions != *'"resource"'* ]]; then
        echo "$1 is signed out, so contacts do not see the phone's state until $1 signs in"
    fi
}

login() { # USER
    local node options=()
    for node in $(known_nodes); do
        options+=(--server "$(address_of "$node")")
    done
    [ ${#options[@]} -gt 0 ] || die "nothing is running yet: ./deploy/demo"
    if is_known dns; then
        options+=(--dns-server "$(dns_server)")
        [[ $1 == *@* ]] || options+=(--domain "$domain")
    fi
    exec "${bin:?}/presencectl" login test --client-id demo-client --ca "$pki/ca.pem" \
        "${options[@]}" --password-stdin -- "$1" <<<"$password"
}
