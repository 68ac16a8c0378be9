{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* For the jobs. The nodes have no access to Kubernetes. */}}
{{- include "presenced.object" (list . "serviceAccount") }}
{{- include "presenced.object" (list . "role") }}
{{- include "presenced.object" (list . "roleBinding") }}

{{- define "presenced.serviceAccount" }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}-jobs
{{- end }}

{{- define "presenced.role" }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .Release.Name }}-jobs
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
  {{- if and (include "presenced.generatesSecret" .) (not (include "presenced.isConnected" .)) }}
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, patch]
    resourceNames: [{{ .Release.Name }}-generated]
  {{- end }}
{{- end }}

{{- define "presenced.roleBinding" }}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Release.Name }}-jobs
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}-jobs}
subjects:
  - {kind: ServiceAccount, name: {{ .Release.Name }}-jobs, namespace: {{ quote .Release.Namespace }}}
{{- end }}
