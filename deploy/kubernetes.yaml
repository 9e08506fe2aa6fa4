# Two replicas of one site, and the Redis that holds their log: docs/guide/scaling.md, section "Kubernetes". Before you apply it, create
# what is yours: the settings with the keys of your tokens, a password for Redis, and your collections.
#
#   kubectl create secret generic tideline --from-env-file=production.env
#   kubectl create secret generic tideline-redis --from-literal=password=$(npx tideline secret)
#   kubectl create configmap tideline --from-file=collections.ts
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: tideline
spec:
  serviceName: tideline
  replicas: 2
  # Replicas do not wait for one another.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: tideline }
  template:
    metadata:
      labels: { app: tideline }
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        # Lets the server write to its volume.
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      # SHUTDOWN_DELAY_SECONDS, the five in which the server shuts down gracefully, and a reserve.
      terminationGracePeriodSeconds: 30
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 1
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: tideline }
      containers:
        - name: tideline
          # The image that you have built and pushed.
          image: registry.example.org/tideline:0.4.0
          envFrom:
            - secretRef: { name: tideline }
          env:
            - name: REDIS_PASSWORD
              valueFrom:
                secretKeyRef: { name: tideline-redis, key: password }
            - name: REDIS_URL
              value: redis://:$(REDIS_PASSWORD)@tideline-redis:6379
            # The number of proxies in front: here, one ingress. Without it, all anonymous clients would have the
            # private address of the ingress, which has no rate limits.
            - name: TRUST_PROXY
              value: "1"
            # Kubernetes signals a pod while it is still removing it from the service, so the server goes on serving.
            - name: SHUTDOWN_DELAY_SECONDS
              value: "20"
            - name: REPLICA_ID
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          ports:
            - { name: http, containerPort: 4000 }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 2Gi }
          # A large checkpoint takes a while to read.
          startupProbe:
            httpGet: { path: /health/live, port: http }
            periodSeconds: 2
            failureThreshold: 60
          # Alive, not ready: a replica that waits for its Redis must not be restarted for it.
          livenessProbe:
            httpGet: { path: /health/live, port: http }
          readinessProbe:
            httpGet: { path: /health/ready, port: http }
            periodSeconds: 2
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: collections, mountPath: /app/collections.ts, subPath: collections.ts, readOnly: true }
      volumes:
        - name: collections
          configMap: { name: tideline }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
---
apiVersion: v1
kind: Service
metadata:
  name: tideline
spec:
  selector: { app: tideline }
  # Remove this if the replicas share a bucket (BLOB_STORE). Without one, only the replica that began a resumable upload
  # can continue it, and an ingress needs a setting of its own for that.
  sessionAffinity: ClientIP
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: tideline
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: tideline }
---
# Leave out the rest and REDIS_PASSWORD if you have a Redis, and name that one in REDIS_URL.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: tideline-redis
spec:
  serviceName: tideline-redis
  replicas: 1
  selector:
    matchLabels: { app: tideline-redis }
  template:
    metadata:
      labels: { app: tideline-redis }
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: redis
          image: redis:7.2-bookworm
          # Every write is on disk before it is answered: docs/guide/redis.md, section "Durability".
          args:
            [
              redis-server,
              --appendonly,
              "yes",
              --appendfsync,
              always,
              --maxmemory-policy,
              noeviction,
              --requirepass,
              $(REDISCLI_AUTH),
            ]
          env:
            # Under this name, the probe's redis-cli reads the password too.
            - name: REDISCLI_AUTH
              valueFrom:
                secretKeyRef: { name: tideline-redis, key: password }
          ports:
            - { name: redis, containerPort: 6379 }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 100m, memory: 256Mi }
          readinessProbe:
            # PING may answer an error with exit code 0.
            exec: { command: [sh, -c, redis-cli ping | grep -q PONG] }
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
---
apiVersion: v1
kind: Service
metadata:
  name: tideline-redis
spec:
  clusterIP: None
  selector: { app: tideline-redis }
  ports:
    - { name: redis, port: 6379 }
---
# Whoever can use Redis reads and writes the whole site, past all access rules.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: tideline-redis
spec:
  podSelector:
    matchLabels: { app: tideline-redis }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { app: tideline }
      ports:
        - { protocol: TCP, port: 6379 }
