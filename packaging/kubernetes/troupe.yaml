# An ensemble of three nodes. Clients connect to troupe:2181.
#   kubectl create secret generic troupe-links --from-literal=link-secret=$(openssl rand -hex 32)
#   kubectl apply -f troupe.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: troupe
data:
  node.conf: |
    [troupe]
    data-dir = "/var/lib/troupe/data"
    client-address = "0.0.0.0"
    members = [
      {id = 1, address = "troupe-0.troupe-peers:2681"},
      {id = 2, address = "troupe-1.troupe-peers:2681"},
      {id = 3, address = "troupe-2.troupe-peers:2681"},
    ]
    peer-address = "0.0.0.0:2681"
    peer-secret = "/etc/troupe-links/link-secret"
    # On loopback, for `troupe why` and for the console: kubectl port-forward troupe-0 7000
    http-port = 7000
    # All clients behind one proxy or node come from one address.
    max-client-connections = 0
---
apiVersion: v1
kind: Service
metadata:
  name: troupe
spec:
  selector: {app: troupe}
  ports:
    - {name: client, port: 2181}
---
# The DNS names of the nodes. Pods that are not ready need names too, because they must connect to elect a leader.
apiVersion: v1
kind: Service
metadata:
  name: troupe-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: troupe}
  ports:
    - {name: peer, port: 2681}
---
# Maintenance evicts at most one pod at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: troupe
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: troupe}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: troupe
spec:
  serviceName: troupe-peers
  replicas: 3
  # All at once: the first start of an ensemble needs all its voters. Updates go one by one, each once the former serves.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector:
    matchLabels: {app: troupe}
  template:
    metadata:
      labels: {app: troupe}
    spec:
      # The longest time for which the preStop hook can hold a pod.
      terminationGracePeriodSeconds: 600
      # The Pod Security Standard `restricted` requires these settings.
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      automountServiceAccountToken: false
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: troupe}
      containers:
        - name: troupe
          image: troupe:latest
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          # troupe-0 is node 1.
          command: ["/bin/sh", "-c"]
          args: ["exec troupe node --config-file=/etc/troupe/node.conf --set=id=$((${HOSTNAME##*-} + 1))"]
          # For the kubectl commands that `troupe status` prints.
          env:
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
          ports:
            - {name: client, containerPort: 2181}
            - {name: peer, containerPort: 2681}
          # The node derives its memory limits from the container's limit.
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 1Gi}
          # An update does not wait for a pod that is down, and ignores the disruption budget. So a node keeps running while the
          # ensemble serves and needs it for its quorum, unless the service troupe-peers was deleted.
          lifecycle:
            preStop:
              exec:
                command:
                  - /bin/sh
                  - -c
                  - exec troupe status --config-file=/etc/troupe/node.conf --safe-to-stop=$((${HOSTNAME##*-} + 1)) --skip-restart-check --wait
          # A node without a quorum is alive but not ready, so Kubernetes does not restart it.
          livenessProbe:
            exec: {command: [bash, -c, "exec 3<>/dev/tcp/127.0.0.1/2181 && printf ruok >&3 && grep -q imok <&3"]}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            # A hung node would use up the pod's whole grace period.
            terminationGracePeriodSeconds: 10
          # A large tree can take minutes to load.
          startupProbe:
            tcpSocket: {port: client}
            periodSeconds: 2
            failureThreshold: 900
          readinessProbe:
            exec: {command: [bash, -c, "exec 3<>/dev/tcp/127.0.0.1/2181 && printf srvr >&3 && grep -q ^Mode: <&3"]}
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - {name: data, mountPath: /var/lib/troupe}
            - {name: configuration, mountPath: /etc/troupe}
            - {name: links, mountPath: /etc/troupe-links}
            # For the temporary files of `kubectl exec ... troupe`.
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: configuration
          configMap: {name: troupe}
        - name: links
          secret: {secretName: troupe-links, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
