{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- if (.Values.networkPolicy).enabled }}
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
    - ports: [{protocol: TCP, port: admin}]
      from:
        - podSelector: {matchLabels: {{ omit $nodes "app.kubernetes.io/component" | toJson }}} # and jobs
        {{- range .Values.networkPolicy.adminFrom }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
