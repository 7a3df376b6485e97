# Test servers for running lockbench against external servers. They listen on loopback only, and persist no data.
#
#   docker compose --profile quorum up -d --wait
#   lockbench --redis localhost:7001,localhost:7002,localhost:7003,localhost:7004,localhost:7005
#
#   docker compose --profile replicated up -d --wait
#   lockbench --strategy failover --replicas 2 --redis localhost:7010,localhost:7011,localhost:7012
#
#   docker compose --profile postgres up -d --wait
#   lockbench --strategy postgres --postgres postgres://lockbench@localhost:7030/postgres
#
#   docker compose --profile sentinel up -d --wait
#   lockbench --strategy failover-sentinel --redis \
#     localhost:7020,localhost:7021,localhost:7022,localhost:7023,localhost:7024,localhost:7025
#
#   docker compose --profile etcd up -d --wait
#   lockbench --strategy etcd --etcd localhost:7041,localhost:7042,localhost:7043
#
#   docker compose --profile zookeeper up -d --wait
#   lockbench --strategy zookeeper --zookeeper localhost:7051,localhost:7052,localhost:7053
#
#   docker build -f docs/deploy/Dockerfile -t lockbench .
#   docker compose --profile machines up --scale worker=4 --abort-on-container-exit
#
# The last profile runs the clients in containers as well; see docs/machines.md. LOCKBENCH_STRATEGY and LOCKBENCH_MACHINES change the run.
#
# To stop and remove the servers, name their profile again: docker compose --profile quorum down
#
# To use Valkey: LOCKBENCH_IMAGE=valkey/valkey:9-alpine docker compose ... (its official image accepts the same arguments).

x-redis: &redis
  image: ${LOCKBENCH_IMAGE:-redis:8-alpine}
  # Keeps the log messages of the servers out of the report. `docker compose logs` still shows them.
  attach: false
  command: [--save, '', --appendonly, 'no', --repl-diskless-sync-delay, '0']
  # The images declare a volume for /data, which would be left behind without this tmpfs.
  tmpfs: /data
  healthcheck:
    test: [CMD, redis-cli, ping]
    interval: 1s
    timeout: 1s
    retries: 30

x-replica: &replica
  <<: *redis
  profiles: [replicated]
  command: [--save, '', --appendonly, 'no', --repl-diskless-sync-delay, '0', --replicaof, primary, '6379']
  depends_on:
    primary:
      condition: service_healthy
  healthcheck:
    # Healthy once it is connected to its primary.
    test: [CMD-SHELL, 'redis-cli role | grep -q connected']
    interval: 1s
    timeout: 1s
    retries: 30

x-watched: &watched
  <<: *replica
  profiles: [sentinel]
  command: [--save, '', --appendonly, 'no', --repl-diskless-sync-delay, '0', --replicaof, watched-primary, '6379']
  depends_on:
    watched-primary:
      condition: service_healthy

x-sentinel: &sentinel
  <<: *redis
  profiles: [sentinel]
  # A sentinel rewrites its configuration file, so each one needs its own copy.
  command:
    - sh
    - -c
    - |
      printf '%s\n' \
        'port 26379' \
        'sentinel resolve-hostnames yes' \
        'sentinel monitor lockbench watched-primary 6379 2' \
        'sentinel down-after-milliseconds lockbench 500' \
        'sentinel failover-timeout lockbench 2000' > /tmp/sentinel.conf
      exec redis-server /tmp/sentinel.conf --sentinel
  depends_on:
    watched-replica-1:
      condition: service_healthy
    watched-replica-2:
      condition: service_healthy
  healthcheck:
    # Healthy once it has discovered the other two sentinels.
    test: [CMD-SHELL, 'redis-cli -p 26379 sentinel ckquorum lockbench | grep -q "OK 3"']
    interval: 1s
    timeout: 1s
    retries: 30

x-master: &master
  <<: *redis
  profiles: [quorum, machines]

x-etcd: &etcd
  image: ${BENCH_ETCD_IMAGE:-quay.io/coreos/etcd:v3.7.4}
  profiles: [etcd]
  environment: &etcd-environment
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_INITIAL_CLUSTER: etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,etcd-3=http://etcd-3:2380
    ETCD_HEARTBEAT_INTERVAL: '50'
    ETCD_ELECTION_TIMEOUT: '250'
    ETCD_DATA_DIR: /data
  tmpfs: /data
  healthcheck:
    test: [CMD, etcdctl, endpoint, health]
    interval: 1s
    timeout: 2s
    retries: 30
# Allows session timeouts down to 400 ms, like the servers that lockbench starts. The image's default minimum of 4 s
# would lengthen every shorter lease.
x-zookeeper: &zookeeper
  image: ${BENCH_ZOOKEEPER_IMAGE:-zookeeper:3.9}
  profiles: [zookeeper]
  tmpfs: [/data, /datalog]
  healthcheck:
    test: [CMD-SHELL, 'echo srvr | nc localhost 2181 | grep -q Mode']
    interval: 1s
    timeout: 1s
    retries: 60

