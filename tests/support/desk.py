# SPDX-License-Identifier: Apache-2.0
"""A desk with a screen that nobody sees, for graphical clients. They run as an ordinary user, in a
mount namespace in which the DNS names the server and its authority is trusted: the machine itself
stays as it is. For root alone."""
import os
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

import cases
from cases import Skip, expect
from server import DOMAIN

NOBODY = 65534
PROGRAMS = ("Xvfb", "xdotool", "import", "dnsmasq", "dbus-daemon", "unshare")
SIZE = (960, 600)
# In the namespace: $1 folder with the files, $2 who to be, $3 another system or "", the command.
INSIDE = """for file in resolv.conf ssl/certs/ca-certificates.crt; do
    mount --bind "$1/${file##*/}" "$3/etc/$file" || exit
done
for folder in ${3:+/tmp /dev /proc}; do
    mount --rbind $folder "$3$folder" || exit
done
exec ${3:+chroot "$3"} setpriv --reuid "$2" --regid "$2" --clear-groups "${@:4}" """


class Desk:
    def __init__(self, server=None, root=""):
        """Without a server, it uses the machine's own DNS server and authorities.
        root: the folder of another Debian system, which has the programs."""
        self.root = root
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
        self.spawn("dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv",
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
        """Xvfb chooses a free display and tells its number."""
        read, write = os.pipe()
        width, height = SIZE
        self.spawn("Xvfb", "-displayfd", write, "-screen", 0, f"{width}x{height}x24", "-nolisten",
                   "tcp", pass_fds=[write])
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
            "unshare", "--mount", "bash", "-c", INSIDE, "desk", self.folder, NOBODY, self.root,
            *command, cwd=home, env={
                "PATH": os.environ["PATH"], "HOME": str(home), "XDG_RUNTIME_DIR": str(home),
                "LANG": "C.UTF-8", "DISPLAY": self.screen, "GSK_RENDERER": "cairo",
                "NO_AT_BRIDGE": "1", "DBUS_SESSION_BUS_ADDRESS": f"unix:path={home}/bus"})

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
