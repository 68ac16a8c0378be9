{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* The default formation secret, and the default CA by which the nodes admit the chart's jobs.
A rendering must be the same each time, so it leaves the data to the job `generate`. */}}
{{- if include "presenced.generatesSecret" . }}
{{- include "presenced.object" (list . "secret") }}
{{- end }}

{{- define "presenced.secret" }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}-generated
{{- with (lookup "v1" "Secret" .Release.Namespace (print .Release.Name "-generated")).data }}
data: {{ toJson . }}
{{- else }}
{{- if include "presenced.isConnected" . }}
{{- $ca := genCA "presenced chart" 36500 }}
data:
  secret: {{ randAlphaNum 64 | b64enc }}
  ca.crt: {{ b64enc $ca.Cert }}
  ca.key: {{ b64enc $ca.Key }}
{{- end }}
{{- end }}
{{- end }}
