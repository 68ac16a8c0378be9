# SPDX-License-Identifier: Apache-2.0
"""ejabberd under test, on Mnesia or PostgreSQL.

One Erlang node without distribution: no name, no epmd, nothing listens but XMPP. TCP_NODELAY
is ejabberd's own default. The emulator sees one core and takes one scheduler; busy waiting is
off, which lowers its CPU per operation and cost no throughput. No shaper, log at error.
"""
import signal
from pathlib import Path

from accounts import DOMAIN, ITERATIONS, PASSWORD, SALT, base64_text, names, verifier
from machine import Failed, wait_until
from postgres import Postgres
from under_test import PORT, UnderTest

SCHEMA = Path("/usr/share/ejabberd/sql/pg.sql")
OFFLINE_MAX = 100000

RELAY = """  mod_disco: {}
  mod_roster: {}
"""
DAILY = RELAY + """  mod_blocking: {}
  mod_carboncopy: {}
  mod_client_state: {}
  mod_mam:
    default: always
  mod_offline:
    access_max_user_messages: max_user_offline_messages
  mod_ping: {}
  mod_privacy: {}
  mod_stream_mgmt:
    max_resume_timeout: 300
    resume_timeout: 300
    resend_on_timeout: if_offline
    ack_timeout: 600
"""


class Ejabberd(UnderTest):
    kind, third = "ejabberd", 2
    modules = ""  # beyond those of its row

    def library(self):
        found = sorted(Path("/usr/lib").glob("*/ejabberd-*/ebin"))
        if not found:
            raise Failed("ejabberd is not installed: ./deploy/packages bench")
        return found[-1].parents[1]

    def configure(self, folder):
        has_sql = self.storage == "pg"
        database = (f"sql_type: pgsql\nsql_server: \"{self.postgres.address}\"\n"
                    "sql_database: ejabberd\nsql_username: postgres\nsql_password: \"\"\n"
                    "default_db: sql\n") if has_sql else "default_db: mnesia\n"
        secret = "plain" if self.row == "plain" else "scram"
        (folder / "ejabberd.yml").write_text(f"""hosts: [{DOMAIN}]
loglevel: error
certfiles: ["{self.pki}/server.all.pem"]
auth_method: {"sql" if has_sql else "mnesia"}
auth_password_format: {secret}
auth_scram_hash: sha256
disable_sasl_mechanisms: [digest-md5, X-OAUTH2]
{database}listen:
  -
    port: {PORT}
    ip: "{self.address}"
    module: ejabberd_c2s
    backlog: 1024
    max_stanza_size: 262144
    starttls: true
    starttls_required: true
shaper_rules:
  max_user_offline_messages:
    {OFFLINE_MAX}: all
  max_user_sessions:
    100: all
modules:
{RELAY if self.row in ("relay", "plain") else DAILY}{self.modules}""")
        return folder / "ejabberd.yml"

    def erlang(self, folder, extra=()):
        config = self.configure(folder)
        env = {"EJABBERD_CONFIG_PATH": str(config), "HOME": str(folder),
               "EJABBERD_LOG_PATH": str(self.home / "ejabberd.log"),
               "ERL_CRASH_DUMP": str(self.home / "crash.dump"),
               "ERL_CRASH_DUMP_SECONDS": "0", "ERL_LIBS": str(self.library())}
        return self.daemon(
            ["erl", "-noinput", "+K", "true", "+P", "250000", "+Q", "65536", "+sbwt", "none",
             "+sbwtdcpu", "none", "+sbwtdio", "none", "-mnesia", "dir",
             f'"{folder}/mnesia"', "-s", "ejabberd", *extra], env=env, folder=folder)

    def run(self):
        self.erlang(self.live)


class EjabberdMnesia(Ejabberd):
    storage = "mnesia"

    def provision(self):
        """The accounts are written as ejabberd_auth_mnesia's own records."""
        self.base.mkdir()
        (self.base / "mnesia").mkdir()
        done = self.base / "loaded"
        stored, server = map(base64_text, verifier())
        secret = (f'<<"{PASSWORD}">>' if self.row == "plain" else
                  f'{{scram,<<"{stored}">>,<<"{server}">>,<<"{base64_text(SALT)}">>,'
                  f'sha256,{ITERATIONS}}}')
        script = (f'ok=mnesia:wait_for_tables([passwd],30000),'
                  f'lists:foreach(fun(N)->ok=mnesia:dirty_write({{passwd,'
                  f'{{<<"u",(integer_to_binary(N))/binary>>,<<"{DOMAIN}">>}},{secret}}}) end,'
                  f'lists:seq(0,{self.place.users - 1})),mnesia:dump_log(),'
                  f'file:write_file("{done}",<<"ok">>).')
        daemon = self.erlang(self.base, ("-eval", script))
        wait_until("ejabberd took the accounts", done.exists, daemon)
        self.daemons.pop().stop(signal.SIGTERM)


def archive_sql(count):
    """Messages of u0 to u1 as mod_mam_sql keeps them, once for each of the two."""
    body = "'message ' || n || repeat(' x', 90)"
    head = f"<message to=''u1@{DOMAIN}'' from=''u0@{DOMAIN}/bench'' type=''chat'' id=''a"
    xml = (f"'{head}' || n || '''' || ' xmlns=''jabber:client''><body>' || {body} || "
           "'</body></message>'")
    rows = "".join(
        "INSERT INTO archive (username, timestamp, peer, bare_peer, xml, txt, kind, nick) "
        f"SELECT '{user}', 1700000000000000 + n * 1000, '{peer}@{DOMAIN}', '{peer}@{DOMAIN}', "
        f"{xml}, {body}, 'chat', '' FROM generate_series(1, {count}) n;\n"
        for user, peer in (("u0", "u1"), ("u1", "u0")))
    return rows + "VACUUM ANALYZE archive;"


class EjabberdPg(Ejabberd):
    storage = "pg"

    def __init__(self, place, row):
        super().__init__(place, row)
        self.postgres = Postgres(self)

    def provision(self):
        self.base.mkdir()
        (self.base / "mnesia").mkdir()
        self.base.chmod(0o755)
        self.postgres.create(self.base / "pg")
        self.postgres.start(self.base / "pg", False)
        self.postgres.sql("CREATE DATABASE ejabberd")
        stored, server = map(base64_text, verifier())
        rows = ",".join(f"('{name}','sha256:{stored}','{server}','{base64_text(SALT)}',"
                        f"{ITERATIONS})" for name in names(self.place.users))
        self.postgres.sql(SCHEMA.read_text(), "ejabberd")
        self.postgres.sql("INSERT INTO users (username, password, serverkey, salt, "
                          f"iterationcount) VALUES {rows};\nVACUUM ANALYZE;", "ejabberd")
        self.daemons.pop().stop(signal.SIGINT)

    def run(self):
        self.postgres.start(self.live / "pg", self.row == "durable")
        if self.archive_count:
            self.postgres.sql(archive_sql(self.archive_count), "ejabberd")
        super().run()

    def stop(self):
        while len(self.daemons) > 1:
            self.daemons.pop().stop()
        if self.daemons:
            self.daemons[0].stop(signal.SIGINT)  # fast: do not wait for clients
        super().stop()
