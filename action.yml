# Runs chaos scenarios in a job on GitHub. docs/guides/ci.md says how to use it, and how to do the same elsewhere.
name: clusterctl chaos
description: Breaks an etcd cluster as scenarios say, checks every promise, and keeps the evidence
inputs:
  scenarios:
    description: Scenario files, separated by spaces or new lines. Patterns such as chaos/*.yaml and chaos/**/*.yaml work.
    required: true
  explore:
    description: A time such as 10m. `clusterctl chaos explore` then searches so long, from the one file in `scenarios`.
    default: ''
  flags:
    description: More flags for `clusterctl chaos run`, such as `--seed 7 --repeat 3`
    default: ''
  clusterctl:
    description: The clusterctl to use, such as ./node_modules/.bin/clusterctl. By default, the one of this action is built.
    default: ''
  evidence:
    description: The folder that gets the evidence
    default: chaos-evidence
  data:
    description: With true, the evidence of a failed scenario also has its data directories, which are raw and may hold secrets.
    default: 'false'
  artifact:
    description: The name under which the evidence is uploaded. Jobs of one workflow need different names. Empty uploads nothing.
    default: chaos-evidence
runs:
  using: composite
  steps:
    - name: Get a Node for clusterctl
      shell: bash
      env:
        ACTION: ${{ github.action_path }}
      run: bash "$ACTION/scripts/action-node.sh" "$RUNNER_TEMP/clusterctl-node"
    - name: Build clusterctl
      if: inputs.clusterctl == ''
      shell: bash
      env:
        ACTION: ${{ github.action_path }}
      run: NODE_OPTIONS= PATH="$RUNNER_TEMP/clusterctl-node/bin:$PATH" node "$ACTION/scripts/ensure-built.mjs" --to-run
    - name: Run the scenarios
      shell: bash
      env:
        ACTION: ${{ github.action_path }}
        SCENARIOS: ${{ inputs.scenarios }}
        CHAOS_EXPLORE: ${{ inputs.explore }}
        CHAOS_FLAGS: ${{ inputs.flags }}
        CHAOS_EVIDENCE: ${{ inputs.evidence }}
        CHAOS_DATA: ${{ inputs.data }}
        CLUSTERCTL: ${{ inputs.clusterctl }}
      # Without quotes, the shell finds the files that patterns mean.
      run: |
        export CLUSTERCTL_NODE="$RUNNER_TEMP/clusterctl-node/bin/node"
        export CLUSTERCTL="${CLUSTERCTL:-$ACTION/bin/clusterctl}"
        if ! shopt -s globstar 2> /dev/null && [[ $SCENARIOS == *'**'* ]]; then
          echo "scenarios: bash $BASH_VERSION does not know **: list each depth, as in chaos/*.yaml chaos/*/*.yaml" >&2
          exit 2
        fi
        exec "$ACTION/examples/ci/run-scenarios.sh" $SCENARIOS
    - name: Keep the evidence
      if: always() && inputs.artifact != ''
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: ${{ inputs.evidence }}
        if-no-files-found: ignore
