# Three nodes on one Linux machine. See docs/reference/containers.md.
name: reelmesh

x-image: &image
  image: localhost/reelmesh
  pull_policy: never
  # Lets the nodes see their clients' addresses, and browsers reach the addresses that the nodes announce.
  network_mode: host

x-node: &node
  <<: *image
  init: true
  restart: unless-stopped
  stop_grace_period: 1m

services:
  # Creates the cluster and its join secret. The profile keeps `up` from running it, and it refuses to run twice,
  # because a first node that has lost its volume must not create a second cluster.
  init:
    <<: *image
    profiles: [init]
    build:
      context: ../..
      dockerfile: packaging/Containerfile
    entrypoint: [/bin/sh, -ec]
    command:
      - |
        if [ -s /etc/reelmesh/secrets/join ]; then
          echo "This cluster already exists. Start it with: docker compose up --detach" >&2
          exit 1
        fi
        umask 077
        reelmesh cluster init --node node-1 >/dev/null
        reelmesh cluster secret >/etc/reelmesh/secrets/join
        echo "Created the cluster. Start it with: docker compose up --detach"
    volumes:
      - ./cluster.toml:/etc/reelmesh/cluster.toml:ro,z
      - secrets:/etc/reelmesh/secrets
      - origin:/mnt/reelmesh
      - node-1:/var/lib/reelmesh

  node-1:
    <<: *node
    environment:
      REELMESH_NODE: node-1
      REELMESH_URL: http://127.0.0.1:8080
    volumes:
      - ./cluster.toml:/etc/reelmesh/cluster.toml:ro,z
      - secrets:/etc/reelmesh/secrets:ro
      - origin:/mnt/reelmesh
      - node-1:/var/lib/reelmesh

  node-2:
    <<: *node
    environment:
      REELMESH_NODE: node-2
      REELMESH_URL: http://127.0.0.1:8081
    volumes:
      - ./cluster.toml:/etc/reelmesh/cluster.toml:ro,z
      - secrets:/etc/reelmesh/secrets:ro
      - origin:/mnt/reelmesh
      - node-2:/var/lib/reelmesh

  node-3:
    <<: *node
    environment:
      REELMESH_NODE: node-3
      REELMESH_URL: http://127.0.0.1:8082
    volumes:
      - ./cluster.toml:/etc/reelmesh/cluster.toml:ro,z
      - secrets:/etc/reelmesh/secrets:ro
      - origin:/mnt/reelmesh
      - node-3:/var/lib/reelmesh

volumes:
  secrets:
  origin:
  node-1:
  node-2:
  node-3:
