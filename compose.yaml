# Three nodes on this machine, built from this clone: docker compose up --build -d
# Clients connect to 127.0.0.1:2181 to 2183, and the console is at http://127.0.0.1:3681.
# Clients and peers need no password, so the ports are published on loopback only. docs/install.md has the details.

x-node: &node
  image: localhost/troupe:source
  pull_policy: never
  entrypoint:
    - /usr/share/troupe/container/entrypoint
    - '--set=members=[{id = 1, address = "zoo1:2681"}, {id = 2, address = "zoo2:2681"}, {id = 3, address = "zoo3:2681"}]'
    - --set=peer-address="0.0.0.0:2681"
    - --set=http-address="0.0.0.0"
    # On a published port of the same number, the console would link to zoo2 and zoo3, which the browser cannot resolve.
    - --set=http-port=8080
    - --set=console=true
  environment:
    # This tells commands in the container, such as `troupe why`, where the HTTP port is.
    TROUPE_OPTIONS: --config-file=/etc/troupe/node.conf --set=http-port=8080
  read_only: true
  cap_drop: [ALL]
  restart: unless-stopped
  # Podman's default image format drops the health check of the Containerfile.
  healthcheck:
    test: [CMD, zkServer.sh, status]
    interval: 10s
    start_period: 30m

services:
  zoo1:
    <<: *node
    # The other services use this image, so that Troupe is compiled once.
    build:
      context: .
      dockerfile: packaging/container/Containerfile
    command: ["--set=id=1"]
    ports: ["127.0.0.1:2181:2181", "127.0.0.1:3681:8080"]
    volumes: ["zoo1:/var/lib/troupe"]
  zoo2:
    <<: *node
    command: ["--set=id=2"]
    ports: ["127.0.0.1:2182:2181", "127.0.0.1:3682:8080"]
    volumes: ["zoo2:/var/lib/troupe"]
  zoo3:
    <<: *node
    command: ["--set=id=3"]
    ports: ["127.0.0.1:2183:2181", "127.0.0.1:3683:8080"]
    volumes: ["zoo3:/var/lib/troupe"]

volumes:
  zoo1:
  zoo2:
  zoo3:
