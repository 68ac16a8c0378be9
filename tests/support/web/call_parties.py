# SPDX-License-Identifier: Apache-2.0
"""The parties of a call, with one interface: the web client in a browser, and Dino.

Each camera and each screen has one colour, so that the other party can tell which of them it shows.
In a browser they are canvases, and the microphone is the browser's own fake device. Dino has
PulseAudio's null sink, and the camera and the microphone of call_devices.c.
PRESENCED_PICTURES=FOLDER keeps Dino's screen after a failure.
"""

import array
import json
import os
import pathlib
import subprocess

from cases import expect, wait_for
from desk import SIZE, Desk, give
from server import DOMAIN, ROOT
from web import web_client as chat
from web.browser import Page

LIMIT_S = 45
CAMERA, SCREEN = "camera", "screen"
COLOURS = {CAMERA: (0, 0, 255), SCREEN: (255, 0, 255)}
COLOUR_TOLERANCE = 70
BROWSER_OPTIONS = [
    "--use-fake-device-for-media-stream",
    "--use-fake-ui-for-media-stream",
    "media.navigator.streams.fake=true",
    "media.navigator.permission.disabled=true",
    "media.peerconnection.ice.obfuscate_host_addresses=false",
]
# It keeps the last connection, all tracks, and the warnings about changes that were undone.
DEVICES = f"""{{
  const devices = navigator.mediaDevices;
  const open = devices.getUserMedia.bind(devices);
  const paint = (colour) => {{
    const canvas = Object.assign(document.createElement("canvas"), {{ width: 320, height: 240 }});
    const context = canvas.getContext("2d");
    const stream = canvas.captureStream();
    const timer = setInterval(() => {{
      if (!stream.active) clearInterval(timer);
      context.fillStyle = `rgb(${{colour}})`;
      context.fillRect(0, 0, 320, 240);
      context.fillStyle = "white";
      context.fillRect(Date.now() / 20 % 320, 0, 20, 20);
    }}, 100);
    return stream;
  }};
  const keep = (stream) => (tracks.push(...stream.getTracks()), stream);
  Object.assign(window, {{ tracks: [], undone: [], hasMicrophone: true }});
  devices.getDisplayMedia = async () => keep(paint({list(COLOURS[SCREEN])}));
  devices.getUserMedia = async ({{ audio }}) => {{
    if (audio && !hasMicrophone) throw new DOMException("", "NotFoundError");
    return keep(audio ? await open({{ audio }}) : paint({list(COLOURS[CAMERA])}));
  }};
  window.RTCPeerConnection = class extends RTCPeerConnection {{
    constructor(options) {{ window.connection = super(options); }}
  }};
  console.warn = (...words) => undone.push(words.join(" "));
}}; 0"""
RECEIVED = """connection.getStats().then((report) => {
  const sum = (kind, name) => [...report.values()]
    .filter((one) => one.type === "inbound-rtp" && one.kind === kind)
    .reduce((total, one) => total + (one[name] ?? 0), 0);
  return { audio: sum("audio", "packetsReceived"), video: sum("video", "framesDecoded") };
})"""
CENTRE = """(() => {
  const video = document.querySelector("#remote-video:not([hidden])");
  if (!video) return null;
  const context = document.createElement("canvas").getContext("2d");
  context.drawImage(video, 0, 0, 9, 9);
  return [...context.getImageData(4, 4, 1, 1).data.slice(0, 3)];
})()"""
STATE = """window.connection?.getStats().then((report) => [
  ...connection.getTransceivers().map((one) => [one.mid, one.direction, one.currentDirection]),
  ...[...report.values()].filter(({ type }) => /^(in|out)bound-rtp/.test(type)).map((one) =>
    [one.type, one.kind, one.ssrc, one.packetsReceived ?? one.packetsSent, one.framesDecoded]),
  ...[...report.values()].filter(({ nominated }) => nominated).map((one) =>
    [one.type, one.state, one.bytesReceived]),
])"""
DESCRIPTIONS = (
    "[window.connection?.localDescription?.sdp, window.connection?.remoteDescription?.sdp]"
)
PULSEAUDIO = [
    *("pulseaudio", "-n", "--exit-idle-time=-1", "--disable-shm", "--realtime=no"),
    "--load=module-native-protocol-unix",
    "--load=module-null-sink sink_name=speaker rate=48000 channels=1 norewinds=1",
]
AUDIBLE = 300  # of a 16-bit sample
# The places of Dino 0.5's buttons.
CALL_MENU, AUDIO_CALL, VIDEO_CALL = (738, 28), (738, 86), (738, 112)
MENU_BORDER, BORDER_GREY = (738, 134), [225, 225, 225]
CAMERA_BUTTON, HANG_UP_BUTTON = (480, 555), (550, 555)
# A pixel of the hang-up button beside its icon: light while shown, unlike any test video.
HANG_UP_EDGE, BUTTON_BRIGHTNESS_MIN = (535, 555), 180


