# The base for the overlay in docs/machines.md.
resources: [kubernetes.yml]
