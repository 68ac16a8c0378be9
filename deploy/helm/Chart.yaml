# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: presenced
description: A clustered XMPP and SIP server for instant messaging and presence
version: 0.2.0
kubeVersion: ">=1.30.0-0"
