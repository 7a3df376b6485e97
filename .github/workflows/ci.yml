name: CI
on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: sudo apt-get update && sudo apt-get install -y php-cli php-redis pgbouncer libfaketime
      - run: .ci/run ${{ matrix.part }}/4

  long:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # Only root can start the two engines of the Swarm.
      - run: sudo env "PATH=$PATH" npm run test:long -- ${{ matrix.part }}/4

  macos:
    runs-on: macos-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: brew install redis
      - run: npm start
      - run: npm test

  locks:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    services:
      redis-1:
        image: redis:8-alpine
        ports: ['7001:6379']
        options: --health-cmd "redis-cli ping" --health-interval 1s --health-retries 30
      redis-2:
        image: redis:8-alpine
        ports: ['7002:6379']
        options: --health-cmd "redis-cli ping" --health-interval 1s --health-retries 30
      redis-3:
        image: redis:8-alpine
        ports: ['7003:6379']
        options: --health-cmd "redis-cli ping" --health-interval 1s --health-retries 30
      redis-4:
        image: redis:8-alpine
        ports: ['7004:6379']
        options: --health-cmd "redis-cli ping" --health-interval 1s --health-retries 30
      redis-5:
        image: redis:8-alpine
        ports: ['7005:6379']
        options: --health-cmd "redis-cli ping" --health-interval 1s --health-retries 30
    steps:
      # The comparison builds an older commit.
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: ./.github/actions/bench
        with:
          config: .github/bench.config.json
          args: --redis localhost:7001,localhost:7002,localhost:7003,localhost:7004,localhost:7005
