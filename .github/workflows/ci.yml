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
      - id: list
        run: .ci/run --list | jq -Rnr '"names=\([inputs | split(" ")[0]])"' >>"$GITHUB_OUTPUT"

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
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 20
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: kubectl
          create-args: kubernetes-client=1.34.3
          init-shell: none
      - name: Give kubectl the name by which the tests know its version
        run: sudo cp "$(micromamba run --name kubectl which kubectl)" /usr/local/bin/kubectl.1.34
      - name: Allow user namespaces, for the clusters of ordinary users
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: sudo --preserve-env --set-home env "PATH=$PATH" .ci/run "$STEP"
