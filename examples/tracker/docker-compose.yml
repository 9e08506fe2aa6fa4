# Production on one machine, with HTTPS and daily backups: node_modules/tideline/docs/guide/deploy.md
#   npx tideline env app.example.org
#   docker compose up --build --detach
x-service: &service
  restart: unless-stopped
  # Unlike the default driver, this one deletes old logs.
  logging:
    driver: local

services:
  caddy:
    <<: *service
    image: caddy:2.11
    # `tideline env` writes this file too. It has only PUBLIC_URL.
    env_file: caddy.env
    ports:
      - "80:80"
      - "443:443"
      - "443:443/udp"
    volumes:
      - ./Caddyfile:/etc/caddy/Caddyfile:ro
      - certificates:/data
      - builds:/builds:ro

  server:
    <<: *service
    build: .
    env_file: production.env
    read_only: true
    volumes:
      - data:/data
      - backups:/backups
    depends_on:
      scripts:
        condition: service_completed_successfully
    healthcheck:
      test:
        - CMD
        - node
        - -e
        - "fetch('http://127.0.0.1:' + process.env.PORT + '/health/ready').then(({ ok }) => process.exit(ok ? 0 : 1))"
      interval: 5s
      start_period: 5m

  # Copies this build's scripts to where Caddy serves them, keeps those of the last ten builds, and ends.
  scripts:
    build: .
    command:
      - sh
      - -ec
      - |
        build=/builds/build-$$(ls -R dist/assets | md5sum | cut -c 1-12)
        rm -rf /builds/new && mkdir -p /builds/new && cp -R dist/assets /builds/new
        [ -d $$build ] || mv /builds/new $$build
        touch $$build
        ls -dt /builds/build-* | tail -n +11 | xargs rm -rf /builds/new
    volumes:
      - builds:/builds

volumes:
  data:
  backups:
  builds:
  certificates:
