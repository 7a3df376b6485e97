name: lockbench
description: Benchmarks and tests distributed locks, and shows the results in the job summary
inputs:
  command:
    description: the lockbench command to run, with its options
    default: ci
  config:
    description: the configuration file for `lockbench ci`
    default: bench.config.json
  args:
    description: extra command-line options, such as --redis localhost:6379, on one or more lines
    default: ''
  artifact:
    description: name of the artifact for results and reports; auto makes a unique one, as a matrix needs; leave empty to skip the upload
    default: auto
  artifact-path:
    description: paths to include in the artifact
    default: |
      results
      out
outputs:
  exit-code:
    description: 0 success, 4 failed threshold or regression, 5 bug or safety violation, 6 invalid or inconclusive run
    value: ${{ steps.bench.outputs.exit-code }}
  artifact:
    description: name of the uploaded artifact
    value: ${{ steps.bench.outputs.artifact }}
runs:
  using: composite
  steps:
    # lockbench uses the Node of the job, and gets its own only if there is none or if it is too old.
    - id: node
      shell: bash
      run: '"$GITHUB_ACTION_PATH/check-node.sh"'
    - if: steps.node.outputs.usable != 'true'
      uses: actions/setup-node@v7
      with:
        node-version: 26
        package-manager-cache: false
    - id: bench
      shell: bash
      run: '"$GITHUB_ACTION_PATH/run.sh"'
      env:
        BENCH_COMMAND: ${{ inputs.command }}
        BENCH_CONFIG: ${{ inputs.config }}
        BENCH_ARGS: ${{ inputs.args }}
        BENCH_ARTIFACT: ${{ inputs.artifact }}
    # setup-node changes PATH for the rest of the job, but later steps must find the same Node as before.
    - if: always() && steps.node.outputs.job-node != ''
      shell: bash
      run: echo "$JOB_NODE" >>"$GITHUB_PATH"
      env:
        JOB_NODE: ${{ steps.node.outputs.job-node }}
    - if: always() && steps.bench.outputs.artifact != ''
      uses: actions/upload-artifact@v7
      with:
        name: ${{ steps.bench.outputs.artifact }}
        path: ${{ inputs.artifact-path }}
        if-no-files-found: ignore
