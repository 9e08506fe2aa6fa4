# The parts of `.ci/run all`, side by side.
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
        node: [20.20.2, 24.16.0]
        suite:
          - checks
          - quick
          - slow
          - redis
          - programs --shard=1/3
          - programs --shard=2/3
          - programs --shard=3/3
    uses: ./.github/workflows/suite.yml
    with:
      node: ${{ matrix.node }}
      suite: ${{ matrix.suite }}
