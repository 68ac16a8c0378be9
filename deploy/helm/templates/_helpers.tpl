{{- /* SPDX-License-Identifier: Apache-2.0 */}}

{{- define "presenced.selector" -}}
app.kubernetes.io/name: presenced
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: node
{{- end }}

{{- define "presenced.labels" -}}
app.kubernetes.io/name: presenced
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- /* The DNS domain of the pods. */}}
{{- define "presenced.podDomain" -}}
{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "presenced.publicPort" -}}
{{ (urlParse .Values.publicUrl).host | regexFind ":[0-9]+$" | trimPrefix ":" | default 443 }}
{{- end }}

{{- /* What the pods of nodes and of jobs have in common. */}}
{{- define "presenced.pod" -}}
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "presenced.container" -}}
image: {{ printf "%s:%s" .Values.image.repository .Values.image.tag | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "presenced.environment" -}}
{{- $domain := include "presenced.podDomain" . }}
{{- $seeds := list }}
{{- range until (int .Values.replicas) }}
{{- $seeds = append $seeds (printf "%s-%d.%s" $.Release.Name . $domain) }}
{{- end }}
PRESENCED_ADMIN: {{ quote .Values.admin.name }}
PRESENCED_ADMIN_PASSWORD_FILE: /secrets/password
PRESENCED_NODE_NAME: $(POD_NAME)
PRESENCED_NODE_SITE: $(POD_ZONE)
PRESENCED_NODE_ADDRESSES: $(POD_NAME).{{ $domain }}
PRESENCED_NODE_DOMAIN: {{ quote .Values.domain }}
PRESENCED_NODE_SEEDS: {{ join "," $seeds }}
PRESENCED_NODE_FORMATION_SECRET_FILE: /secrets/formation
PRESENCED_NODE_TLS_CERT: /secrets/tls.crt
PRESENCED_NODE_TLS_KEY: /secrets/tls.key
PRESENCED_NODE_TLS_ADMIN_CA: /secrets/ca.crt
PRESENCED_NODE_LISTENERS_PUBLIC_WEB_ENABLED: "true"
PRESENCED_NODE_LISTENERS_PUBLIC_WEB_PORT: "4443"
{{- end }}
