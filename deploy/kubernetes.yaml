# Three agents that find each other through a headless service. See docs/operate/platforms.md.
apiVersion: v1
kind: Service
metadata:
  name: gossip
  labels:
    app.kubernetes.io/name: gossip
spec:
  # Headless: the name stands for the addresses of all pods, which is what a seed needs.
  clusterIP: None
  # Peers have to find each other before they are ready, since that is what makes them ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: gossip
  ports:
    - name: peer
      port: 7946
      targetPort: peer
---
# A drain takes one pod at a time, so that the cluster keeps its maps and a member to join through.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gossip
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: gossip
---
# All that the seed k8s:// needs. With the service above as the only seed, these three and serviceAccountName can go.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: gossip
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gossip
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gossip
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gossip
subjects:
  - kind: ServiceAccount
    name: gossip
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gossip
data:
  gossip.yaml: |
    # If pods have IPv6 addresses: "[::]:7946" here, "[::]:7980" for admin, and see GOSSIP_ADVERTISE below.
    listen: 0.0.0.0:7946
    # Choose a unique name for a new cluster. Keep it afterwards, because a data directory refuses another name.
    cluster: production
    seeds:
      - gossip:7946
      - k8s://app.kubernetes.io/name=gossip
    # Create the Secret first:
    #   gossip keys generate | kubectl create secret generic gossip-keys --from-file=keys=/dev/stdin
    keysFile: /etc/gossip-keys/keys
    # Read by the kubelet, by Prometheus and by people; whoever reaches a pod could act otherwise.
    admin: 0.0.0.0:7980
    readOnly: true
    logFormat: json
    logLevel: info
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gossip
  labels:
    app.kubernetes.io/name: gossip
spec:
  replicas: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: gossip
  template:
    metadata:
      labels:
        app.kubernetes.io/name: gossip
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7980"
        prometheus.io/path: /metrics
    spec:
      serviceAccountName: gossip
      # The default of gracePeriod.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        # The files of a Secret belong to root. This group may read them.
        fsGroup: 1000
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
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # If pods have IPv6 addresses: "[$(POD_IP)]:7946", and see listen above.
            - name: GOSSIP_ADVERTISE
              value: $(POD_IP):7946
            - name: GOSSIP_NAME
              value: $(POD_NAME)
          ports:
            - name: peer
              containerPort: 7946
            - name: admin
              containerPort: 7980
          # Ready once it is part of the cluster, by gRPC's health check. Shared keys would keep the kubelet from 7946.
          readinessProbe:
            grpc:
              port: 7980
            periodSeconds: 2
          # Alive as long as it listens: one that is alone need not be restarted.
          livenessProbe:
            tcpSocket:
              port: peer
            periodSeconds: 10
          resources:
            requests:
              cpu: 50m
              memory: 96Mi
            limits:
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: ["ALL"]
          volumeMounts:
            - name: config
              mountPath: /etc/gossip
              readOnly: true
            - name: keys
              mountPath: /etc/gossip-keys
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: gossip
        - name: keys
          secret:
            secretName: gossip-keys
            # 0440: the agent refuses a key file that all users can read.
            defaultMode: 288
---
# Only pods of this cluster may reach the peers' port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: gossip
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: gossip
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 7946
      # Add the labels of each application that joins these agents.
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: gossip
    # A policy closes every port that it does not list.
    - ports:
        - port: 7980
