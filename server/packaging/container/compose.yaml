# A Raft group of three members on one machine. Put two random values into a file named .env beside this one:
#
#     printf 'PASSWORD=%s\nGROUP_SECRET=%s\n' "$(openssl rand -hex 16)" "$(openssl rand -hex 16)" >.env
#     docker compose up --wait
#
# Programs on the host connect to 127.0.0.1 on port 7001, 7002 or 7003. Programs in other containers connect to db1,
# db2 or db3 on port 6379. Cluster and Sentinel clients are sent to the announced endpoints, which work only on the
# host. If such clients run in containers instead, remove the two announce settings.
name: blitzdb

x-environment: &environment
  BLITZDB_GROUP: db1,db2,db3
  BLITZDB_GROUP_SECRET: ${GROUP_SECRET:?set GROUP_SECRET to at least 16 random characters}
  BLITZDB_GROUP_FORWARD: "yes"
  BLITZDB_GROUP_REPLICATE_USERS_AND_SCRIPTS: "yes"
  BLITZDB_REQUIREPASS: ${PASSWORD:?set PASSWORD to the password for clients}
  BLITZDB_CLUSTER_ANNOUNCE_IP: 127.0.0.1
  BLITZDBCLI_AUTH: ${PASSWORD}

x-member: &member
  image: blitzdb:0.1.2
  pull_policy: never
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  # A leader hands over when it receives SIGTERM.
  stop_grace_period: 60s
  healthcheck:
    test: [CMD, blitzdb-cli, -e, dbsize]
    interval: 5s
    timeout: 5s
    start_period: 10m

services:
  # Only this service builds the image, which all three use.
  db1:
    <<: *member
    pull_policy: build
    build:
      context: ../../..
      dockerfile: server/packaging/container/Containerfile
    environment:
      <<: *environment
      BLITZDB_GROUP_ADDRESS: db1
      BLITZDB_CLUSTER_ANNOUNCE_PORT: "7001"
    ports: ["127.0.0.1:7001:6379"]
    volumes: ["db1:/data"]
  db2:
    <<: *member
    environment:
      <<: *environment
      BLITZDB_GROUP_ADDRESS: db2
      BLITZDB_CLUSTER_ANNOUNCE_PORT: "7002"
    ports: ["127.0.0.1:7002:6379"]
    volumes: ["db2:/data"]
  db3:
    <<: *member
    environment:
      <<: *environment
      BLITZDB_GROUP_ADDRESS: db3
      BLITZDB_CLUSTER_ANNOUNCE_PORT: "7003"
    ports: ["127.0.0.1:7003:6379"]
    volumes: ["db3:/data"]

volumes:
  db1: {}
  db2: {}
  db3: {}
