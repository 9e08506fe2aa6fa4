# The server and its data: `docker compose up --build`, then http://127.0.0.1:4000/graphql. Only this machine can reach
# the server, and everybody on this machine may read and write everything. Before others can reach the server, replace
# ACCESS by the keys of your tokens: node_modules/tideline/docs/guide/deploy.md
services:
  tideline:
    build: .
    environment:
      ACCESS: open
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
    stop_grace_period: 10s
    restart: unless-stopped

volumes:
  tideline-data:
