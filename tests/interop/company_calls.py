#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Calls of the web client in the example company: through coturn, with a failover, to StanzaJS."""

import contextlib
import functools
import json
import os
import pathlib
import subprocess
import sys
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from company.company_site import ADDRESSES, a_record, host
from company.deployment import Company
from company.stock_client import DRIVERS, STANZA
from javascript import library
from tools.manual import blocks
from web import web_client as chat
from web.browser import Browser, Page, tools

URL = chat.url(host("im1"))
SECRET = "the secret of the TURN server"
CAMERA, SCREEN = 96, 240  # widths; the fake camera is square, and the fake screen 4:3
DEVICES = ["--use-fake-device-for-media-stream=fps=5", "--use-fake-ui-for-media-stream"]
# Small pictures save CPU. The test keeps the last connection and all tracks.
OBSERVE = f"""if (navigator.mediaDevices) {{
  window.tracks = [];
  for (const [name, width] of [["getUserMedia", {CAMERA}], ["getDisplayMedia", {SCREEN}]]) {{
    const open = navigator.mediaDevices[name].bind(navigator.mediaDevices);
    navigator.mediaDevices[name] = async ({{ audio, video }}) => {{
      if (window.isBlocked) throw new DOMException("", "NotAllowedError");
      const size = {{ width, height: Math.min(width, 180), frameRate: 5 }};
      const stream = await open({{ audio, video: video && size }});
      tracks.push(...stream.getTracks());
      return stream;
    }};
  }}
  window.RTCPeerConnection = class extends RTCPeerConnection {{
    constructor(options) {{ window.connection = super(options); }}
  }};
}}"""
STATISTICS = """window.connection?.getStats().then((report) => {
  const find = (type, kind) => [...report.values()].find((s) => s.type === type && s.kind === kind);
  const pair = report.get(find("transport")?.selectedCandidatePairId);
  return {
    audio: find("inbound-rtp", "audio")?.packetsReceived,
    video: find("inbound-rtp", "video")?.framesDecoded,
    width: find("inbound-rtp", "video")?.frameWidth,
    path: report.get(pair?.localCandidateId)?.candidateType,
  };
}) ?? {}"""
started, relay = contextlib.ExitStack(), contextlib.ExitStack()


def start_coturn(site: Company) -> None:
    machine = site["turn"]
    options = f"""-n --no-cli --no-tls --no-dtls --use-auth-secret --realm example.com
        --listening-ip {machine.address} --relay-ip {machine.address} --pidfile turn.pid
        --db turn.db --log-file stdout"""
    command = [*machine.inside, "turnserver", *options.split(), "--static-auth-secret", SECRET]
    log = relay.enter_context((machine.folder / "turn.log").open("a"))
    relay.callback(relay.enter_context(subprocess.Popen(command, stdout=log, stderr=log)).kill)
    wait_for("coturn", lambda: ":3478" in machine.run("ss -lun"), 60)


@functools.cache
def company() -> Company:
    site = started.enter_context(Company("witness"))
    started.callback(relay.close)
    start_coturn(site)
    site.site.publish([a_record("turn.example.com", ADDRESSES["turn"])])
    (site["im1"].folder / "turn.secret").write_text(SECRET)
    site.follow(blocks("deploy/calls-and-uploads.md#TURN server")[0], "im1")
    site["im1"].ctl("setting", "set", "calls.relay_only", "true")
    return site


@functools.cache
def browser() -> Browser:
    return started.enter_context(contextlib.closing(Browser(company()["you"].inside, DEVICES)))


def address(name: str) -> str:
    return company().people[name].address


@contextlib.contextmanager
def page_of(name: str, other: str) -> Iterator[Page]:
    """It opens the chat with the other user by a link, which must outlast the OAuth login."""
    person = company().people[name]
    with browser().open_url(f"{URL}#xmpp:{address(other)}") as page:
        page.beforeLoad(OBSERVE)
        chat.log_in(page, person.user_id, person.password, stays=True)
        page.see(f"#conversation[data-jid='{address(other)}'] {chat.CURRENT}", "")
        try:
            yield page
        except AssertionError as error:
            error.add_note(f"{name}: {page.texts('#call, .call-line')} {page.evaluate(STATISTICS)}")
            raise


def receives(page: Page, *media: str) -> None:
    """New media arrive, through the TURN server."""
    before = page.evaluate(STATISTICS)

    def has_more() -> bool:
        now = page.evaluate(STATISTICS)
        is_more = all((now.get(kind) or 0) > (before.get(kind) or 0) + 3 for kind in media)
        return is_more and now["path"] == "relay"

    wait_for(f"{media} after {before}", has_more, 60)


