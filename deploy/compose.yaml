# examples/shop in any number of containers. See docs/operate/platforms.md.
name: shop
services:
  shop:
    build:
      context: ..
      dockerfile_inline: |
        FROM docker.io/library/node:24-slim
        WORKDIR /app
        COPY . .
        RUN npm ci --ignore-scripts && npm run build
        USER node
        CMD ["node", "examples/shop/shop.js"]
    scale: 3
    # Each container gets a free port of the host.
    ports: ["127.0.0.1::3000"]
    environment:
      GOSSIP_LISTEN: 0.0.0.0:7946
      # The service's name stands for all its containers.
      GOSSIP_SEEDS: shop:7946
      GOSSIP_CLUSTER: shop
    # The default of 10 s could cut the hand-over short.
    stop_grace_period: 30s
