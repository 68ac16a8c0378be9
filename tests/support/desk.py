# SPDX-License-Identifier: Apache-2.0
"""A desk with a screen that nobody sees, for graphical clients. They run as an ordinary user, in a
mount namespace in which the DNS names the server and its authority is trusted: the machine itself
stays as it is. For root alone."""
import json
import os
import shutil
import sqlite3
import subprocess
import tempfile
import time
import uuid
from pathlib import Path

import cases
from cases import Skip, expect
from server import DOMAIN, PASSWORD

NOBODY = 65534
PROGRAMS = ("Xvfb", "xdotool", "import", "dnsmasq", "dbus-daemon", "unshare")
LIMIT_S = 60
GAJIM_SCHEMA = 5  # PRAGMA user_version of the settings that Gajim 1.7 reads
SIZE = (960, 600)
# In the namespace: $1 folder with the files, $2 who to be, $3 another system or "", the command.
INSIDE = """for file in resolv.conf ssl/certs/ca-certificates.crt; do
    mount --bind "$1/${file##*/}" "$3/etc/$file" || exit
done
for folder in ${3:+/tmp /dev /proc}; do
    mount --rbind $folder "$3$folder" || exit
done
exec ${3:+chroot "$3"} setpriv --reuid "$2" --regid "$2" --clear-groups "${@:4}" """


def give(folder):
    for path in [folder, *folder.rglob("*")]:
        os.chown(path, NOBODY, NOBODY)


