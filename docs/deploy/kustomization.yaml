# The base for the overlay in docs/servers.md.
resources: [kubernetes.yml]
