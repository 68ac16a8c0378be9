{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- if or (.Values.networkPolicy).enabled (dig "links" true (.Values.networkPolicy | default dict)) }}
{{- include "presenced.object" (list . "networkPolicy") }}
{{- end }}

{{- define "presenced.networkPolicy" }}
{{- $nodes := include "presenced.selector" . | fromYaml }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
spec:
  podSelector: {matchLabels: {{ toJson $nodes }}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{protocol: TCP, port: https}, {protocol: TCP, port: xmpp}, {protocol: TCP, port: xmpps}]
    - ports: [{protocol: TCP, port: 7500}]
      from:
        - podSelector: {matchLabels: {{ toJson $nodes }}}
    {{- if not (.Values.networkPolicy).enabled }}
    {{- /* The named ports stay open also with a network plugin that ignores endPort. */}}
    - ports:
        - {protocol: TCP, port: admin}
        - {protocol: TCP, port: 1, endPort: 7499}
        - {protocol: TCP, port: 7501, endPort: 65535}
        - {protocol: UDP, port: 1, endPort: 65535}
    {{- else }}
    - ports: [{protocol: TCP, port: admin}]
      from:
        - podSelector: {matchLabels: {{ omit $nodes "app.kubernetes.io/component" | toJson }}} # and jobs
        {{- range .Values.networkPolicy.adminFrom }}
        - {{ toJson . }}
        {{- end }}
    {{- end }}
{{- end }}
