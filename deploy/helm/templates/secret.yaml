{{- /* SPDX-License-Identifier: Apache-2.0 */}}
# The default formation secret, and the CA by which the nodes admit the chart's jobs.
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}-generated
  labels: {{- include "presenced.labels" . | nindent 4 }}
{{- with lookup "v1" "Secret" .Release.Namespace (print .Release.Name "-generated") }}
data: {{ toJson .data }}
{{- else }}
{{- $ca := genCA "presenced chart" 36500 }}
data:
  secret: {{ randAlphaNum 64 | b64enc }}
  ca.crt: {{ b64enc $ca.Cert }}
  ca.key: {{ b64enc $ca.Key }}
{{- end }}
