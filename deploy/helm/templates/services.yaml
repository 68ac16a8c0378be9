{{- /* SPDX-License-Identifier: Apache-2.0 */}}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "presenced.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # the nodes find each other before they are ready
  selector: {{- include "presenced.selector" . | nindent 4 }}
  ports:
    - {name: admin, port: 9443}
{{- range $name, $service := .Values.services }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ $name }}
  labels: {{- include "presenced.labels" $ | nindent 4 }}
  annotations: {{ toJson $service.annotations }}
spec:
  type: {{ $service.type }}
  {{- if eq $service.type "LoadBalancer" }}
  externalTrafficPolicy: Local # login throttling needs the client's address
  {{- end }}
  selector: {{- include "presenced.selector" $ | nindent 4 }}
  {{- if eq $name "web" }}
  sessionAffinity: ClientIP # for BOSH
  ports:
    - {name: https, port: {{ include "presenced.publicPort" $ }}, targetPort: https, appProtocol: https}
  {{- else }}
  ports:
    - {name: xmpp, port: 5222, targetPort: xmpp}
    - {name: xmpps, port: 5223, targetPort: xmpps}
  {{- end }}
{{- end }}
