{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- if .Values.scaleGuard }}
{{- include "presenced.object" (list . "admissionPolicy") }}
{{- include "presenced.object" (list . "admissionPolicyBinding") }}
{{- end }}

{{- define "presenced.admissionPolicy" }}
{{- $isConnected := include "presenced.isConnected" . }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: presenced.{{ .Release.Namespace }}.{{ .Release.Name }}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets/scale{{ if not $isConnected }}, statefulsets{{ end }}]
        resourceNames: [{{ .Release.Name }}]
  validations:
    # Zero stops the whole cluster, and changes no membership.
    - expression: >-
        request.kind.kind != 'Scale' ||
        !has(object.spec.replicas) || object.spec.replicas in [0, {{ .Values.replicas }}]
      {{- if $isConnected }}
      message: "use helm upgrade --set replicas=N, which keeps the quorum"
      {{- else }}
      message: "change the chart's value replicas, which keeps the quorum"
    # Helm has validation.yaml and its hook for these.
    - expression: >-
        request.kind.kind == 'Scale' ||
        object.metadata.annotations['presenced/domain'] ==
        oldObject.metadata.annotations['presenced/domain']
      message: "domain: it cannot change"
    - expression: >-
        request.kind.kind == 'Scale' ||
        int(object.metadata.annotations['presenced/replicas']) >=
        int(oldObject.metadata.annotations[?'presenced/scale-down-to'].orValue(
        oldObject.metadata.annotations['presenced/replicas'])) &&
        int(object.metadata.annotations['presenced/replicas']) >=
        oldObject.status.?readyReplicas.orValue(0)
      message: "replicas: first apply scaleDownTo, and wait for its job"
      {{- end }}
{{- end }}

{{- define "presenced.admissionPolicyBinding" }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: presenced.{{ .Release.Namespace }}.{{ .Release.Name }}
spec:
  policyName: presenced.{{ .Release.Namespace }}.{{ .Release.Name }}
  validationActions: [Deny]
{{- end }}
