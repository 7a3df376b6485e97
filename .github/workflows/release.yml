# Publishes the package when a version is tagged: git tag v0.2.0 && git push --tags
# Whoever owns the name on npm allows this workflow as a trusted publisher, so there is no token to keep.
name: Release
on:
  push:
    tags: ['v*']

permissions:
  contents: read
  id-token: write

jobs:
  publish:
    runs-on: ubuntu-latest
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 24
          registry-url: https://registry.npmjs.org
      - run: .ci/run
      - run: npm publish --provenance --access public
