{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- if .Values.scaleGuard }}
{{- $name := printf "presenced.%s.%s" .Release.Namespace .Release.Name }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "presenced.labels" . | nindent 4 }}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets/scale]
        resourceNames: [{{ .Release.Name }}]
  validations:
    # Zero stops the whole cluster, and changes no membership.
    - expression: "!has(object.spec.replicas) || object.spec.replicas in [0, {{ .Values.replicas }}]"
      message: "use helm upgrade --set replicas=N, which keeps the quorum"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- include "presenced.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
