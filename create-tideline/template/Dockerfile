# The server with your collections, for docker-compose.yml and for production.
FROM node:24-bookworm-slim
WORKDIR /app
COPY package.json package-lock.json tideline-*.tgz ./
RUN npm ci --omit=dev && install --directory --owner=node --group=node /data
COPY collections.ts resolvers.ts ./
USER node
ENV HOST=0.0.0.0 DATA_DIR=/data TMPDIR=/data
VOLUME /data
EXPOSE 4000
CMD ["node", "--no-allocation-site-pretenuring", "node_modules/tideline/dist/server/main.js"]
