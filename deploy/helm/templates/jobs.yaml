{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- range $task := list "scale-down" "configure" }}
{{- with $ }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- if eq $task "scale-down" }}
  name: {{ .Release.Name }}-scale-down
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
  {{- else }}
  # It is no hook: with --wait, Helm would run it only once the pods are ready, which may need it.
  name: {{ .Release.Name }}-configure-{{ .Release.Revision }}
  {{- end }}
  labels: {{- include "presenced.labels" . | nindent 4 }}
spec:
  backoffLimit: {{ eq $task "configure" | ternary 2 0 }}
  template:
    metadata:
      labels:
        {{- include "presenced.labels" . | nindent 8 }}
        app.kubernetes.io/component: job
    spec:
      {{- include "presenced.pod" . | nindent 6 }}
      serviceAccountName: {{ .Release.Name }}-jobs
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers:
        - name: {{ $task }}
          {{- include "presenced.container" . | nindent 10 }}
          resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 128Mi}}
          command: [bash, -c, {{ .Files.Get "files/job" | toJson }}, job, {{ $task }}]
          env:
            - {name: RELEASE, value: {{ quote .Release.Name }}}
            - {name: NAMESPACE, value: {{ quote .Release.Namespace }}}
            - {name: POD_DOMAIN, value: {{ include "presenced.podDomain" . }}}
            - {name: REPLICAS, value: {{ quote .Values.replicas }}}
            - {name: PUBLIC_URL, value: {{ quote .Values.publicUrl }}}
            - {name: TRUSTED_NETWORKS, value: {{ toJson .Values.ingress.trustedNetworks | quote }}}
            - {name: TIMEOUT_SECONDS, value: {{ int .Values.jobTimeoutSeconds | quote }}}
          volumeMounts:
            - {name: secrets, mountPath: /secrets, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {medium: Memory}}
        - name: secrets
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: {{ quote .Values.tls.existingSecret }}
                  items: [{key: tls.crt, path: tls.crt}]
              - secret:
                  name: {{ .Release.Name }}-generated
                  items: [{key: ca.crt, path: ca.crt}, {key: ca.key, path: ca.key}]
{{- end }}
{{- end }}
