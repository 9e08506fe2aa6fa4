#!/bin/sh
# Makes sure that the tests find an S3-compatible server: SeaweedFS, whose program is `weed`. Debian has no such server. If
# there is none on PATH, this script installs conda-forge's build below node_modules with micromamba, and without micromamba
# says in one line what to install.
set -eu
cd "$(dirname "$0")/.."

# test/servers/bucket.ts looks here.
folder="$PWD/node_modules/.seaweedfs"
if [ -x "$folder/bin/weed" ] || command -v weed >/dev/null 2>&1; then exit 0; fi

if command -v micromamba >/dev/null 2>&1; then
  echo 'The tests of buckets need SeaweedFS: installing it from conda-forge with micromamba' >&2
  micromamba create --quiet --yes --prefix "$folder" --override-channels --channel conda-forge seaweedfs=4.18 >&2 && exit 0
fi

echo 'The tests of buckets need SeaweedFS (4.18 or newer): put its program weed on PATH, or install micromamba, which fetches it' >&2
exit 1
