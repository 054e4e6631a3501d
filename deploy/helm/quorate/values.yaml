# docs/guide/kubernetes.md tells more. What is marked "fixed" can not be changed in a running cluster.

# For a parent chart that has `condition: quorate.enabled`. With false, nothing is installed.
enabled: true

# What a parent chart shares with all its dependencies. Other keys of `global` are for other charts.
global:
  imageRegistry: ""        # replaces the registry of `image`
  imagePullSecrets: []     # beside those below
  storageClass: ""         # where `className` is empty; "-": no class
  defaultStorageClass: ""  # likewise, if storageClass is empty too

# Names begin with RELEASE-quorate. The first value replaces "quorate" there, and the second all of it. Fixed.
nameOverride: ""
fullnameOverride: ""

image: quorate:latest
imagePullPolicy: ""
imagePullSecrets: []

# Pods. Without a number there are 3 at first, and an upgrade keeps what `kubectl scale` has set.
replicas: null

# Each keyspace has so many replicas, or one on each pod if those are fewer.
copies: 5

# The keyspace "default" serves etcd's clients at port 2379, and takes the pool's commands.
protocol: raft
# Keys of [[keyspace]] in docs/guide/configuration.md. Fixed. Without a quota, the volume is the limit.
settings: {}

# More keyspaces, by name. Each has `port`, and may have `model`, `protocol`, `copies` and `settings`.
# Model, port and settings are fixed. A keyspace that is taken out of here keeps its data.
#   cache: {model: redis, port: 6379, settings: {redis: {password_file: /etc/quorate/files/redis}}}
keyspaces: {}
# A Secret with files that settings name. It is mounted at /etc/quorate/files.
filesSecret: ""

# `secret` names a Secret with tls.crt, tls.key and ca.crt. Without one, each `helm upgrade` makes a
# certificate for a year, from a CA that stays. `enabled` and `requireCertificate` are fixed.
tls:
  peers:
    enabled: false
    secret: ""
  clients:
    enabled: false
    secret: ""
    requireCertificate: false
    names: []  # more DNS names for the certificate that the chart makes

# Users of the keyspace "default". `secret` names a Secret with the password of each under its name, root's
# too. Without one, the chart makes random passwords.
#   list: {app: [{prefix: /app/, access: readwrite}]}
users:
  enabled: false
  secret: ""
  list: {}

# Pods are spread over zones in any case. With `enabled`, replicas are too: each pod reads the label of its
# machine, which takes a ClusterRole.
zones:
  enabled: false
  label: topology.kubernetes.io/zone
  whenUnsatisfiable: ScheduleAnyway

storage:
  size: 10Gi
  className: ""

backup:
  enabled: false
  schedule: "0 3 * * *"
  keep: 7
  claim: ""  # one of yours; else the chart makes one, which `helm uninstall` leaves
  size: 50Gi
  className: ""
  restore: ""  # the backup that the restore Job takes; else the newest

# For the Prometheus operator.
monitoring:
  enabled: false
  labels: {}

service:
  type: ClusterIP
  annotations: {}
  # NodePort and LoadBalancer are refused while a keyspace asks for no login, unless it is named here.
  exposeWithoutLogin: []

# Only the release's own pods reach the port for peers. `clients` and `metrics` list who else reaches those
# ports, as in a NetworkPolicy's `from`. An empty list lets everybody in.
networkPolicy:
  enabled: false
  clients: []
  metrics: []

# How long a pod that is scaled away may take to give its replicas away. Other stops take seconds.
drainSeconds: 3600
# How long a pod is down before its replicas are built on spare pods; 0s: never.
rebuildAfter: 5m
log:
  level: info
  format: text

resources:
  requests: {cpu: 250m, memory: 256Mi}
  limits: {memory: 1Gi}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
podAnnotations: {}
podLabels: {}
# soft: pods avoid sharing a machine. hard: a pod waits until it has a machine of its own.
podAntiAffinityPreset: soft
nodeSelector: {}
tolerations: []
priorityClassName: ""