def shows(page: Page, width: int | None) -> None:
    shown = "document.querySelector('#remote-video:not([hidden])')?.videoWidth"
    wait_for(f"a picture of width {width}", lambda: page.evaluate(shown) == width, 60)


def has_ended(page: Page, line: str) -> None:
    page.gone("#call .bar", "")
    wait_for(line, lambda: line in "".join(page.texts(".call-line")[-1:]), 60)
    expect(page.evaluate("tracks.every((one) => one.readyState === 'ended')"), "a device is open")


@case
def a_call_rings_everywhere_and_leaves_its_outcome() -> None:
    with page_of("sven", "tara") as sven, page_of("tara", "sven") as tara:
        tab = tara.new_tab(URL)
        tab.see(chat.READY, "")
        for ender, verb, lines in (
            (sven, "Hang up", ("Outgoing call · no answer", "Missed call")),
            (tab, "Decline", ("Outgoing call · declined", "Incoming call · declined")),
        ):
            sven.press(".heading", "Voice call")
            for page, text in ((tara, "Incoming call"), (tab, "Incoming call"), (sven, "Ringing")):
                page.see("#call", text)
            ender.press("#call", verb)
            has_ended(sven, lines[0])
            has_ended(tara, lines[1])
            tab.gone("#call", "")
        sven.press(".heading", "Voice call")
        tab.press("#call", "Answer")
        has_ended(tara, "Incoming call · answered")
        receives(sven, "audio")
        tab.press("#call", "Share the screen")  # the callee adds video
        shows(sven, SCREEN)
        sven.press("#call", "Camera")
        shows(tab, CAMERA)
        tab.visit("about:blank")
        has_ended(sven, "Outgoing call · 0:")
        has_ended(tara, "Incoming call · 0:")
        before = tara.texts(".call-line")
        tara.reload()
        has_ended(tara, "Incoming call · 0:")
        expect(tara.texts(".call-line")[:-1] == before[:-1] and not tara.texts("#call"), before)


@case
def crossing_calls_connect_and_outlast_a_restart_of_coturn() -> None:
    def press_at_once(label: str) -> None:
        """Neither page sends before both have made their request."""
        for page in (uma, vera):
            page.evaluate("""window.held = [], window.send ??= WebSocket.prototype.send,
                WebSocket.prototype.send = function (text) {
                  const pattern = held.length ? /^<(iq|message)/ : /<propose|content-add/;
                  if (pattern.test(text)) held.push([this, text]);
                  else send.call(this, text);
                }, 0""")
        for page in (uma, vera):
            page.click(chat.button(label))
        asked = "held.length"
        wait_for("requests", lambda: uma.evaluate(asked) and vera.evaluate(asked), 60)
        for page in (uma, vera):
            page.evaluate("WebSocket.prototype.send = send, held.forEach(([s, x]) => s.send(x))")

    with page_of("uma", "vera") as uma, page_of("vera", "uma") as vera:
        press_at_once("Voice call")
        receives(uma, "audio")
        press_at_once("Camera")
        for page in (uma, vera):
            shows(page, CAMERA)
        relay.close()
        start_coturn(company())
        uma.see("#call", "Reconnecting")
        for page in (uma, vera):
            receives(page, "audio", "video")
        uma.press("#call", "Hang up")
        has_ended(vera, ":")
        expect(len(vera.texts(".call-line")) == 1, vera.texts(".call-line"))


@case
def stanzajs_calls_and_is_called() -> None:
    modules = library("stanza-browser", STANZA, "events@3.3.0") / "node_modules"
    script = subprocess.check_output(
        [tools() / ".bin/esbuild", DRIVERS / "stanza_phone.mjs", "--bundle", "--log-level=error"],
        env={**os.environ, "NODE_PATH": str(modules)},
        text=True,
    )
    walt = company().people["walt"]
    with page_of("erin", "walt") as erin, browser().open_url(f"{URL}licenses.txt") as phone:
        phone.evaluate(f"{OBSERVE}; {script}")
        phone.evaluate(f"startPhone(...{json.dumps([walt.address, walt.password])})")
        erin.press(".heading", "Video call")
        for page in (erin, phone):
            receives(page, "audio", "video")
        erin.press("#call", "Hang up")
        wait_for("the end", lambda: phone.evaluate("phone.ends") == ["success"], 60)
        resource = erin.evaluate("document.querySelector('#app').dataset.resource")
        for verb, media in (("With video", ["audio", "video"]), ("Answer", ["audio"])):
            phone.evaluate(f"phone.call('{address('erin')}/{resource}', {len(media) - 1})")
            erin.press("#call", verb)
            erin.see("#call", "Connected")
            if "video" not in media:
                erin.press("#call", "Share the screen")
                erin.see(".toasts", "cannot add video")
            for page in (erin, phone):
                receives(page, *media)
            phone.evaluate("phone.session.end()")
            has_ended(erin, "Incoming call · 0:")


