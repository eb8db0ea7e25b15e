# Three agents that hold an application's stores, each with a volume for its journal. See docs/operate/data.md.
apiVersion: v1
kind: Service
metadata:
  name: store-agents
spec:
  # The name stands for the addresses of all pods, ready or not, which is what a seed needs.
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: store-agents
  ports:
    - name: peer
      port: 7946
      targetPort: peer
---
# A drain takes one pod at a time, so that the others can take its copies.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: store-agents
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: store-agents
---
# The arbiter keeps its records in Leases.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: store-agents
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: store-agents
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: store-agents
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: store-agents
subjects:
  - kind: ServiceAccount
    name: store-agents
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: store-agents
data:
  gossip.yaml: |
    listen: 0.0.0.0:7946
    # Choose a unique name for a new cluster. Keep it afterwards, because a data directory refuses another name.
    cluster: shop
    seeds:
      - store-agents:7946
    keysFile: /etc/gossip-secrets/keys
    # The remaining agent goes on even if a node with two of the three is lost.
    arbiter: kubernetes
    dataDir: /data/gossip
    # The same as terminationGracePeriodSeconds.
    gracePeriod: 150s
    # The volume keeps the keys, and the new pod starts only after this one has ended.
    successorWait: 0s
    stores:
      sessions: { maxBytes: 256 MiB }
      rate-limits: { maxBytes: 64 MiB }
      cache: { maxBytes: 256 MiB }
    # Every pod can read the figures. Keys, values and actions need the token.
    admin: 0.0.0.0:7980
    adminStores: true
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: store-agents
spec:
  serviceName: store-agents
  replicas: 3
  # After a full stop the agents wait for each other's journals, so they must start together, unlike with OrderedReady.
  podManagementPolicy: Parallel
  # An update replaces the next pod only when the last one has had time to get its copies.
  # Kubernetes before 1.34 ignores this with Parallel.
  minReadySeconds: 30
  selector:
    matchLabels:
      app.kubernetes.io/name: store-agents
  template:
    metadata:
      labels:
        app.kubernetes.io/name: store-agents
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7980"
    spec:
      serviceAccountName: store-agents
      # Longer than an agent may take to hand its copies over.
      terminationGracePeriodSeconds: 150
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: store-agents
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        # Otherwise each mount would open the journals to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: agent
          image: gossip:0.13.0
          args: ["agent"]
          env:
            # As a variable it also serves the commands with --join that kubectl exec runs.
            - name: GOSSIP_CONFIG
              value: /etc/gossip/gossip.yaml
            - name: GOSSIP_ADVERTISE
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            # Pods of one node must not be each other's backups. The default, the kernel's boot ID, cannot tell the nodes
            # apart if they share a kernel, as in kind, or if each pod has its own, as in a sandbox.
            - name: GOSSIP_METADATA
              value: machine=$(NODE_NAME)
            # As a variable it also serves the commands that kubectl exec runs.
            - name: GOSSIP_ADMIN_TOKEN_FILE
              value: /etc/gossip-secrets/token
          ports:
            - name: peer
              containerPort: 7946
            - name: admin
              containerPort: 7980
          readinessProbe:
            grpc:
              port: 7980
            periodSeconds: 2
          resources:
            requests:
              cpu: 250m
              memory: 2Gi
            limits:
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: ["ALL"]
          volumeMounts:
            - name: config
              mountPath: /etc/gossip
              readOnly: true
            - name: secrets
              mountPath: /etc/gossip-secrets
              readOnly: true
            - name: data
              mountPath: /data
      volumes:
        - name: config
          configMap:
            name: store-agents
        - name: secrets
          secret:
            secretName: store-agents
            # 0440: the agent refuses a key file that all users can read.
            defaultMode: 288
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            # A journal takes up to three times its store, and a stop saves every store once more.
            storage: 4Gi
---
# Only pods of this cluster may reach the peers' port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: store-agents
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: store-agents
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 7946
      # Replace "app: shop" with the labels of your application.
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: store-agents
        - podSelector:
            matchLabels:
              app: shop
    # A policy closes every port that it does not list.
    - ports:
        - port: 7980