x-zookeeper-settings: &zookeeper-settings
  ZOO_TICK_TIME: 200
  ZOO_INIT_LIMIT: 50
  ZOO_SYNC_LIMIT: 5
  ZOO_MAX_CLIENT_CNXNS: 0
  ZOO_ADMINSERVER_ENABLED: 'false'
  ZOO_4LW_COMMANDS_WHITELIST: '*'
  ZOO_CFG_EXTRA: minSessionTimeout=400 maxSessionTimeout=60000
  SERVER_JVMFLAGS: -Dzookeeper.forceSync=no
  ZOO_SERVERS: >-
    server.1=zookeeper-1:2888:3888;2181 server.2=zookeeper-2:2888:3888;2181 server.3=zookeeper-3:2888:3888;2181

x-lockbench: &lockbench
  image: lockbench
  profiles: [machines]
  depends_on:
    coordinator:
      condition: service_healthy

services:
  coordinator: { <<: *redis, profiles: [machines] }
  worker: { <<: *lockbench, attach: false, command: [worker, --join, 'redis://coordinator:6379'] }
  bench:
    <<: *lockbench
    command:
      - --strategy=${LOCKBENCH_STRATEGY:-redlock}
      - --redis=master-1,master-2,master-3,master-4,master-5
      - --machines=${LOCKBENCH_MACHINES:-4}
      - --join=redis://coordinator:6379

  master-1: { <<: *master, ports: ['127.0.0.1:7001:6379'] }
  master-2: { <<: *master, ports: ['127.0.0.1:7002:6379'] }
  master-3: { <<: *master, ports: ['127.0.0.1:7003:6379'] }
  master-4: { <<: *master, ports: ['127.0.0.1:7004:6379'] }
  master-5: { <<: *master, ports: ['127.0.0.1:7005:6379'] }

  primary: { <<: *redis, profiles: [replicated], ports: ['127.0.0.1:7010:6379'] }
  replica-1: { <<: *replica, ports: ['127.0.0.1:7011:6379'] }
  replica-2: { <<: *replica, ports: ['127.0.0.1:7012:6379'] }

  watched-primary: { <<: *redis, profiles: [sentinel], ports: ['127.0.0.1:7020:6379'] }
  watched-replica-1: { <<: *watched, ports: ['127.0.0.1:7021:6379'] }
  watched-replica-2: { <<: *watched, ports: ['127.0.0.1:7022:6379'] }
  sentinel-1: { <<: *sentinel, ports: ['127.0.0.1:7023:26379'] }
  sentinel-2: { <<: *sentinel, ports: ['127.0.0.1:7024:26379'] }
  sentinel-3: { <<: *sentinel, ports: ['127.0.0.1:7025:26379'] }

  postgres:
    image: ${BENCH_POSTGRES_IMAGE:-postgres:18-alpine}
    profiles: [postgres]
    command: [postgres, -c, fsync=off, -c, full_page_writes=off, -c, max_connections=500]
    environment:
      POSTGRES_USER: lockbench
      POSTGRES_DB: postgres
      POSTGRES_HOST_AUTH_METHOD: trust
      # The image of PostgreSQL 18 has another default folder than earlier ones, and refuses a mount at the old one.
      PGDATA: /pgdata/data
    ports: ['127.0.0.1:7030:5432']
    tmpfs: /pgdata
    healthcheck:
      # Without -h, the temporary server that creates the database would count, although it accepts no TCP connections.
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, lockbench, -d, postgres]
      interval: 1s
      timeout: 1s
      retries: 60

  etcd-1:
    <<: *etcd
    ports: ['127.0.0.1:7041:2379']
    environment:
      <<: *etcd-environment
      ETCD_NAME: etcd-1
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-1:2380

  etcd-2:
    <<: *etcd
    ports: ['127.0.0.1:7042:2379']
    environment:
      <<: *etcd-environment
      ETCD_NAME: etcd-2
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-2:2380

  etcd-3:
    <<: *etcd
    ports: ['127.0.0.1:7043:2379']
    environment:
      <<: *etcd-environment
      ETCD_NAME: etcd-3
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-3:2380
  zookeeper-1:
    <<: *zookeeper
    ports: ['127.0.0.1:7051:2181']
    environment: { <<: *zookeeper-settings, ZOO_MY_ID: 1 }
  zookeeper-2:
    <<: *zookeeper
    ports: ['127.0.0.1:7052:2181']
    environment: { <<: *zookeeper-settings, ZOO_MY_ID: 2 }
  zookeeper-3:
    <<: *zookeeper
    ports: ['127.0.0.1:7053:2181']
    environment: { <<: *zookeeper-settings, ZOO_MY_ID: 3 }