def source_of(colour: list[int]) -> str | None:
    for source, own in COLOURS.items():
        if all(abs(a - b) < COLOUR_TOLERANCE for a, b in zip(own, colour, strict=True)):
            return source
    return None


def install_devices(folder: pathlib.Path) -> None:
    folder.mkdir(parents=True)
    flags = subprocess.check_output(["pkg-config", "--cflags", "--libs", "gstreamer-1.0"]).split()
    source, plugin = ROOT / "tests/interop/call_devices.c", folder / "libgstcalldevices.so"
    subprocess.run(["cc", "-shared", "-fPIC", source, "-o", plugin, *flags], check=True)


class WebParty:
    sources: tuple[str, ...] = (CAMERA, SCREEN)

    def __init__(self, page: Page, jid: str) -> None:
        self.page, self.jid = page, jid
        page.evaluate(DEVICES)

    def call(self, jid: str, source: str | None = None) -> None:
        labels = {None: "Voice call", CAMERA: "Video call", SCREEN: "Share the screen"}
        chat.open_chat(self.page, jid)
        self.page.press(".heading", labels[source])

    def answer(self, has_camera: bool = False) -> None:
        self.page.press("#call", "With video" if has_camera else "Answer")

    def toggle(self, source: str) -> None:
        self.page.press("#call", "Camera" if source == CAMERA else "Share the screen")

    def hang_up(self) -> None:
        self.page.press("#call", "Hang up")

    def receives(self, media: str, count: int) -> None:
        """So many further packets of audio, or frames of video."""
        self.page.see("#call [role=timer]", "")
        wanted = self.page.evaluate(RECEIVED)[media] + count
        wait_for(
            f"{media} at {self.jid}", lambda: self.page.evaluate(RECEIVED)[media] >= wanted, LIMIT_S
        )

    def hears(self) -> None:
        self.receives("audio", 10)

    def sees(self, source: str | None) -> None:
        def is_shown() -> bool:
            colour = self.page.evaluate(CENTRE)
            return bool(colour and source_of(colour) == source) if source else colour is None

        wait_for(f"picture '{source}' at {self.jid}", is_shown, LIMIT_S)
        if source:
            self.receives("video", 3)

    def has_ended(self) -> None:
        """Without a problem, and without a change that was undone."""
        self.page.gone("#call", "")
        is_closed = self.page.evaluate("tracks.every((one) => one.readyState === 'ended')")
        expect(is_closed, "a device is open")
        undone = self.page.evaluate("undone.splice(0)")
        expect(not undone, undone)

    def describe(self) -> str:
        state = [
            self.page.texts("#call, .toasts"),
            self.page.evaluate("undone"),
            self.page.evaluate(STATE),
        ]
        descriptions = filter(None, self.page.evaluate(DESCRIPTIONS))
        return "\n".join([f"{self.jid}: {json.dumps(state)}", *descriptions])


