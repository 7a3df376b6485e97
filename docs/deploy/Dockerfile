# An image with lockbench and a Redis server. From a clone of the repository:
#
#   docker build -f docs/deploy/Dockerfile -t lockbench .
#   docker run --rm lockbench --strategy redlock --nodes 5
#
# To keep the results:
#
#   mkdir -p results
#   docker run --rm --user "$(id -u)" -v "$PWD/results:/home/node/results" lockbench --strategy redlock --nodes 5

ARG BASE=node:26-bookworm-slim

FROM ${BASE} AS build
WORKDIR /build
COPY . .
RUN npm ci --ignore-scripts --no-audit --no-fund \
  && npm run build \
  && npm pack --ignore-scripts --pack-destination /tmp

FROM ${BASE}
RUN apt-get update \
  # Simulations compile a small library that changes the clock of the server.
  && apt-get install --yes --no-install-recommends gcc libc6-dev redis-server \
  && rm -rf /var/lib/apt/lists/*
COPY --from=build /tmp/lockbench-*.tgz /tmp/
RUN npm install --global --no-audit --no-fund /tmp/lockbench-*.tgz && rm /tmp/lockbench-*.tgz
USER node
WORKDIR /home/node
ENTRYPOINT ["lockbench"]
