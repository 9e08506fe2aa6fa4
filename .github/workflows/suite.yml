name: One suite

on:
  workflow_call:
    inputs:
      node:
        description: The version of Node
        type: string
        required: true
      suite:
        description: The arguments of .ci/run
        type: string
        required: true
      newest:
        description: Whether test/package installs the newest versions instead of the pinned ones
        type: boolean
        default: false

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    # As root on Debian, `npm run setup` installs every program. Tests kill processes, whose orphans need an init.
    container:
      image: node:${{ inputs.node }}-bookworm
      options: --init --shm-size=2g
    steps:
      - uses: actions/checkout@v7
        with:
          # test/releases builds the last release.
          fetch-depth: 0
          persist-credentials: false
      - name: Trust the clone, which belongs to the runner's user
        run: git config --system --add safe.directory '*'
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-version: 2.9.0-0
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/run ${{ inputs.suite }}
        env:
          TEST_NEWEST: ${{ inputs.newest && '1' || '' }}
