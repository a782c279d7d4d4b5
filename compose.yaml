# Three nodes on this machine, built from this clone: docker compose up --build -d
# Clients connect to 127.0.0.1:2181 to 2183, client actors to 3181 to 3183, and the console is at http://127.0.0.1:3681.
# The nodes' keys are in packaging/container/compose/node.conf.
# Clients and peers need no password, so the ports are published on loopback only. docs/containers.md has the details.

x-node: &node
  image: localhost/troupe:source
  pull_policy: never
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
    ports: ["127.0.0.1:2181:2181", "127.0.0.1:3181:3181", "127.0.0.1:3681:8080"]
    volumes: ["zoo1:/var/lib/troupe", "backups:/backups", "./packaging/container/compose:/etc/troupe:ro,z"]
  zoo2:
    <<: *node
    command: ["--set=id=2"]
    ports: ["127.0.0.1:2182:2181", "127.0.0.1:3182:3181", "127.0.0.1:3682:8080"]
    volumes: ["zoo2:/var/lib/troupe", "backups:/backups", "./packaging/container/compose:/etc/troupe:ro,z"]
  zoo3:
    <<: *node
    command: ["--set=id=3"]
    ports: ["127.0.0.1:2183:2181", "127.0.0.1:3183:3181", "127.0.0.1:3683:8080"]
    volumes: ["zoo3:/var/lib/troupe", "backups:/backups", "./packaging/container/compose:/etc/troupe:ro,z"]

volumes:
  zoo1:
  zoo2:
  zoo3:
  backups:
