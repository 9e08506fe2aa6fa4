# One image with two commands: Tideline by default, and `next start` for the pages. See docker-compose.yml.
FROM node:26-bookworm-slim AS build
WORKDIR /app
ENV NEXT_TELEMETRY_DISABLED=1
COPY package*.json tideline-*.tgz ./
# Other package managers leave no package-lock.json.
RUN if [ -f package-lock.json ]; then npm ci; else npm install; fi
COPY . .
RUN npm run build && npm prune --omit=dev && rm -rf .next/cache && mv .next /next

FROM node:26-bookworm-slim
WORKDIR /app
COPY --from=build /app ./
# Next.js stores regenerated pages and resized images there.
COPY --from=build --chown=node:node /next .next
# A new volume takes its owner from the folder at which it is mounted.
RUN install -d -o node -g node /data /backups /builds
USER node
ENV PATH=/app/node_modules/.bin:$PATH NODE_ENV=production HOST=0.0.0.0 PORT=4000 NEXT_TELEMETRY_DISABLED=1
# The data has a folder inside its volume, so that you can move it aside before a restore.
ENV DATA_DIR=/data/site TMPDIR=/data
VOLUME /data
EXPOSE 4000 3000
CMD ["node", "--no-allocation-site-pretenuring", "node_modules/tideline/dist/server/main.js"]
