# Tideline with your definitions and the built page. See docker-compose.yml.
FROM node:26-bookworm-slim AS build
WORKDIR /app
COPY package*.json tideline-*.tgz ./
# Other package managers leave no package-lock.json.
RUN if [ -f package-lock.json ]; then npm ci; else npm install; fi
COPY . .
RUN npm run build && npm prune --omit=dev

FROM node:26-bookworm-slim
WORKDIR /app
COPY --from=build /app ./
# A new volume takes its owner from the folder at which it is mounted.
RUN install -d -o node -g node /data /backups /builds
USER node
ENV PATH=/app/node_modules/.bin:$PATH NODE_ENV=production HOST=0.0.0.0 PORT=4000 PUBLIC_DIR=dist
# The data has a folder inside its volume, so that you can move it aside before a restore.
ENV DATA_DIR=/data/site TMPDIR=/data
VOLUME /data
EXPOSE 4000
CMD ["node", "--no-allocation-site-pretenuring", "node_modules/tideline/dist/server/main.js"]
