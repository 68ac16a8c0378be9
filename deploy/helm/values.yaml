# SPDX-License-Identifier: Apache-2.0
# See docs/start/kubernetes.md. values.schema.json has the allowed values.

domain: "" # Required. The IM domain, which cannot change later.
publicUrl: "" # Required: https://HOST[:PORT]
replicas: 3 # 1, or 3 to 7
# Only for `helm template`: removes the nodes above this number, before you lower replicas to it.
scaleDownTo: 0

image:
  repository: "" # required
  tag: latest
  digest: "" # sha256:..., in place of the tag
  pullPolicy: IfNotPresent
  pullSecrets: [] # names

tls:
  existingSecret: "" # Required. Its tls.crt and tls.key cover the domain and the public URL.
admin:
  name: admin # the first administrator
  existingSecret: "" # required, with the key "password"
formation:
  existingSecret: "" # With the key "secret". By default the chart generates one.
ca:
  # The tls.crt and tls.key of a self-signed CA, by which the nodes admit the chart's jobs. It can
  # certify administrators, so use it for nothing else. By default the chart generates one.
  existingSecret: ""

storage:
  size: 20Gi
  className: "" # of block devices; by default the cluster's

ingress:
  enabled: true
  className: ""
  # The controller must use HTTPS towards the pods, and allow WebSockets and files of upload.max.
  annotations: {}
  # Required with the Ingress. The networks of the controller, whose X-Forwarded-For is trusted.
  # Without it, an empty list leaves the cluster's load balancers as they are.
  trustedNetworks: []

services:
  web: {type: ClusterIP, annotations: {}} # the port of the public URL
  xmpp: {type: ClusterIP, annotations: {}} # 5222 and 5223

serviceMonitor: # for the Prometheus Operator
  enabled: false
  existingSecret: "" # Required. Its key "token" is an API token with the role viewer.
networkPolicy:
  links: true # only the nodes reach port 7500
  enabled: false # the same, and of the other ports only those of the clients are open to anyone
  adminFrom: [] # who reaches port 9443 besides the chart's pods, as in a NetworkPolicy's `from`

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

# Extra fields for each object. Maps are merged, and a list replaces the chart's. The keys:
#   all (every object), statefulSet, container, volumeClaim, podDisruptionBudget, nodesService,
#   webService, xmppService, ingress, job, jobContainer, secret, serviceAccount, role, roleBinding,
#   admissionPolicy, admissionPolicyBinding, networkPolicy, serviceMonitor, serviceMonitorEndpoint
# For example:
#   all: {metadata: {labels: {team: chat}}}
#   statefulSet: {spec: {template: {spec: {priorityClassName: high}}}}
#   xmppService: {spec: {loadBalancerSourceRanges: [192.0.2.0/24]}}
merge: {}
