{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* files/job describes the tasks. */}}
{{- $tasks := list "scale-down" "configure" }}
{{- if not (include "presenced.isConnected" .) }}
{{- $tasks = list (lt (.Values.scaleDownTo | default .Values.replicas | int) (int .Values.replicas) | ternary "scale-down" "configure") }}
{{- if include "presenced.generatesSecret" . }}
{{- $tasks = prepend $tasks "generate" }}
{{- end }}
{{- end }}
{{- range $tasks }}
{{- include "presenced.object" (list (set (omit $ "Task") "Task" .) "job") }}
{{- end }}

{{- define "presenced.job" }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- if not (include "presenced.isConnected" .) }}
  {{- /* A Job cannot change, and runs only once. The revision of a rendering is always 1. */}}
  {{- $inputs := list .Values (include "presenced.jobSpec" .) (include "presenced.statefulSet" .) }}
  name: {{ .Release.Name }}-{{ .Task }}-{{ toJson $inputs | sha256sum | trunc 10 }}
  {{- else if eq .Task "scale-down" }}
  name: {{ .Release.Name }}-scale-down
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
  {{- else }}
  # It is no hook: with --wait, Helm would run it only once the pods are ready, which may need it.
  name: {{ .Release.Name }}-configure-{{ .Release.Revision }}
  {{- end }}
  labels: {presenced/task: {{ .Task }}}
spec: {{- include "presenced.jobSpec" . | nindent 2 }}
{{- end }}

{{- define "presenced.jobSpec" }}
backoffLimit: {{ eq .Task "scale-down" | ternary 0 2 }}
template:
  metadata:
    labels:
      {{- include "presenced.labels" . | nindent 6 }}
      app.kubernetes.io/component: job
      presenced/task: {{ .Task }}
  spec:
    {{- include "presenced.anyPod" . | nindent 4 }}
    serviceAccountName: {{ .Release.Name }}-jobs
    restartPolicy: Never
    terminationGracePeriodSeconds: 1
    containers:
      - {{ include "presenced.merged" (list . "jobContainer") }}
    volumes:
      - {name: tmp, emptyDir: {medium: Memory}}
      - name: secrets
        projected:
          defaultMode: 0440
          sources:
            - secret:
                name: {{ quote .Values.tls.existingSecret }}
                items: [{key: tls.crt, path: tls.crt}]
            {{- if ne .Task "generate" }}
            - {{ include "presenced.caFile" (list . "crt") }}
            - {{ include "presenced.caFile" (list . "key") }}
            {{- end }}
{{- end }}

{{- define "presenced.jobContainer" }}
name: {{ .Task }}
{{- include "presenced.anyContainer" . | nindent 0 }}
resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 128Mi}}
command: [bash, -c, {{ .Files.Get "files/job" | toJson }}, job, {{ .Task }}]
env:
  - {name: RELEASE, value: {{ quote .Release.Name }}}
  - {name: NAMESPACE, value: {{ quote .Release.Namespace }}}
  - {name: POD_DOMAIN, value: {{ include "presenced.podDomain" . }}}
  - {name: REPLICAS, value: {{ .Values.scaleDownTo | default .Values.replicas | quote }}}
  - {name: PUBLIC_URL, value: {{ quote .Values.publicUrl }}}
  - {name: TRUSTED_NETWORKS, value: {{ toJson .Values.ingress.trustedNetworks | quote }}}
  - {name: TIMEOUT_SECONDS, value: {{ int .Values.jobTimeoutSeconds | quote }}}
volumeMounts:
  - {name: secrets, mountPath: /secrets, readOnly: true}
  - {name: tmp, mountPath: /tmp}
{{- end }}
