# SPDX-License-Identifier: Apache-2.0
"""Posts a message, built with the classes of Slack's Python SDK, to the URL in its argument."""

import sys

from slack_sdk.models import blocks
from slack_sdk.webhook import WebhookClient

item = blocks.RichTextSectionElement(elements=[blocks.RichTextElementParts.Text(text="api 1.2")])
bullets = blocks.RichTextListElement(style="bullet", elements=[item])
reply = WebhookClient(sys.argv[1]).send(
    text="Version 1.2 is deployed",
    blocks=[
        blocks.HeaderBlock(text="Deployed"),
        blocks.SectionBlock(
            text="<!here> see <https://ci.example/1|the log>",
            accessory=blocks.LinkButtonElement(text="Roll back", url="https://ci.example/back"),
        ),
        blocks.DividerBlock(),
        blocks.RichTextBlock(elements=[bullets]),
        blocks.ImageBlock(image_url="https://ci.example/a.png", alt_text="Latency"),
        blocks.ActionsBlock(elements=[blocks.DatePickerElement(action_id="when")]),
    ],
)
sys.exit(0 if (reply.status_code, reply.body) == (200, "ok") else reply.body)
