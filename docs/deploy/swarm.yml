# Tests a lock from four machines with Docker Swarm. On a manager:
#
#   docker build -f docs/deploy/Dockerfile -t lockbench .     # on each machine, or push the image to your registry
#   docker stack deploy -c docs/deploy/swarm.yml lockbench
#   docker service logs --follow lockbench_bench
#
# docs/machines.md explains the run. The services master-1 to master-5 are the servers under test.

version: '3.8'

x-redis: &redis
  image: ${LOCKBENCH_IMAGE:-redis:8-alpine}
  command: [redis-server, --save, '', --appendonly, 'no', --protected-mode, 'no']
  deploy:
    # Connects clients directly, without the load balancer of Swarm.
    endpoint_mode: dnsrr

services:
  coordinator: *redis
  master-1: *redis
  master-2: *redis
  master-3: *redis
  master-4: *redis
  master-5: *redis

  worker:
    image: lockbench
    # Names the machines in the report.
    hostname: '{{.Node.Hostname}}-{{.Task.Slot}}'
    command: [worker, --join, 'redis://coordinator:6379']
    deploy:
      replicas: 4

  bench:
    image: lockbench
    command:
      - --strategy=redlock
      - --redis=master-1,master-2,master-3,master-4,master-5
      - --machines=4
      - --join=redis://coordinator:6379
    deploy:
      restart_policy:
        condition: none
