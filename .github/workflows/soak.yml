# The soak (idle clusters, 100 joiners, fresh machines, full random walks), once a week.
name: soak

on:
  schedule:
    - cron: "23 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: soak-${{ github.ref }}
  cancel-in-progress: false

env:
  SERF_PULUMI: pinned

jobs:
  shard:
    # For this project's maintainers: it would use up the minutes of a private clone.
    if: vars.LONG_TESTS == 'true' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6]
    env:
      SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
      # These tests simulate hosts and change the kernel's limits, which takes root.
      - run: sudo --preserve-env=CI,PATH,SERF_PULUMI env npm run test:soak -- --shard="$SHARD"
