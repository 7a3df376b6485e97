version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    groups:
      development:
        dependency-type: development
    # These two names stand for one major version each.
    ignore:
      - dependency-name: redlock-v4
      - dependency-name: redlock-v5
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/bench]
    schedule:
      interval: weekly
