# The tests that are too long for each change, and the random tests with a new seed. A failure prints its seed.
name: Nightly

on:
  schedule:
    - cron: "43 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  release:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    uses: ./.github/workflows/suite.yml
    with:
      node: 26.10.0
      suite: release --shard=${{ matrix.shard }}/4
