# Three nodes for clients of etcd: kubectl apply -f quorate.yaml. Clients reach them at quorate-client:2379.
# Set `image` to where yours is, and keep `replicas` at what `kubectl scale` has set.
# Before you apply this over the manifest of release 0.2, read docs/guide/kubernetes.md.
#
# tools/manifests writes this from deploy/helm/quorate, which has TLS, users, backups and more.
# Digest: 3ba374fbfca341806c7a05de39548bf8
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorate
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: quorate}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: quorate
---
apiVersion: v1
kind: Secret
metadata:
  name: quorate-cluster  # the pods write which cluster is theirs, and the token that lets a pod join
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorate
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [quorate-cluster], verbs: [get, patch]}
  - {apiGroups: [apps], resources: [statefulsets/scale], resourceNames: [quorate], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorate
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: quorate}
subjects:
  - {kind: ServiceAccount, name: quorate}
---
apiVersion: v1
kind: Service
metadata:
  name: quorate  # names for the nodes, also before they are ready and while they leave
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: quorate}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
---
apiVersion: v1
kind: Service
metadata:
  name: quorate-client
spec:
  type: ClusterIP
  selector: {app: quorate}
  ports:
    - {name: client, port: 2379}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
spec:
  serviceName: quorate
  replicas: 3
  podManagementPolicy: Parallel  # a first node alone has no majority
  selector:
    matchLabels: {app: quorate}
  template:
    metadata:
      labels: {app: quorate}
    spec:
      serviceAccountName: quorate
      enableServiceLinks: false  # a Service of this name would set variables that begin with QUORATE_
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 3600
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: quorate}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: quorate}
      containers:
        - name: quorate
          args: [pod, serve]
          image: "quorate:latest"
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            - name: QUORATE_POD
              value: |
                {
                  "account": "/var/run/secrets/kubernetes.io/serviceaccount",
                  "clientCertificates": false,
                  "clientTls": false,
                  "hasUsers": false,
                  "hosts": "quorate-{}.quorate.$(POD_NAMESPACE).svc",
                  "keyspaces": [
                    {
                      "copies": 5,
                      "fixed": "(etcd port=2379)",
                      "model": "etcd",
                      "name": "default",
                      "port": 2379,
                      "protocol": "raft",
                      "settings": []
                    }
                  ],
                  "listen": "0.0.0.0",
                  "logFormat": "text",
                  "logLevel": "info",
                  "peerPort": 2380,
                  "peerTls": false,
                  "probePort": 2381,
                  "rebuildAfter": "5m",
                  "secrets": "/etc/quorate",
                  "seeds": "quorate.$(POD_NAMESPACE).svc:2380",
                  "service": "quorate-client.$(POD_NAMESPACE).svc",
                  "set": "quorate",
                  "users": [],
                  "volume": "/data",
                  "zoneLabel": ""
                }
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          terminationMessagePolicy: FallbackToLogsOnError
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # /livez passes while a node waits to join, reads its log or catches up, however long that takes.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            failureThreshold: 300
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              exec: {command: [/usr/bin/quorate, pod, leave]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: users, mountPath: /etc/quorate/users, readOnly: true}
      volumes:
        - name: users
          secret: {secretName: "quorate-users", optional: true}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
