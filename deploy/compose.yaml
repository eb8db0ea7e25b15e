# examples/shop in any number of containers. See docs/operate/platforms.md.
#
# With a new image, Compose stops the old containers before it starts the new ones. Scaled containers cannot have a
# volume each, so three agents with volumes hold the sessions.
name: shop

x-peer: &peer
  GOSSIP_LISTEN: 0.0.0.0:7946
  GOSSIP_SEEDS: store-1:7946,store-2:7946,store-3:7946
  # Choose a unique name for a new cluster. Keep it afterwards, because a data directory refuses another name.
  GOSSIP_CLUSTER: shop
  # Without a value, Compose takes it from your environment. Make it with "gossip keys generate".
  GOSSIP_KEYS:

x-agent: &agent
  build:
    context: ..
    dockerfile: deploy/Containerfile
  environment:
    <<: *peer
    GOSSIP_CONFIG: /etc/gossip.yaml
    GOSSIP_GRACE_PERIOD: 150s
    # The volume keeps the keys, and the new container starts only after this one has ended.
    GOSSIP_SUCCESSOR_WAIT: 0s
  configs:
    - source: agent
      target: /etc/gossip.yaml
  restart: unless-stopped
  # Longer than an agent may take to hand its copies over.
  stop_grace_period: 150s

services:
  shop:
    build:
      context: ..
      dockerfile_inline: |
        FROM docker.io/library/node:26-slim
        WORKDIR /app
        COPY . .
        RUN npm ci --ignore-scripts && npm run build
        ENV NODE_ENV=production
        USER node
        CMD ["node", "examples/shop/shop.js"]
    scale: 3
    # Each container gets a free port of the host.
    ports: ["127.0.0.1::3000"]
    environment:
      <<: *peer
      HOLD_STORES: "false"
    depends_on: [store-1, store-2, store-3]
    restart: unless-stopped
    # The default of 10 s could cut running requests short.
    stop_grace_period: 30s
  store-1:
    <<: *agent
    volumes: ["store-1:/data"]
  store-2:
    <<: *agent
    volumes: ["store-2:/data"]
  store-3:
    <<: *agent
    volumes: ["store-3:/data"]

configs:
  agent:
    content: |
      dataDir: /data/gossip
      stores:
        sessions:
        rate-limits:
        cache:

volumes:
  store-1:
  store-2:
  store-3:
