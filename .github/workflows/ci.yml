# The parts of `.ci/run all`, side by side, and `npm test` on macOS and Windows.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  suite:
    strategy:
      fail-fast: false
      matrix:
        suite:
          - checks
          - quick
          - slow
          - redis
          - programs
    uses: ./.github/workflows/suite.yml
    with:
      node: 26.10.0
      suite: ${{ matrix.suite }}

  # The README's two commands. The other suites need programs that `npm run setup` installs only on Debian.
  readme:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26.10.0
      - run: npm ci
      - run: npm test
