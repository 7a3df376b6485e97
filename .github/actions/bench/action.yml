name: lockbench
description: Holds distributed locks to what a configuration file says, and shows what was found on the page of the job
inputs:
  command:
    description: ci, or another command of bench with its options
    default: ci
  config:
    description: the configuration file of `bench ci`
    default: bench.config.json
  args:
    description: options beside those of the file, such as --redis localhost:6379, in one or several lines
    default: ''
  artifact:
    description: the artifact that keeps results and reports; empty for none
    default: lockbench
  artifact-path:
    description: what the artifact holds
    default: |
      results
      out
outputs:
  exit-code:
    description: 0 ok, 4 a threshold crossed or a regression, 5 a property violated, 6 the run is not valid
    value: ${{ steps.bench.outputs.exit-code }}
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
        node-version: 24
        package-manager-cache: false
    - id: bench
      shell: bash
      run: '"$GITHUB_ACTION_PATH/run.sh"'
      env:
        BENCH_COMMAND: ${{ inputs.command }}
        BENCH_CONFIG: ${{ inputs.config }}
        BENCH_ARGS: ${{ inputs.args }}
    # setup-node changes PATH for the rest of the job, but later steps must find the same Node as before.
    - if: always() && steps.node.outputs.job-node != ''
      shell: bash
      run: echo "$JOB_NODE" >>"$GITHUB_PATH"
      env:
        JOB_NODE: ${{ steps.node.outputs.job-node }}
    - if: always() && inputs.artifact != ''
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: ${{ inputs.artifact-path }}
        if-no-files-found: ignore
