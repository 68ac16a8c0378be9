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

{{- /* Empty for `helm template`, which Argo CD runs too. It sees no cluster, and runs no hook. */}}
{{- define "presenced.isConnected" -}}
{{ if lookup "v1" "ServiceAccount" .Release.Namespace "" }}true{{ end }}
{{- end }}

{{- /* Takes (list . KEY). The template presenced.KEY with the fields of merge.KEY, as JSON. */}}
{{- define "presenced.merged" -}}
{{- $root := first . }}
{{- $own := include (print "presenced." (last .)) $root | fromYaml }}
{{- with $own.Error }}{{ fail . }}{{ end }}
{{- get ($root.Values.merge | default dict) (last .) | default dict | deepCopy | mergeOverwrite $own | toJson }}
{{- end }}

{{- /* The same as a document, on top of the chart's labels, the namespace and merge.all. */}}
{{- define "presenced.object" }}
{{- $root := first . }}
{{- $metadata := dict "labels" (include "presenced.labels" $root | fromYaml) }}
{{- if not (hasPrefix "admission" (last .)) }}
{{- $_ := set $metadata "namespace" $root.Release.Namespace }}
{{- end }}
{{- $all := ($root.Values.merge).all | default dict | deepCopy }}
---
{{ include "presenced.merged" . | fromJson | mergeOverwrite (dict "metadata" $metadata) $all | toYaml }}
{{- end }}

{{- /* Empty if the values supply both the formation secret and the CA. */}}
{{- define "presenced.generatesSecret" -}}
{{ if not (and .Values.formation.existingSecret (.Values.ca).existingSecret) }}true{{ end }}
{{- end }}

{{- /* Takes (list . "crt") or (list . "key"). A source of a projected volume. */}}
{{- define "presenced.caFile" -}}
{{- $own := ((first .).Values.ca).existingSecret }}
{{- $item := dict "key" (printf "%s.%s" ($own | empty | ternary "ca" "tls") (last .)) "path" (print "ca." (last .)) }}
{{- dict "secret" (dict "name" ($own | default (print (first .).Release.Name "-generated")) "items" (list $item)) | toJson }}
{{- end }}

{{- /* The DNS domain of the pods. */}}
{{- define "presenced.podDomain" -}}
{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "presenced.publicPort" -}}
{{ (urlParse .Values.publicUrl).host | regexFind ":[0-9]+$" | trimPrefix ":" | default 443 }}
{{- end }}

{{- /* What the pods of nodes and of jobs have in common. */}}
{{- define "presenced.anyPod" -}}
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "presenced.anyContainer" -}}
{{- with .Values.image }}
image: {{ print .repository (.digest | empty | ternary (print ":" .tag) (print "@" .digest)) | quote }}
{{- end }}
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
