{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- if (.Values.serviceMonitor).enabled }}
{{- include "presenced.object" (list . "serviceMonitor") }}
{{- end }}

{{- define "presenced.serviceMonitor" }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
spec:
  selector:
    matchLabels: {{- include "presenced.selector" . | nindent 6 }}
  endpoints:
    - {{ include "presenced.merged" (list . "serviceMonitorEndpoint") }}
{{- end }}

{{- define "presenced.serviceMonitorEndpoint" }}
port: admin
scheme: https
path: /metrics
authorization:
  credentials:
    name: {{ required "serviceMonitor.existingSecret: name the secret with an API token" .Values.serviceMonitor.existingSecret | quote }}
    key: token
tlsConfig:
  serverName: {{ (urlParse .Values.publicUrl).hostname | quote }} # no certificate names a pod
relabelings:
  # The alert rules need one job for each cluster, whose name begins with "presenced".
  - {action: replace, targetLabel: job, replacement: presenced-{{ .Release.Namespace }}-{{ .Release.Name }}}
{{- end }}
