# A three-node cluster on Kubernetes. Create the Secret first, then apply this file. See docs/operations/kubernetes.md.
#
# The pods run the image built from deploy/docker, which listens on all interfaces (KVORUM_HOST) and runs as user 1000.
# The KVORUM_ variables are described in docs/reference/configuration.md.

# The headless Service for peer discovery. It publishes a DNS name for each pod, even before the pod is ready. Keep the
# port name: nodes look up the SRV record _peer._tcp.kvorum-peers.
apiVersion: v1
kind: Service
metadata:
  name: kvorum-peers
  labels:
    app.kubernetes.io/name: kvorum
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: kvorum
  ports:
    - name: peer
      port: 9090
      targetPort: peer
---
# The Service for clients. Any ready node accepts reads and writes.
apiVersion: v1
kind: Service
metadata:
  name: kvorum
  labels:
    app.kubernetes.io/name: kvorum
spec:
  selector:
    app.kubernetes.io/name: kvorum
  ports:
    - name: redis
      port: 6379
      targetPort: redis
    - name: http
      port: 8080
      targetPort: http
    - name: postgres
      port: 5432
      targetPort: postgres
---
# Evict at most one pod at a time, so that two of every three replicas remain as a quorum.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kvorum
  labels:
    app.kubernetes.io/name: kvorum
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: kvorum
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kvorum
  labels:
    app.kubernetes.io/name: kvorum
spec:
  serviceName: kvorum-peers
  replicas: 3
  # Start all pods at once, because none is ready until the cluster has bootstrapped. Updates still replace one pod at a
  # time.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: kvorum
  template:
    metadata:
      labels:
        app.kubernetes.io/name: kvorum
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # A graceful shutdown transfers leadership and answers pending requests, which takes up to 8 s.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # Use "required..." to guarantee that no two pods share a machine. You then need as many machines as pods.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: kvorum
      containers:
        - name: kvorum
          image: kvorum:latest
          imagePullPolicy: IfNotPresent
          env:
            - name: KVORUM_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # A subdirectory of the volume, so that it can be moved aside as a whole.
            - name: KVORUM_DATA
              value: /data/kvorum
            - name: KVORUM_CLUSTER
              value: dns:kvorum-peers
            # The number of nodes required to bootstrap the cluster. It has no effect afterward, even if you change the
            # number of replicas.
            - name: KVORUM_EXPECT
              value: "3"
            # To let the cluster scale out, set the number of shards before its first start.
            - name: KVORUM_SHARDS
              value: ""
            # The replicas of a shard go to pods on different machines.
            - name: KVORUM_FAILURE_DOMAIN
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: KVORUM_POSTGRES_PORT
              value: "5432"
            - name: KVORUM_PASSWORD_FILE
              value: /etc/kvorum/password
            - name: KVORUM_CLUSTER_SECRET_FILE
              value: /etc/kvorum/cluster-secret
            # The leader takes a backup every hour, on its own backup volume. To keep all backups in one directory, use
            # a claim that all pods share (ReadWriteMany) instead. See docs/operations/backup.md.
            - name: KVORUM_BACKUP_TO
              value: /backup
            - name: KVORUM_BACKUP_EVERY
              value: 1h
            - name: KVORUM_BACKUP_KEEP
              value: "24"
            # Also archive the log between backups, for point-in-time recovery.
            - name: KVORUM_BACKUP_LOG
              value: "true"
            # Size the caches and buffers to fit the memory request below. The limit also fits all pools outside it.
            - name: KVORUM_MEMORY
              valueFrom:
                resourceFieldRef:
                  resource: requests.memory
            # The host names that HTTP clients may use for the Service. Requests for other names are rejected.
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: KVORUM_ALLOWED_HOSTS
              value: kvorum,kvorum.$(POD_NAMESPACE),kvorum.$(POD_NAMESPACE).svc,kvorum.$(POD_NAMESPACE).svc.cluster.local
          ports:
            - name: redis
              containerPort: 6379
            - name: http
              containerPort: 8080
            - name: postgres
              containerPort: 5432
            - name: peer
              containerPort: 9090
          # The ports open after the log has been read, which can take up to a minute on a slow disk.
          startupProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          lifecycle:
            preStop:
              exec:
                # Wait until the Service stops routing new clients to this pod.
                command: [sleep, "3"]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          # docs/operations/sizing.md
          resources:
            requests:
              cpu: 500m
              memory: 1Gi
            limits:
              memory: 4Gi
          volumeMounts:
            - name: data
              mountPath: /data
            - name: backup
              mountPath: /backup
            - name: tmp
              mountPath: /tmp
            - name: secrets
              mountPath: /etc/kvorum
              readOnly: true
      volumes:
        - name: tmp
          emptyDir: {}
        - name: secrets
          secret:
            secretName: kvorum
            defaultMode: 0440
  # See docs/operations/sizing.md for both sizes. Kubernetes does not allow changing these templates later.
  volumeClaimTemplates:
    # Allow for twice the size of the data, because a restore keeps the old data directory next to the new one.
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
    # Allow for the data plus everything written during the retention period (one day here), both as SSTables and as
    # archived log.
    - metadata:
        name: backup
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
