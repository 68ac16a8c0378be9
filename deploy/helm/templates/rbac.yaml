{{- /* SPDX-License-Identifier: Apache-2.0 */}}
# For the jobs. The nodes have no access to Kubernetes.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}-jobs
  labels: {{- include "presenced.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .Release.Name }}-jobs
  labels: {{- include "presenced.labels" . | nindent 4 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get]
    resourceNames: [{{ .Release.Name }}]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [delete]
    resourceNames:
      {{- range untilStep 1 7 1 }}
      - data-{{ $.Release.Name }}-{{ . }}
      {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Release.Name }}-jobs
  labels: {{- include "presenced.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}-jobs}
subjects:
  - {kind: ServiceAccount, name: {{ .Release.Name }}-jobs, namespace: {{ quote .Release.Namespace }}}
