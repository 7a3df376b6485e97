#!/usr/bin/env bash
# Checks whether the Node of the job can run lockbench, and sets the output "usable". If that Node is too old, the output
# "job-node" is a folder with links to its programs. The action puts this folder on PATH again for the later steps.
set -euo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)"
oldest=$(sed -n 's/.*"node": ">=\([0-9.]*\)".*/\1/p' "$root/package.json")
version=$(node --version 2>/dev/null || true)
lower=$(printf '%s\n' "$oldest" "${version#v}" | sort -t . -k 1,1n -k 2,2n | head -n 1)

if [ "$lower" = "$oldest" ] && command -v npm >/dev/null; then
  echo usable=true >>"$GITHUB_OUTPUT"
  exit
fi
echo usable=false >>"$GITHUB_OUTPUT"
if [ -z "$version" ]; then exit; fi
folder=$(mktemp -d "$RUNNER_TEMP/job-node-XXXXXX")
for name in node npm npx corepack; do
  if program=$(command -v "$name"); then ln -s "$program" "$folder/$name"; fi
done
echo "job-node=$folder" >>"$GITHUB_OUTPUT"
