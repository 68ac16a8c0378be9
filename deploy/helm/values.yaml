# SPDX-License-Identifier: Apache-2.0
# See docs/start/kubernetes.md. values.schema.json has the allowed values.

domain: "" # Required. The IM domain, which cannot change later.
publicUrl: "" # Required: https://HOST[:PORT]
replicas: 3 # 1, or 3 to 7

image:
  repository: "" # required
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: [] # names

tls:
  existingSecret: "" # Required. Its tls.crt and tls.key cover the domain and the public URL.
admin:
  name: admin # the first administrator
  existingSecret: "" # required, with the key "password"
formation:
  existingSecret: "" # With the key "secret". By default the chart generates one.

storage:
  size: 20Gi
  className: "" # of block devices; by default the cluster's

ingress:
  enabled: true
  className: ""
  # The controller must use HTTPS towards the pods, and allow WebSockets and files of upload.max.
  annotations: {}
  # The networks of the controller, whose X-Forwarded-For is trusted. An empty list leaves the
  # cluster's load balancers as they are.
  trustedNetworks: []

services:
  web: {type: ClusterIP, annotations: {}} # the port of the public URL
  xmpp: {type: ClusterIP, annotations: {}} # 5222 and 5223

# A cluster-wide admission policy that refuses `kubectl scale`, which could end the quorum.
scaleGuard: true
# "preferred" lets pods share a machine, whose failure can then end the quorum.
antiAffinity: required
clusterDomain: cluster.local
jobTimeoutSeconds: 1500 # keep it below Helm's --timeout

resources:
  requests: {cpu: 250m, memory: 512Mi}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 5222
  runAsGroup: 5222
  fsGroup: 5222
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
podAnnotations: {}
nodeSelector: {}
tolerations: []

# The image's variables, such as PRESENCED_NODE_LIMITS_WORKERS: "4". They override the chart's.
env: {}
extraVolumes: []
extraVolumeMounts: []
