# Two replicas of one site, and the Redis that holds their log. `docker compose up --build`, then
# http://127.0.0.1:4000/graphql and http://127.0.0.1:4001/graphql. Only this machine can reach them, and everybody on it may
# read and write everything: docs/guide/tokens.md, before you publish the ports.
services:
  redis:
    image: redis:7.2-bookworm
    # Every write is on disk before it is answered: docs/guide/redis.md, section "Durability".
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

  replica-a:
    build: .
    environment:
      HOST: 0.0.0.0
      ACCESS: open
      PORT: "4000"
      REDIS_URL: redis://redis:6379
      REPLICA_ID: a
      SHUTDOWN_DELAY_SECONDS: "5"
    ports:
      - "127.0.0.1:4000:4000"
    volumes:
      - replica-a-data:/data
    read_only: true
    depends_on:
      redis:
        condition: service_healthy
    # The delay, the five seconds in which the server shuts down gracefully, and a reserve.
    stop_grace_period: 15s
    restart: unless-stopped

  replica-b:
    build: .
    environment:
      HOST: 0.0.0.0
      ACCESS: open
      PORT: "4001"
      REDIS_URL: redis://redis:6379
      REPLICA_ID: b
      SHUTDOWN_DELAY_SECONDS: "5"
    ports:
      - "127.0.0.1:4001:4001"
    volumes:
      - replica-b-data:/data
    read_only: true
    depends_on:
      redis:
        condition: service_healthy
    # The delay, the five seconds in which the server shuts down gracefully, and a reserve.
    stop_grace_period: 15s
    restart: unless-stopped

volumes:
  redis-data:
  replica-a-data:
  replica-b-data:
