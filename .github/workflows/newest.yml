# Installs the package and the template with the versions that users get today. Another project's release can fail
# this, so no change waits for it.
name: Newest dependencies

on:
  schedule:
    - cron: "17 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  package:
    uses: ./.github/workflows/suite.yml
    with:
      node: "26"
      suite: release test/package/
      newest: true
