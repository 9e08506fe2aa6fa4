# Only for pnpm, which fails until each install script is allowed or refused. These packages work without theirs.
allowBuilds:
  esbuild: false
  lmdb: false
  msgpackr-extract: false
