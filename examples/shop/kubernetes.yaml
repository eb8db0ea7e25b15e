# The shop in three pods, whose sessions survive the loss of a node and a crash of all containers. See
# docs/operate/store-set-ups.md.
apiVersion: v1
kind: Service
metadata:
  name: shop-peers
spec:
  # The name stands for the addresses of all pods, ready or not, which is what a seed needs.
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: shop
  ports:
    - name: peer
      port: 7946
---
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector:
    app: shop
  ports:
    - port: 80
      targetPort: http
---
# A drain takes one pod at a time, so that the others can take its copies.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: shop
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 3
  # An old pod stays until its successor has run for a minute, so a release that crashes replaces none.
  minReadySeconds: 60
  strategy:
    rollingUpdate:
      maxUnavailable: 0
  selector:
    matchLabels:
      app: shop
  template:
    metadata:
      labels:
        app: shop
    spec:
      # Time to finish the requests, and to hand the copies over.
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: shop
      containers:
        - name: shop
          # Your image, which runs shop.js.
          image: shop
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            # Pods of one node have different addresses. With this, they are not each other's backups.
            - name: GOSSIP_METADATA
              value: machine=$(NODE_NAME)
            - name: GOSSIP_DATA_DIR
              value: /data
            - name: GOSSIP_CLUSTER
              value: shop
            - name: GOSSIP_LISTEN
              value: 0.0.0.0:7946
            - name: GOSSIP_SEEDS
              value: shop-peers:7946
          # It has SESSION_SECRET and GOSSIP_KEYS.
          envFrom:
            - secretRef:
                name: shop
          ports:
            - name: http
              containerPort: 3000
          # The shop listens once it has joined.
          readinessProbe:
            tcpSocket:
              port: http
            periodSeconds: 2
          volumeMounts:
            - name: data
              mountPath: /data
      volumes:
        # It survives a crash of the container, but not the removal of the pod.
        - name: data
          emptyDir: {}
