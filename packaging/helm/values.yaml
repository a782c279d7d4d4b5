# Values that Bitnami's ZooKeeper chart also has keep their names. Unknown values are refused, so no protection is lost in silence.

# The number of voters. Change it only through Helm, whose hooks change the membership.
replicaCount: 3
scaling:
  # How long a hook waits for the nodes. Keep it below Helm's --timeout.
  timeoutSeconds: 280
  # Tools that run `helm template`, such as Argo CD, cannot see that replicaCount falls. With them, set this after the first install.
  alwaysRemoveFirst: false
  # For the pods of the hooks, which do not inherit those of the nodes: an injected sidecar would keep a hook from finishing.
  podLabels: {}
  podAnnotations: {}

image:
  registry: ""
  repository: troupe
  tag: ""  # default: the chart's appVersion
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

nameOverride: ""
fullnameOverride: ""
clusterDomain: cluster.local
commonLabels: {}
podLabels: {}
podAnnotations: {}

# The node derives its memory limits from the container's limit.
resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 1Gi}
persistence:
  enabled: true  # cannot be switched off
  storageClass: ""  # "-" disables dynamic provisioning
  accessModes: [ReadWriteOnce]
  size: 8Gi
  annotations: {}

# Spreading over machines and over zones: soft, hard or "".
podAntiAffinityPreset: soft
zoneSpreadPreset: soft
# These two replace the presets.
affinity: {}
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
priorityClassName: ""
pdb:
  create: true
  maxUnavailable: 1
# The longest time for which a pod is held because the quorum needs it.
terminationGracePeriodSeconds: 600

# These satisfy the Pod Security Standard `restricted`. OpenShift assigns the ids itself: disable the first there.
podSecurityContext:
  enabled: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
containerSecurityContext:
  enabled: true
  runAsNonRoot: true
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
  seccompProfile: {type: RuntimeDefault}
serviceAccount:
  create: true
  name: ""
  annotations: {}  # such as eks.amazonaws.com/role-arn, for backups

service:
  type: ClusterIP
  annotations: {}
  ports: {client: 2181, tls: 3181, actor: 4181}
  disableBaseClientPort: false  # true: TLS clients only
actorPort:
  enabled: false  # uses TLS if tls.client does
# On the pod's loopback address: kubectl port-forward POD 7000
console:
  enabled: true
# Only the nodes reach the peer port. Pods of the namespace with the label FULLNAME-client=true always reach the client ports.
networkPolicy:
  enabled: true
  allowSameNamespace: true
  allowExternal: false
  extraIngress: []

auth:
  # SASL DIGEST-MD5
  client:
    enabled: false
    required: true  # false also admits clients that do not log in
    serverUsers: ""  # separated by commas, semicolons or blanks
    serverPasswords: ""
    existingJaasSecret: ""  # replaces these two; key jaas.conf
  # The nodes always authenticate each other. The generated secret survives `helm upgrade`, but not a second `helm template`.
  peer:
    existingSecret: ""  # key peer-secret

# Secrets have the PEM files tls.crt, tls.key and ca.crt. A certificate must be valid for servers and clients, and name
# *.FULLNAME-headless.NAMESPACE.svc.CLUSTER-DOMAIN. Renewed certificates need no restart.
tls:
  client:
    enabled: false
    auth: none  # client certificates: none, want or need
    existingSecret: ""
  quorum:
    enabled: false
    existingSecret: ""
  # Issues the certificate where existingSecret is empty. The issuer must provide ca.crt.
  certManager:
    issuerRef: {}  # {name: ..., kind: ClusterIssuer}
    extraDnsNames: []

backup:
  to: ""  # s3://bucket/prefix, or an existing directory that all pods share through extraVolumes
  # The rest also applies to `restore`.
  s3Region: ""
  s3Endpoint: ""
  credentialsSecret: ""  # key credentials, in the format of ~/.aws/credentials; default: the service account's role
  encryptionKeySecret: ""  # key key
  config: {}  # more keys of `backup`, written as for `config` below

# A new release starts from a backup. Nothing is restored while any node has data.
restore:
  from: ""  # a repository, as in backup.to
  toTime: ""  # 2026-01-31T23:59:59Z; default: the latest state
  toZxid: ""
  drill: false  # true: this release never writes backups
# A new release starts as a mirror of ZooKeeper: the quorum port of each of its voters, as HOST:2888.
mirror:
  servers: []

metrics:
  enabled: false  # opens port 9141 to all namespaces
  serviceMonitor:
    enabled: false
    interval: 30s
    additionalLabels: {}
  prometheusRule:
    enabled: false
    additionalLabels: {}
  dashboard:
    enabled: false
    labels: {grafana_dashboard: "1"}

logLevel: info
logFormat: text
maxClientCnxns: 0  # no limit, because the clients behind a proxy share one address
fourlwCommandsWhitelist: srvr, mntr, ruok  # these three and diag are always allowed
# More keys of node.conf, with lists and maps as strings in that file's syntax: {tick: 1s, audit: log, http-names: '["a"]'}
config: {}
extraEnvVars: []
extraVolumes: []
extraVolumeMounts: []
