{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- include "presenced.object" (list . "statefulSet") }}
{{- include "presenced.object" (list . "podDisruptionBudget") }}

{{- define "presenced.statefulSet" }}
{{- $selector := dict "matchLabels" (include "presenced.selector" . | fromYaml) | toJson }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  annotations:
    presenced/domain: {{ quote .Values.domain }}
    presenced/storage: {{ toJson .Values.storage | quote }}
    presenced/replicas: {{ quote .Values.replicas }} # also while it is scaled to zero
    {{- with .Values.scaleDownTo }}
    presenced/scale-down-to: {{ quote . }}
    {{- end }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ .Release.Name }}-nodes
  podManagementPolicy: Parallel # no pod is ready before all seeds have answered
  selector: {{ $selector }}
  template:
    metadata:
      labels: {{- include "presenced.selector" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "presenced.anyPod" . | nindent 6 }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 80 # 20 s for preStop, 25 for the drain, 30 for the shutdown
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {{ $selector }}}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {{ $selector }}}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway # machines may have no zone
          labelSelector: {{ $selector }}
      containers:
        - {{ include "presenced.merged" (list . "container") }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: secrets
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: {{ quote .Values.tls.existingSecret }}
                  items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]
              - secret:
                  name: {{ quote .Values.admin.existingSecret }}
                  items: [{key: password, path: password}]
              - secret:
                  name: {{ .Values.formation.existingSecret | default (print .Release.Name "-generated") | quote }}
                  items: [{key: secret, path: formation}]
              - {{ include "presenced.caFile" (list . "crt") }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - {{ include "presenced.merged" (list . "volumeClaim") }}
{{- end }}

{{- define "presenced.container" }}
name: presenced
{{- include "presenced.anyContainer" . | nindent 0 }}
resources: {{ toJson .Values.resources }}
env:
  - name: POD_NAME
    valueFrom: {fieldRef: {fieldPath: metadata.name}}
  - name: POD_ZONE # empty unless Kubernetes copies the machine's label to the pod
    valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
  {{- range $name, $value := mergeOverwrite (include "presenced.environment" . | fromYaml) .Values.env }}
  - {name: {{ quote $name }}, value: {{ quote $value }}}
  {{- end }}
ports:
  - {name: https, containerPort: 4443}
  - {name: xmpp, containerPort: 5222}
  - {name: xmpps, containerPort: 5223}
  - {name: admin, containerPort: 9443}
startupProbe:
  httpGet: {scheme: HTTPS, port: admin, path: /livez}
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 300
livenessProbe:
  httpGet: {scheme: HTTPS, port: admin, path: /livez}
  timeoutSeconds: 5
readinessProbe:
  httpGet: {scheme: HTTPS, port: admin, path: /readyz}
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 2
lifecycle:
  # The pod leaves the services before its clients reconnect, and the pod that was
  # restarted before it catches up.
  preStop:
    exec: {command: [sh, -c, "sleep 5 & presencectl cluster wait --timeout 20; wait"]}
volumeMounts:
  - {name: data, mountPath: /var/lib/presenced}
  - {name: secrets, mountPath: /secrets, readOnly: true}
  - {name: tmp, mountPath: /tmp}
  {{- range .Values.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{- define "presenced.volumeClaim" }}
metadata: {name: data}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: {{ .Values.storage.size }}}}
  {{- with .Values.storage.className }}
  storageClassName: {{ quote . }}
  {{- end }}
{{- end }}

{{- define "presenced.podDisruptionBudget" }}
{{- $selector := dict "matchLabels" (include "presenced.selector" . | fromYaml) | toJson }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
spec:
  maxUnavailable: 1
  selector: {{ $selector }}
{{- end }}
