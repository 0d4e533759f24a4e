name: kubelab failover test
description: Runs an application in a temporary Kubernetes cluster, injects faults, and reports what a client saw.
inputs:
  app:
    description: A manifest, a folder, a kustomization or a Helm chart. Set either this or `scenario`.
  scenario:
    description: A scenario file.
  shard:
    description: The part of the rows that this job runs, such as `1/4`.
  merge-reports:
    description: A folder with the report folders of all shards, to merge them instead of running a test.
  try-fixes:
    description: Whether to apply the suggested patches in the temporary cluster and rerun the failed rows.
    default: "false"
  report:
    description: The folder for the report.
    default: kubelab-report
  args:
    description: More arguments for `kubelab test`, one per line and without quotes, such as `--only=crash,drain`.
  prepare-runner:
    description: Whether to install packages with apt, allow user namespaces, and unload MySQL's AppArmor profile. This uses sudo, and affects the whole machine. With `auto`, only GitHub-hosted runners are prepared.
    default: auto
runs:
  using: composite
  steps:
    - name: Prepare the runner
      if: (inputs.prepare-runner == 'true' || (inputs.prepare-runner == 'auto' && runner.environment == 'github-hosted')) && inputs.merge-reports == ''
      shell: bash
      run: |
        sudo apt-get update -qq
        sudo apt-get install -qq --yes --no-install-recommends crun iproute2 nftables slirp4netns uidmap
        if [ -e /proc/sys/kernel/apparmor_restrict_unprivileged_userns ]; then
          sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
        fi
        # The profile of the runner's own MySQL would also confine /usr/sbin/mysqld in a pod.
        if sudo grep -qs '^/usr/sbin/mysqld ' /sys/kernel/security/apparmor/profiles; then
          sudo apparmor_parser --remove /etc/apparmor.d/usr.sbin.mysqld
        fi
    - name: Install kubelab
      shell: bash
      run: |
        node "$GITHUB_ACTION_PATH/scripts/install-command.mjs" "$RUNNER_TEMP/kubelab-bin"
        echo "$RUNNER_TEMP/kubelab-bin" >>"$GITHUB_PATH"
    - name: Test failover
      shell: bash
      # Inputs reach the script as variables, so the shell never interprets them.
      env:
        INPUT_APP: ${{ inputs.app }}
        INPUT_SCENARIO: ${{ inputs.scenario }}
        INPUT_SHARD: ${{ inputs.shard }}
        INPUT_MERGE_REPORTS: ${{ inputs.merge-reports }}
        INPUT_TRY_FIXES: ${{ inputs.try-fixes }}
        INPUT_REPORT: ${{ inputs.report }}
        INPUT_ARGS: ${{ inputs.args }}
      run: |
        invalid() { echo "::error::$1" && exit 2; }
        [ -n "$INPUT_APP$INPUT_SCENARIO$INPUT_MERGE_REPORTS" ] || invalid 'set the input app, scenario or merge-reports'
        [ -n "$INPUT_REPORT" ] || invalid 'the input report must not be empty'
        args=("--report=$INPUT_REPORT")
        [ -z "$INPUT_APP" ] || args+=("--app=$INPUT_APP")
        [ -z "$INPUT_SCENARIO" ] || args+=("--scenario=$INPUT_SCENARIO")
        [ -z "$INPUT_SHARD" ] || args+=("--shard=$INPUT_SHARD")
        [ -z "$INPUT_MERGE_REPORTS" ] || args+=("--merge-reports=$INPUT_MERGE_REPORTS")
        case "$INPUT_TRY_FIXES" in
          true) args+=(--try-fixes) ;;
          false) ;;
          *) invalid 'the input try-fixes must be true or false' ;;
        esac
        while read -r line; do [ -z "$line" ] || args+=("$line"); done <<<"$INPUT_ARGS"

        if [ -f "$INPUT_APP/Chart.yaml" ] && grep -qw missing <<<"$(helm dependency list -- "$INPUT_APP")"; then
          helm dependency build -- "$INPUT_APP" || invalid "the chart's dependencies were not downloaded; run 'helm repo add' in an earlier step"
        fi

        summary=$INPUT_REPORT/summary.md
        rm -f -- "$summary"
        code=0
        kubelab test "${args[@]}" || code=$?
        if [ -f "$summary" ]; then
          cat -- "$summary"
        else
          echo "kubelab exited with code $code and wrote no summary. See the log of this step."
        fi >>"$GITHUB_STEP_SUMMARY"
        exit "$code"
