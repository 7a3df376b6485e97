#!/usr/bin/env bash
# Runs the commands of docs/machines.md (secret.sh and run.sh) in an app's folder, inside the cluster of .ci/kubernetes.
# Each run leaves NAME.log and the folder NAME.
set -eu
export OUR_REDIS_PASSWORD=only-for-this-test
kubectl run our-redis --image redis:8-alpine --port 6379 --expose --command -- redis-server --save '' --requirepass "$OUR_REDIS_PASSWORD"
kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
sh secret.sh

run() { # a name, and a script of sed that changes the overlay
  local code=0
  sed "$2" overlay.yaml >lockbench/kustomization.yaml
  timeout 400 sh run.sh >"$1.log" 2>&1 || code=$?
  echo "$1: exit $code"
  mv results "$1"
}
run correct ''
run threshold 's/--duration=20s/--duration=3s, --threshold=throughput>1000/'
run broken 's/our-lock/broken-lock/; s/=20s/=3s/'
run deleted '' &
until [ -d deleted ] || kubectl logs job/lockbench 2>&1 | grep -q ' % overall'; do sleep 1; done
kubectl delete pod --selector batch.kubernetes.io/job-completion-index=1 --now
wait
kubectl get jobs,pods,secrets,services -o name >left.log
