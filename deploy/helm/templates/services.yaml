{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- include "presenced.object" (list . "nodesService") }}
{{- include "presenced.object" (list . "webService") }}
{{- include "presenced.object" (list . "xmppService") }}

{{- define "presenced.nodesService" }}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "presenced.selector" . | nindent 4 }} # for the ServiceMonitor
spec:
  clusterIP: None
  publishNotReadyAddresses: true # the nodes find each other before they are ready
  selector: {{- include "presenced.selector" . | nindent 4 }}
  ports:
    - {name: admin, port: 9443}
{{- end }}

{{- define "presenced.webService" }}
{{- include "presenced.clientService" (list . "web") }}
  sessionAffinity: ClientIP # for BOSH
  ports:
    - {name: https, port: {{ include "presenced.publicPort" . }}, targetPort: https, appProtocol: https}
{{- end }}

{{- define "presenced.xmppService" }}
{{- include "presenced.clientService" (list . "xmpp") }}
  ports:
    - {name: xmpp, port: 5222, targetPort: xmpp}
    - {name: xmpps, port: 5223, targetPort: xmpps}
{{- end }}

{{- define "presenced.clientService" }}
{{- $root := first . }}
{{- $service := get $root.Values.services (last .) }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $root.Release.Name }}-{{ last . }}
  {{- with $service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ $service.type }}
  {{- if eq $service.type "LoadBalancer" }}
  externalTrafficPolicy: Local # login throttling needs the client's address
  {{- end }}
  selector: {{- include "presenced.selector" $root | nindent 4 }}
{{- end }}