@case
def screens_and_failures_in_both_languages() -> None:
    im1 = company()["im1"]
    with page_of("sven", "uma") as sven, page_of("uma", "sven") as uma:
        uma.evaluate("localStorage.language = 'ko'")
        uma.reload()
        uma.see(f"{chat.READY} {chat.CURRENT}", "")
        sven.press(".heading", "Video call")
        uma.see("#call", "받기")
        chat.look_in_language(uma, "call-incoming")
        uma.evaluate("isBlocked = true")
        uma.press("#call", "받기")
        uma.see(".toasts", "마이크가 차단")
        sven.see("#call", "Their microphone is off")
        sven.press("#call", "Hang up")
        uma.evaluate("isBlocked = false")
        has_ended(uma, "수신 통화")
        uma.press(".heading", "영상 통화")
        sven.see("#call", "Incoming video call")
        chat.look_in_language(sven, "call-incoming")
        sven.press("#call", "With video")
        for page, label in ((sven, "Devices"), (uma, "장치")):
            shows(page, CAMERA)
            chat.look_in_language(page, "call")
            page.press("#call", label)
            chat.look_in_language(page, "call-devices")
        sven.choose("[name=audioinput]", "Fake Audio Input 2")
        wait_for("the microphone", lambda: "2" in sven.evaluate("tracks.at(-1).label"), 60)
        receives(uma, "audio")
        for page in (sven, uma):
            page.keys("Escape")
        sven.press("#call", "Hang up")
        uma.gone("#call", "")

        with contextlib.ExitStack() as undo:
            relay.close()
            undo.callback(start_coturn, company())
            sven.press(".heading", "Voice call")
            uma.press("#call", "받기")
            for page in (sven, uma):
                page.see("#call .problem", "turn:turn.example.com")
            has_ended(sven, "Outgoing call · failed")
            for page in (sven, uma):
                chat.look_in_language(page, "call-failed")
            im1.ctl("setting", "set", "calls.enabled", "false")
            undo.callback(im1.ctl, "setting", "set", "calls.enabled", "true")
            sven.press(".heading", "Voice call")
            sven.see("#call .problem", "turned calls off")
            sven.reload()
            sven.see(chat.CURRENT, "")
            expect(not sven.texts(chat.button("Voice call")))


@case
def a_video_call_shares_a_screen_and_outlasts_its_node() -> None:
    with (
        page_of("tara", "judy") as tara,
        page_of("ivan", "judy") as ivan,
        page_of("judy", "ivan") as judy,
    ):
        ivan.press(".heading", "Video call")
        judy.press("#call", "With video")
        for page in (ivan, judy):
            receives(page, "audio", "video")
            shows(page, CAMERA)
        judy.see(".heading", "On a call")
        ivan.press("#call", "Share the screen")
        shows(judy, SCREEN)
        sessions = json.loads(company()["im1"].ctl("session", "list", "-o", "json").stdout)
        node = next(one["node"] for one in sessions["sessions"] if one["user"] == address("ivan"))
        fetched = "performance.getEntries().some(({ name }) => name.includes('call.js'))"
        wait_for("the preload", lambda: tara.evaluate(fetched), 60)
        expect(node == "im1", "the pages came from another node than", node)
        company()[node].kill()
        ivan.press("#call", "Microphone")
        for page in (ivan, judy):
            receives(page, "audio", "video")
        judy.see("#call", "Their microphone is off")
        judy.see(".heading", "On a call")
        ivan.press("#call", "Share the screen")
        shows(judy, CAMERA)
        ivan.press("#call", "Camera")
        shows(judy, None)
        judy.press("#call", "Hang up")
        for page in (ivan, judy):
            has_ended(page, ":")
        judy.see(".heading", "Available")
        tara.see(chat.READY, "")
        tara.press(".heading", "Voice call")  # her first, and the page's node is down
        judy.press("#call", "Answer")
        receives(tara, "audio")


if __name__ == "__main__":
    with started:
        sys.exit(cases.main())
