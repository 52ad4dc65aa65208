# Three nodes on Kubernetes. docs/operations/kubernetes.md has the commands: first a secret, then this file.
#
# What a pod runs is the image of deploy/docker, which listens at all addresses (KVORUM_HOST), as user 1000. Every KVORUM_ variable is a setting of docs/reference/configuration.md.

# Where the nodes find each other: DNS has a name for each pod, before it is ready too. The port's name is part of the
# record that is asked for, _peer._tcp.kvorum-peers.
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
# For clients: any ready node takes reads and writes.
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
---
# Drained machines take one node at a time: two of three are a majority.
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
  # No node is ready before all have met. Updates go on one pod at a time.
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
      # A leader hands leadership over, and what was read is answered: that takes up to 8 s.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # "required..." keeps two nodes off one machine for certain; then there must be as many machines as nodes.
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
            # A folder of the volume, so that it can be put aside as a whole.
            - name: KVORUM_DATA
              value: /data/kvorum
            - name: KVORUM_CLUSTER
              value: dns:kvorum-peers
            # How many nodes found the cluster. It means nothing later, whatever the number of replicas is then.
            - name: KVORUM_EXPECT
              value: "3"
            - name: KVORUM_PASSWORD_FILE
              value: /etc/kvorum/password
            - name: KVORUM_CLUSTER_SECRET_FILE
              value: /etc/kvorum/cluster-secret
            # The leader makes a backup every hour, on the volume that it has for them. More of it: [backup] in the
            # reference. With a claim that all pods share (ReadWriteMany) in its place, all are in one folder.
            - name: KVORUM_BACKUP_TO
              value: /backup
            - name: KVORUM_BACKUP_EVERY
              value: 1h
            - name: KVORUM_BACKUP_KEEP
              value: "24"
            # Every write between them, too: a restore can go to any moment.
            - name: KVORUM_BACKUP_LOG
              value: "true"
            # Caches and buffers are fitted to the limit of memory below.
            - name: KVORUM_MEMORY
              valueFrom:
                resourceFieldRef:
                  resource: limits.memory
            # Names by which HTTP clients call the service; others are refused.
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
            - name: peer
              containerPort: 9090
          # The ports open when the log has been read, which takes a minute at most on a slow disk.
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
                # Until the service sends no new clients here.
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
              memory: 2Gi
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
  # docs/operations/sizing.md has what both need. Kubernetes does not let these change once the object is there.
  volumeClaimTemplates:
    # Twice the data fits here: after a loss, what is restored lies beside what was there.
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
    # The data, and all that is written while the oldest backup is kept, a day here: in tables and as log.
    - metadata:
        name: backup
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
