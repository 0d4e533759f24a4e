# Runs each step of .ci/run as a job. Ubuntu has cgroup v2, AppArmor, and a current Docker that builds with BuildKit.
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
defaults:
  run:
    shell: bash

jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
      # These runners already have what the VM provides. The database examples need the packages of Debian 12.
      # The incident matrix takes over an hour.
      - id: list
        run: .ci/run --list | jq -Rnr '"names=\([inputs | split(" ")[0]] - ["vm", "arm64", "failover", "incidents"])"' >>"$GITHUB_OUTPUT"

  step:
    name: ${{ matrix.step }}
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list.outputs.names) }}
    env:
      STEP: ${{ matrix.step }}
      KUBELAB_CHROMIUM: /usr/bin/google-chrome
      KUBELAB_FIREFOX: firefox
      # The sandbox for Kubernetes' own kubelet (testing/e2e/real-node) cannot run here.
      KUBELAB_ALLOWED_SKIP: needs cgroup v1
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Remove the runner's kubectl, so that .ci/run installs its own version
        run: type -aP kubectl | sudo xargs rm -f || true
      - name: Allow user namespaces, for the clusters of ordinary users
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: sudo --preserve-env --set-home env "PATH=$PATH" .ci/run "$STEP"

  # The job of docs/tasks/failover-ci.md, as the runner's ordinary user.
  action:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-latest]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - uses: ./
        with:
          app: examples/failover/web/hardened-app.yaml
          args: --only=pod-deletion,power-off