class Desk:
    def __init__(self, server=None, root="", place=()):
        """Without a server, it uses the machine's own DNS server and authorities.
        root: the folder of another Debian system, which has the programs.
        place: begins the programs' command lines, as Network.inside() does."""
        self.root, self.place = root, place
        missing = [p for p in PROGRAMS if not shutil.which(p)]
        if missing or os.geteuid():
            raise Skip(f"as root, install {' '.join(missing) or 'nothing more'}: "
                       "./deploy/packages desktop")
        self.folder = Path(tempfile.mkdtemp(prefix="presenced-desk-"))
        self.folder.chmod(0o755)
        self.processes = []
        if server:
            self.point_at(server)
        else:
            for file in ("/etc/resolv.conf", "/etc/ssl/certs/ca-certificates.crt"):
                shutil.copy(file, self.folder)
        self.screen = self.start_screen()

    def point_at(self, server):
        (self.folder / "resolv.conf").write_text(f"nameserver {server.address}\n")
        trusted = Path("/etc/ssl/certs/ca-certificates.crt").read_text()
        (self.folder / "ca-certificates.crt").write_text(
            trusted + (server.pki / "ca.pem").read_text())
        place = server.network.inside(server.address) if server.network else []
        self.spawn(*place, "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv",
                   "--no-hosts", "--user=root", "--pid-file=", "--bind-interfaces",
                   f"--listen-address={server.address}", f"--address=/{DOMAIN}/{server.address}",
                   f"--srv-host=_xmpp-client._tcp.{DOMAIN},{DOMAIN},5222")

    def spawn(self, *command, **options):
        with open(self.folder / "log", "ab") as log:
            process = subprocess.Popen([*map(str, command)], stdin=subprocess.DEVNULL, stdout=log,
                                       stderr=log, start_new_session=True, **options)
        self.processes.append(process)
        return process

    def start_screen(self):
        """Xvfb chooses a free display and tells its number. Without -noreset, it restarts when its
        last client leaves, and drops a program that is just connecting."""
        read, write = os.pipe()
        width, height = SIZE
        self.spawn("Xvfb", "-displayfd", write, "-screen", 0, f"{width}x{height}x24", "-nolisten",
                   "tcp", "-noreset", pass_fds=[write])
        os.close(write)
        with os.fdopen(read) as told:
            number = told.readline().strip()
        expect(number, "Xvfb does not start")
        return f":{number}"

    def home(self, name):
        """A user's folder; it has the address of his own message bus."""
        home = self.folder / name
        if not home.exists():
            home.mkdir()
            os.chown(home, NOBODY, NOBODY)
            home.chmod(0o700)
            self.run(name, "dbus-daemon", "--session", "--nofork", f"--address=unix:path={home}/bus")
            cases.wait_for("message bus", (home / "bus").exists)
        return home

    def run(self, name, *command):
        """Starts a program as somebody at the desk."""
        home = self.home(name)
        return self.spawn(
            *self.place, "unshare", "--mount", "bash", "-c", INSIDE, "desk", self.folder, NOBODY,
            self.root, *command, cwd=home, env={
                "PATH": os.environ["PATH"], "HOME": str(home), "XDG_RUNTIME_DIR": str(home),
                "LANG": "C.UTF-8", "DISPLAY": self.screen, "GSK_RENDERER": "cairo",
                "NO_AT_BRIDGE": "1", "DBUS_SESSION_BUS_ADDRESS": f"unix:path={home}/bus"})

    def dino_store(self, name):
        return sqlite3.connect(self.home(name) / ".local/share/dino/dino.db", timeout=LIMIT_S)

    def start_dino(self, name, contact, encryption=0):
        """With one open chat. Dino makes its tables at its first start; an account is a row.
        Dino aborts if anyone holds a lock on its database while it starts."""
        first = self.run(name, "dino-im")
        cases.wait_for("Dino's window", lambda: self.windows("Dino"), LIMIT_S)
        first.terminate()
        first.wait(LIMIT_S)
        with self.dino_store(name) as store:
            store.execute("INSERT INTO account (bare_jid, resourcepart, password, alias, enabled) "
                          "VALUES (?, 'dino', ?, ?, 1)",
                          (f"{name}@{DOMAIN}", PASSWORD.format(name), name.title()))
            store.execute("INSERT INTO jid (bare_jid) VALUES (?)", [contact])
            store.execute("INSERT INTO conversation (account_id, jid_id, active, last_active, type, "
                          "encryption, read_up_to, notification, send_typing, send_marker) "
                          "SELECT 1, id, 1, 1, 0, ?, -1, 0, 0, 0 FROM jid", [encryption])
        store.close()
        give(self.home(name) / ".local")
        self.run(name, "dino-im")

    def start_gajim(self, name: str, address: str, password: str, chats: dict[str, str]) -> None:
        """chats: the open ones, each a "chat", which uses OMEMO, or a "groupchat"."""
        folder = self.home(name) / ".config/gajim"
        folder.mkdir(parents=True)
        opened = [{"account": name, "jid": {"__type": "JID", "value": jid}, "type": kind,
                   "pinned": False, "position": -1} for jid, kind in chats.items()]
        rows = {"app": {"remote_control": True, "use_keyring": False, "check_for_update": False,
                        "plugins_update_check": False, "sounds_on": False,
                        "show_notifications": False, "show_trayicon": False,
                        "show_subject_on_join": False},
                "soundevents": {}, "status_presets": {}, "proxies": {},
                "plugins": {"omemo": {"active": True}},
                "workspaces": {str(uuid.uuid4()): {"name": "Tea", "color": "rgb(90,60,140)",
                                                   "avatar_sha": "", "chats": opened}}}
        user, _, domain = address.partition("@")
        account = {"account": {"name": user, "hostname": domain, "active": True, "savepass": True,
                               "password": password, "account_label": name.title()},
                   "contact": {jid: {"encryption": "OMEMO"}
                               for jid, kind in chats.items() if kind == "chat"},
                   "group_chat": {}}
        with sqlite3.connect(folder / "settings.sqlite") as store:
            store.execute("CREATE TABLE settings (name TEXT UNIQUE, settings TEXT)")
            store.execute("CREATE TABLE account_settings (account TEXT UNIQUE, settings TEXT)")
            store.executemany("INSERT INTO settings VALUES (?, ?)",
                              [(key, json.dumps(row)) for key, row in rows.items()])
            store.execute("INSERT INTO account_settings VALUES (?, ?)", [name, json.dumps(account)])
            store.execute(f"PRAGMA user_version={GAJIM_SCHEMA}")
        give(self.home(name))
        self.run(name, "gajim")

    def gajim_has(self, name: str, text: str, chat: str) -> list[tuple[str]]:
        """What else Gajim has kept with a message of a chat, such as its encryption."""
        path = self.home(name) / ".local/share/gajim/logs.db"
        with sqlite3.connect(path, timeout=LIMIT_S) as store:
            return store.execute("SELECT additional_data FROM logs JOIN jids USING (jid_id) "
                                 "WHERE message = ? AND jid = ?", [text, chat]).fetchall()

    def xdotool(self, *words):
        return subprocess.run(["xdotool", *map(str, words)], text=True, capture_output=True,
                              check=False, env={**os.environ, "DISPLAY": self.screen}).stdout

    def windows(self, name):
        return self.xdotool("search", "--onlyvisible", "--name", name).split()

    def front(self, name):
        """Brings a window to the front, as large as the screen, and gives it the keyboard."""
        for window in self.windows(name):
            self.xdotool("windowmove", window, 0, 0, "windowsize", window, *SIZE,
                         "windowraise", window, "windowfocus", "--sync", window)
        time.sleep(1)  # it paints when it finds the time; no result depends on it

    def click(self, x, y):
        self.xdotool("mousemove", x, y, "click", 1)

    def colour_at(self, x, y):
        """Red, green and blue."""
        return list(subprocess.check_output(
            ["import", "-silent", "-window", "root", "-crop", f"1x1+{x}+{y}", "-depth", "8", "rgb:-"],
            env={**os.environ, "DISPLAY": self.screen}))

    def picture(self, path):
        subprocess.run(["import", "-window", "root", "+dither", "-colors", "64", f"PNG8:{path}"],
                       check=True, env={**os.environ, "DISPLAY": self.screen})

    def close(self):
        for process in reversed(self.processes):
            try:
                os.killpg(process.pid, 15)  # the session it began
            except ProcessLookupError:
                pass
        for process in self.processes:
            process.wait(20)
        if not os.environ.get("PRESENCED_KEEP"):
            shutil.rmtree(self.folder)
