{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* What values.schema.json cannot check. */}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" .Release.Name) }}
{{- fail "the release's name must begin with a letter, and have up to 40 of a-z, 0-9 and '-'" }}
{{- end }}
{{- if gt (include "presenced.publicPort" . | int) 65535 }}
{{- fail "publicUrl: the port is above 65535" }}
{{- end }}
{{- if and .Values.ingress.enabled (not .Values.ingress.trustedNetworks) }}
{{- fail "ingress.trustedNetworks: give the Ingress controller's networks, or all browsers share one address's limits" }}
{{- end }}
{{- with .Values.scaleDownTo }}
{{- if include "presenced.isConnected" $ }}
{{- fail "scaleDownTo: it is only for `helm template`; lower replicas instead" }}
{{- else if gt (int .) (int $.Values.replicas) }}
{{- fail "scaleDownTo: it is above replicas" }}
{{- end }}
{{- end }}

{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $domain := dig "annotations" "presenced/domain" $.Values.domain .metadata }}
{{- if ne $domain $.Values.domain }}
{{- fail (printf "domain: the cluster serves %s, which cannot change" $domain) }}
{{- end }}
{{- $storage := dig "annotations" "presenced/storage" (toJson $.Values.storage) .metadata }}
{{- if ne $storage (toJson $.Values.storage) }}
{{- fail (printf "storage: it must stay %s; edit the claims to enlarge them" $storage) }}
{{- end }}
{{- else }}
{{- with lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-%d" .Release.Name (int .Values.replicas)) }}
{{- fail (printf "replicas: the claim %s is from a larger cluster; install that size first" .metadata.name) }}
{{- end }}
{{- end }}

{{- /* Each key has its minimum length. */}}
{{- if include "presenced.isConnected" . }}
{{- $pair := dict "tls.crt" 1 "tls.key" 1 }}
{{- $needed := dict "tls" $pair "ca" $pair "admin" (dict "password" 15) "formation" (dict "secret" 32) }}
{{- range $value, $keys := $needed }}
  {{- with (get $.Values $value | default dict).existingSecret }}
    {{- $where := printf "%s.existingSecret: the secret %s/%s" $value $.Release.Namespace . }}
    {{- $secret := lookup "v1" "Secret" $.Release.Namespace . }}
    {{- if not $secret }}
      {{- fail (printf "%s does not exist" $where) }}
    {{- end }}
    {{- range $key, $minimum := $keys }}
      {{- $length := dig "data" $key "" $secret | b64dec | trim | len }}
      {{- if eq $length 0 }}
        {{- fail (printf "%s has no key %s" $where $key) }}
      {{- else if lt $length $minimum }}
        {{- fail (printf "%s needs at least %d characters in %s" $where $minimum $key) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