class DinoParty:
    """It cannot share a screen."""

    sources: tuple[str, ...] = (CAMERA,)
    packages = (
        *("dino-im", "gstreamer1.0-plugins-good", "libglib2.0-bin"),
        *("pulseaudio", "pulseaudio-utils"),
    )

    def __init__(self, desktop: Desk, user: str, contact: str) -> None:
        self.desktop, self.user, self.jid = desktop, user, f"{user}@{DOMAIN}"
        self.call_id = 0
        self.home: pathlib.Path = desktop.home(user)
        desktop.run(user, *PULSEAUDIO)
        wait_for("PulseAudio", (self.home / "pulse/native").exists, LIMIT_S)
        install_devices(self.home / ".local/share/gstreamer-1.0/plugins")
        give(self.home / ".local")
        desktop.start_dino(user, contact)
        self.main_windows = wait_for("Dino's window", lambda: desktop.windows("Dino"), LIMIT_S)

    def next_call(self) -> int:
        """Waits for a new call, and returns its ID."""

        def read() -> int:
            with self.desktop.dino_store(self.user) as store:
                query = "SELECT max(id) FROM call WHERE id > ?"
                return int(store.execute(query, [self.call_id]).fetchone()[0] or 0)

        self.call_id = int(wait_for("call at Dino", read, LIMIT_S))
        return self.call_id

    def call_windows(self) -> set[str]:
        return set(self.desktop.windows("Dino")) - set(self.main_windows)

    def fill_screen(self, window: str) -> None:
        self.desktop.xdotool("windowmove", window, 0, 0, "windowsize", "--sync", window, *SIZE)
        self.desktop.xdotool("windowraise", window, "windowfocus", "--sync", window)

    def call(self, jid: str, source: str | None = None) -> None:
        self.desktop.front("Dino")
        self.desktop.click(*CALL_MENU)
        wait_for("the menu", lambda: self.desktop.colour_at(*MENU_BORDER) == BORDER_GREY, LIMIT_S)
        self.desktop.click(*(VIDEO_CALL if source else AUDIO_CALL))
        self.next_call()
        self.fill_screen(wait_for("the call's window", self.call_windows, LIMIT_S).pop())

    def answer(self, has_camera: bool = False) -> None:
        """With the action of its notification. Dino answers a video call with its camera."""
        action = f"[<(1, {self.next_call()})>]"
        command = "gdbus call -e -d im.dino.Dino -o /im/dino/Dino -m org.gtk.Actions.Activate"
        done = self.desktop.run(self.user, *command.split(), "accept-call", action, "{}")
        expect(done.wait(LIMIT_S) == 0, "Dino does not answer")
        self.fill_screen(wait_for("the call's window", self.call_windows, LIMIT_S).pop())

    def press(self, x: int, y: int) -> None:
        """Over video, the buttons appear when the pointer moves. An earlier click is lost."""

        def are_shown() -> bool:
            self.desktop.xdotool("mousemove", x, y - 100, "mousemove", x, y)
            return min(self.desktop.colour_at(*HANG_UP_EDGE)) > BUTTON_BRIGHTNESS_MIN

        wait_for("Dino's buttons", are_shown, LIMIT_S)
        self.desktop.click(x, y)

    def toggle(self, source: str) -> None:
        self.press(*CAMERA_BUTTON)

    def hang_up(self) -> None:
        self.press(*HANG_UP_BUTTON)

    def hears(self) -> None:
        """Its speaker plays something."""
        heard = self.home / "heard"
        heard.unlink(missing_ok=True)
        options = "--device=speaker.monitor --raw --format=s16ne --latency-msec=100"
        recorder = self.desktop.run(self.user, "parec", *options.split(), heard)

        def is_audible() -> bool:
            data = heard.read_bytes() if heard.exists() else b""
            return max(array.array("h", data[: len(data) // 2 * 2]), default=0) > AUDIBLE

        try:
            wait_for("audio at Dino", is_audible, LIMIT_S)
        finally:
            recorder.terminate()

    def sees(self, source: str | None) -> None:
        def is_shown() -> bool:
            return source_of(self.desktop.colour_at(SIZE[0] // 3, SIZE[1] // 2)) == source

        wait_for(f"picture '{source}' at Dino", is_shown, LIMIT_S)

    def has_ended(self) -> None:
        wait_for("the end of the call's window", lambda: not self.call_windows(), LIMIT_S)

    def describe(self) -> str:
        if folder := os.environ.get("PRESENCED_PICTURES"):
            self.desktop.picture(f"{folder}/{self.user}.png")
        log = (self.desktop.folder / "log").read_text(errors="replace").splitlines()
        with self.desktop.dino_store(self.user) as store:
            state = store.execute("SELECT state FROM call WHERE id = ?", [self.call_id]).fetchone()
        lines = [line for line in log if "(dino-im:" in line][-20:]
        return "\n".join([*lines, f"the call's state at Dino: {state}"])
