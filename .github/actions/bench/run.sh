#!/usr/bin/env bash
# Runs the program out of this action's own checkout, in the folder of the job: nothing has to be installed there.
# BENCH_COMMAND, BENCH_CONFIG, BENCH_ARGS and BENCH_ARTIFACT are the action's inputs.
set -uo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)"
words=()

output() {
  if [ -n "${GITHUB_OUTPUT:-}" ]; then echo "$1=$2" >>"$GITHUB_OUTPUT"; fi
}

end() {
  output exit-code "$1"
  exit "$1"
}

# Adds the words of all lines of an input to "words". Quotes, lines with a comment and a backslash at the end of a line
# work as in a shell, but nothing is expanded or executed.
add_words() {
  local text lines word
  text=$(printf '%s\n' "$2" | tr -d '\r' | sed -e '/^[[:space:]]*#/d' -e 's/\\[[:space:]]*$//')
  if [[ $text != *[![:space:]]* ]]; then return; fi
  if ! lines=$(printf '%s\n' "$text" | xargs printf '%s\n' 2>/dev/null && echo end); then
    echo "lockbench: the input \"$1\" has a quote that is not closed in the same line. Close it, or write \\ before it." >&2
    end 2
  fi
  # The last line keeps the shell from removing an empty word at the end.
  while IFS= read -r word; do words+=("$word"); done < <(printf '%s' "${lines%end}")
}

# GitHub refuses a second artifact with the same name in a workflow run, and the jobs of a matrix share their ID.
artifact=${BENCH_ARTIFACT:-}
if [ "$artifact" = auto ]; then artifact="lockbench-${GITHUB_JOB:-job}-$(od -An -N4 -tx1 /dev/urandom | tr -d ' \n')"; fi
if [ -n "$artifact" ]; then output artifact "$artifact"; fi

add_words command "${BENCH_COMMAND:-}"
if [ "${#words[@]}" = 0 ]; then words=(ci); fi
if [ "${words[0]}" = ci ]; then words+=(--config "${BENCH_CONFIG:-bench.config.json}"); fi
add_words args "${BENCH_ARGS:-}"
node "$root/src/setup.mjs" start "${words[@]}"
end $?
