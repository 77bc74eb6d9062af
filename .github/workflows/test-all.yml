# Every test except the soak, for each commit on main. Pull requests do not wait for it.
name: test-all

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

# A run takes several runners for a long time, so of the commits that arrive meanwhile only the newest is tested.
concurrency:
  group: test-all-${{ github.ref }}
  cancel-in-progress: false

env:
  SERF_PULUMI: pinned

jobs:
  shard:
    # For this project's maintainers: it would use up the minutes of a private clone.
    if: vars.LONG_TESTS == 'true' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6]
    env:
      SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # Some tests deploy stacks with a released version.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
      # These tests start and stop engines and shape networks, which takes root.
      - run: sudo --preserve-env=CI,PATH,SERF_PULUMI env npm run test:all -- --shard="$SHARD"
