# SPDX-License-Identifier: Apache-2.0
"""An ejabberd cluster on loopback, on replicated Mnesia tables or on one shared PostgreSQL.

Each node's Erlang distribution listens on a fixed port of the node's own address, so no epmd runs.
The nodes are configured like the `daily` row of the one-node benchmark, but may use all cores.
"""
import secrets
import signal

from accounts import DOMAIN, ITERATIONS, SALT, base64_text, verifier
from ejabberd import SCHEMA, Ejabberd
from machine import CORES, Daemon, answers, wait_until
from nodes import GROUP
from postgres import Postgres
from under_test import PORT

DISTRIBUTION_PORT = 5210
FIRST_THIRD = 20  # of the nodes' addresses
STORED, SERVER = map(base64_text, verifier())


def mnesia_accounts(users, group):
    """Erlang expressions that write the accounts and rosters as ejabberd's own records."""
    return f"""ok = mnesia:wait_for_tables([passwd, roster], 30000),
        D = <<"{DOMAIN}">>, U = fun(N) -> <<"u", (integer_to_binary(N))/binary>> end,
        [mnesia:dirty_write({{passwd, {{U(N), D}}, {{scram, <<"{STORED}">>, <<"{SERVER}">>,
            <<"{base64_text(SALT)}">>, sha256, {ITERATIONS}}}}}) || N <- lists:seq(0, {users - 1})],
        [mnesia:dirty_write({{roster, {{U(N), D, {{U(M), D, <<>>}}}}, {{U(N), D}},
            {{U(M), D, <<>>}}, <<>>, both, none, [], <<>>, []}})
            || N <- lists:seq(0, {users - 1}), K <- lists:seq(0, {group - 1}),
               M <- [N - N rem {group} + K], M =/= N],
        mnesia:dump_log()"""


def sql_accounts(users, group):
    return f"""INSERT INTO users (username, password, serverkey, salt, iterationcount)
        SELECT 'u' || n, 'sha256:{STORED}', '{SERVER}', '{base64_text(SALT)}', {ITERATIONS}
        FROM generate_series(0, {users - 1}) n;
        INSERT INTO rosterusers
            (username, jid, nick, subscription, ask, askmessage, server, subscribe, type)
        SELECT 'u' || n, 'u' || (n - n % {group} + k) || '@{DOMAIN}', '', 'B', 'N', '', 'N', '',
            'item'
        FROM generate_series(0, {users - 1}) n, generate_series(0, {group - 1}) k
        WHERE k <> n % {group};
        VACUUM ANALYZE;"""


class Member(Ejabberd):
    ports = (PORT, DISTRIBUTION_PORT)

    def __init__(self, cluster, number):
        self.third, self.storage = FIRST_THIRD + number, cluster.storage
        super().__init__(cluster.place, "daily")
        self.cluster, self.postgres = cluster, cluster.postgres
        self.home = cluster.home / str(number)
        self.modules = cluster.modules
        self.node = f"ejabberd@{self.address}"

    def daemon(self, command, **options):
        return self.cluster.daemon(command, **options)

    def start_with(self, expressions):
        """Starts the node, and waits until it has evaluated the expressions and serves."""
        (self.home / "mnesia").mkdir(parents=True)
        cookie, done = self.home / ".erlang.cookie", self.home / "done"
        cookie.touch(0o600)
        cookie.write_text(self.cluster.cookie)
        daemon = self.erlang(self.home, (
            "+zdbbl", 262144,  # KB; ejabberd drops stanzas to a node whose buffer is full
            "-name", self.node, "-start_epmd", "false", "-erl_epmd_port", DISTRIBUTION_PORT,
            "-kernel", "inet_dist_use_interface", f"{{{self.address.replace('.', ',')}}}",
            "-eval", " ".join(f'{expressions}, file:write_file("{done}", <<>>).'.split())))
        wait_until(f"{self.node} serves", lambda: done.exists() and answers(self.address, PORT),
                   daemon, 120)


class EjabberdCluster:
    """storage is `mnesia` or `pg`. Every account has the others of its group as contacts."""

    kind = "ejabberd"

    def __init__(self, place, storage, count, group=GROUP, modules=""):
        self.place, self.storage, self.group, self.modules = place, storage, group, modules
        self.name = f"ejabberd-{storage}"
        self.home = place.folder / self.name
        self.home.mkdir(mode=0o755)
        self.cookie, self.daemons = secrets.token_hex(16), []
        self.postgres = Postgres(self) if storage == "pg" else None
        self.members = [Member(self, number) for number in range(count)]
        self.address = ",".join(member.address for member in self.members)
        try:
            self.start()
        except BaseException:
            self.close()
            raise

    def daemon(self, command, **options):
        self.daemons.append(Daemon(command, self.home / "log", cores=CORES, **options))
        return self.daemons[-1]

    def start(self):
        first, *others = self.members
        if self.postgres:
            self.postgres.create(self.home / "pg")
            self.postgres.start(self.home / "pg", is_synchronous=False)
            self.postgres.sql("CREATE DATABASE ejabberd")
            accounts = sql_accounts(self.place.users, self.group)
            self.postgres.sql(SCHEMA.read_text() + accounts, "ejabberd")
        first.start_with(
            "ok" if self.postgres else mnesia_accounts(self.place.users, self.group))
        for size, member in enumerate(others, 2):
            member.start_with(f"ejabberd_cluster:join('{first.node}'),"
                              f"{size} = length(ejabberd_cluster:get_nodes())")

    def pids(self):
        return [daemon.pid for daemon in self.daemons]

    def close(self):
        """PostgreSQL, the first, must release its shared memory; the nodes' data is not kept."""
        while self.daemons:
            daemon = self.daemons.pop()
            daemon.stop(signal.SIGINT if self.postgres and not self.daemons else signal.SIGKILL)
