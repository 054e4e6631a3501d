# Three nodes for clients of etcd: kubectl apply -f quorate.yaml. Clients reach them at quorate-client:2379.
# Set `image` to where yours is.
#
# For another size, change `replicas` and --initial-cluster before the first apply. A running set grows like this:
#   1. List the new pods in --initial-cluster, and set --initial-cluster-state=existing. Leave `replicas` as it is.
#      Apply, and wait until all pods are ready again.
#   2. Raise `replicas` by one, and apply. When the new pod runs, make it a member:
#        quorate member add quorate-3 --peer-urls http://quorate-3.quorate:2380
#      Wait until it is ready. Repeat this step for each new pod.
# To shrink, take the last pod: `quorate member remove quorate-4`, lower `replicas` by one, and delete its volume claim.
apiVersion: v1
kind: Service
metadata:
  name: quorate  # names for the nodes, also before they are ready: they need each other for that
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
  selector: {app: quorate}
  ports:
    - {name: client, port: 2379}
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
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: quorate}
      containers:
        - name: quorate
          image: quorate:latest
          args:
            - serve
            - --name=$(NAME)
            - --data-dir=/data/quorate
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=http://$(NAME).quorate:2379
            - --initial-advertise-peer-urls=http://$(NAME).quorate:2380
            - --initial-cluster=quorate-0=http://quorate-0.quorate:2380,quorate-1=http://quorate-1.quorate:2380,quorate-2=http://quorate-2.quorate:2380
            - --initial-cluster-state=new
            - --initial-cluster-token=quorate
          env:
            - name: NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          startupProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            failureThreshold: 300  # a new member is brought its state first
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            failureThreshold: 6
          resources:
            requests: {cpu: 250m, memory: 256Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
