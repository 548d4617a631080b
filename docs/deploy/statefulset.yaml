# Three independent masters on three Kubernetes nodes:
#
#   kubectl create secret generic redlock --from-literal=password="$(openssl rand -hex 32)"
#   kubectl apply -f statefulset.yaml
#
# Clients in the same namespace mount the Secret, pass it as --password-file or
# options::password_file, and list each pod. Never list the Service's own name: it leads each client
# to another pod, so that two can hold one lock.
#
#   REDLOCK_NODES='redis://redlock-0.redlock:6379,redis://redlock-1.redlock:6379,redis://redlock-2.redlock:6379'
#
# The memory holds the fence counters of about one new name a second, or of 180 if the clients add
# ?fence_retention=1h to a URI (docs/servers.md#memory-for-fence-counters). To change the password,
# follow docs/procedures.md#rotate-the-statefulsets-password.
#
# A new pod votes once its restart guard has ended, after about a minute. That is before it is ready:
# readiness only paces restarts and drains.
# Start a rollout only while all three pods are ready: the disruption budget does not limit it.
#
# The AOF and the volumes are for clients that still have durable=1 in their URIs. Those trust an
# empty node, so if you replace a volume, keep its pod down for the guard time, by default 73 s
# (docs/procedures.md#replace-a-server-at-the-same-address). To change `replicas`, follow
# docs/procedures.md#change-the-node-list.
#
# tests/docs/validate_deploy validates this file with a Kubernetes API server, and
# tests/docs/deploy_test.py runs its server arguments and probes as plain processes. It has never
# run under a container engine.

apiVersion: v1
kind: Service
metadata:
  name: redlock
spec:
  clusterIP: None
  # Holders must reach a restarted pod to refill their locks, long before it is ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: redlock
  ports:
    - name: redis
      port: 6379
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redlock
spec:
  serviceName: redlock
  replicas: 3
  # The first start waits for READY_UPTIME once, not three times. Updates still go pod by pod.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: redlock
  template:
    metadata:
      labels:
        app.kubernetes.io/name: redlock
    spec:
      automountServiceAccountToken: false
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: redlock
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: redis
          image: redis:8.0
          command: [redis-server]
          args: [
            --port, "6379",
            --dir, /data,
            --requirepass, $(REDISCLI_AUTH),
            --appendonly, "yes",
            --appendfsync, always,
            --no-appendfsync-on-rewrite, "no",
            # Keep this below half of the pod's limit, since a rewrite of the AOF can double it.
            --maxmemory, 100mb,
            --maxmemory-policy, noeviction,
            --save, "",
          ]
          env:
            # redis-cli reads this variable, so the probes log in with it.
            - name: REDISCLI_AUTH
              valueFrom:
                secretKeyRef:
                  name: redlock
                  key: password
            # Seconds of uptime until the pod is ready, and the next one may stop. A running client
            # counts its restart guard from when it reaches the new pod, which a DNS cache can delay
            # by 30 s. Holders refill their locks meanwhile.
            #
            # Use the guard time (docs/procedures.md#the-guard-time) plus 33: 106 by default, and 120
            # with a drift factor of 0.2. If all clients set ttl_limit=10s, 46 is enough, or 48 with
            # that factor. minReadySeconds cannot replace this, because drains ignore it.
            - name: READY_UPTIME
              value: "106"
          ports:
            - name: redis
              containerPort: 6379
          readinessProbe:
            exec:
              # With -e, an error reply fails, such as LOADING or that to a wrong password.
              command:
                - sh
                - -ec
                - |
                  redis-cli -e -p 6379 ping
                  uptime=$(redis-cli -p 6379 info server | grep ^uptime_in_seconds: | tr -cd 0-9)
                  echo "uptime is $uptime s, and must be $READY_UPTIME s"
                  [ "$uptime" -ge "$READY_UPTIME" ]
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 1
          livenessProbe:
            exec:
              # Without -e, any reply passes, so a server that is still loading is not killed.
              command: [redis-cli, -p, "6379", ping]
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
---
# A drain evicts a ready master only while the other two are ready.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: redlock
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: redlock
