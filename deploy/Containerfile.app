# An image of your application. Copy this file into its folder, and name your program in the last line.
# List node_modules and .env in your .dockerignore. See docs/operate/platforms.md.
FROM docker.io/library/node:26-slim
ENV NODE_ENV=production
WORKDIR /app
# The pattern matches gossip's tarball, which must be in this folder if you installed it.
COPY package.json package-lock.json *.tgz ./
# An install from git needs git, which this base image lacks: use node:26 in its place.
RUN npm ci --omit=dev
COPY . .
# For GOSSIP_DATA_DIR=/data. A new named volume there takes over this owner.
RUN install -d -o node -g node /data
USER node
# Start node directly, and keep the brackets. "npm start" or a shell would not pass SIGTERM on, so the platform would
# kill the application before it has handed over its sessions.
# For an application that uses Redis, put "node_modules/.bin/gossip", "run", "--" before "node".
CMD ["node", "server.js"]
