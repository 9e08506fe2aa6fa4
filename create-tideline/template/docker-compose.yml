# The server and the Redis that holds its log: `docker compose up --build`, then http://127.0.0.1:4000/graphql. Only this machine can
# reach it, and everybody on it may read and write everything. Before others can reach it, replace ACCESS by the keys of your
# tokens: node_modules/tideline/docs/guide/tokens.md
services:
  redis:
    image: redis:7.2-bookworm
    command: ["redis-server", "--appendonly", "yes", "--appendfsync", "always", "--maxmemory-policy", "noeviction"]
    volumes:
      - redis-data:/data
    healthcheck:
      # PING may answer an error with exit code 0.
      test: ["CMD-SHELL", "redis-cli ping | grep -q PONG"]
      interval: 2s
      timeout: 3s
      retries: 30
    restart: unless-stopped

  tideline:
    build: .
    environment:
      ACCESS: open
      REDIS_URL: redis://redis:6379
      REPLICA_ID: a
    ports:
      - "127.0.0.1:4000:4000"
    volumes:
      - tideline-data:/data
    read_only: true
    healthcheck:
      test:
        ["CMD", "node", "-e", "fetch('http://127.0.0.1:4000/health/live').then(({ ok }) => process.exit(ok ? 0 : 1))"]
      interval: 5s
      timeout: 3s
      retries: 5
      start_period: 20s
    depends_on:
      redis:
        condition: service_healthy
    stop_grace_period: 10s
    restart: unless-stopped

volumes:
  redis-data:
  tideline-data:
