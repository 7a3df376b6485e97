# Tests a lock from four pods. It needs the Secret "lockbench". docs/machines.md has the commands, and an overlay for
# your own lock. To apply this file alone, replace the image "lockbench" and the addresses after --redis.

apiVersion: v1
kind: Service
metadata:
  name: lockbench-coordinator
spec:
  selector: { app: lockbench-coordinator }
  ports: [{ port: 6379 }]
---
apiVersion: v1
kind: Pod
metadata:
  name: lockbench-coordinator
  labels: { app: lockbench-coordinator }
spec:
  restartPolicy: Never
  enableServiceLinks: false
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 5
  securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: RuntimeDefault } }
  containers:
    - name: redis
      image: redis:8-alpine
      command: [sh, -c, 'exec redis-server --save "" --requirepass "${LOCKBENCH_JOIN_PASSWORD:?}"']
      env:
        - name: LOCKBENCH_JOIN_PASSWORD
          valueFrom: { secretKeyRef: { name: lockbench, key: LOCKBENCH_JOIN_PASSWORD } }
      resources: { requests: { cpu: 100m, memory: 64Mi } }
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
---
# An Indexed Job gives its pods the names lockbench-worker-0 to lockbench-worker-3, which the report shows.
apiVersion: batch/v1
kind: Job
metadata:
  name: lockbench-worker
spec:
  completionMode: Indexed
  completions: 4
  parallelism: 4
  template:
    spec:
      restartPolicy: Never
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: RuntimeDefault } }
      # Places the pods on different nodes if possible.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { job-name: lockbench-worker } }
      containers:
        - name: worker
          image: lockbench
          command:
            - sh
            - -c
            - |
              PATH=node_modules/.bin:$PATH
              exec lockbench worker --once --join redis://lockbench-coordinator:6379 "$@"
            - sh
          envFrom: [{ secretRef: { name: lockbench } }]
          resources: { requests: { cpu: 250m, memory: 256Mi } }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
---
# The benchmark runs in an init container, so its log ends with the report, and the pod becomes ready once it is done.
apiVersion: batch/v1
kind: Job
metadata:
  name: lockbench
spec:
  backoffLimit: 0
  template:
    metadata:
      annotations: { kubectl.kubernetes.io/default-container: bench }
    spec:
      restartPolicy: Never
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: RuntimeDefault } }
      volumes: [{ name: results, emptyDir: {} }]
      initContainers:
        - name: bench
          image: lockbench
          command:
            - sh
            - -c
            - |
              PATH=node_modules/.bin:$PATH
              lockbench --join redis://lockbench-coordinator:6379 --out /results "$@"
              echo $? >/results/exit-code
            - sh
          args:
            - --machines=4
            - --strategy=redlock
            - --redis=redis-1:6379,redis-2:6379,redis-3:6379,redis-4:6379,redis-5:6379
          envFrom: [{ secretRef: { name: lockbench } }]
          volumeMounts: [{ name: results, mountPath: /results }]
          resources: { requests: { cpu: 250m, memory: 256Mi } }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      containers:
        # Keeps the results for a week.
        - name: results
          image: lockbench
          command: [sh, -c, 'sleep 604800; exit "$(cat /results/exit-code)"']
          volumeMounts: [{ name: results, mountPath: /results }]
          resources: { requests: { cpu: 10m, memory: 16Mi } }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
