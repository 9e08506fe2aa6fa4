# syntax=docker/dockerfile:1

FROM node:26-bookworm-slim AS build
WORKDIR /app
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts
COPY . .
# Nobody needs the types of packages in a container.
RUN npm run build && npm run build:console && npm prune --omit=dev \
  && find node_modules -type f \( -name '*.map' -o -name '*.d.ts' -o -name '*.d.?ts' \) -delete

FROM node:26-bookworm-slim
WORKDIR /app
COPY --from=build /app/package.json /app/collections.ts ./
COPY --from=build /app/node_modules ./node_modules
COPY --from=build /app/dist ./dist
COPY --from=build /app/console/dist ./console/dist
RUN ln -s /app/dist/cli/main.js /usr/local/bin/tideline
# A volume that is mounted here for the first time takes over who owns it.
RUN install -d -o node -g node /data
USER node
# Some commands need a temporary file, and a read-only container can write nowhere else.
ENV NODE_ENV=production PORT=4000 HOST=0.0.0.0 DATA_DIR=/data TMPDIR=/data
VOLUME /data
EXPOSE 4000
# Alive, not ready: a replica that waits for its Redis must not be restarted for it.
HEALTHCHECK --interval=5s --timeout=3s --start-period=20s \
  CMD ["node", "-e", "require(process.env.TLS_CERT_FILE ? 'https' : 'http').get({ host: '127.0.0.1', port: process.env.PORT, path: '/health/live', rejectUnauthorized: false }, ({ statusCode }) => process.exit(statusCode === 200 ? 0 : 1)).on('error', () => process.exit(1))"]
CMD ["node", "--no-allocation-site-pretenuring", "dist/server/main.js"]
