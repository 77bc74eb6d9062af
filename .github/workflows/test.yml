# What every change must pass: the checks and the quick tests. test-all.yml and soak.yml run the others.
name: test

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

# A run may be destroying what it made, so it is not cancelled. Of a pull request the newest commit is enough; on main
# each has a group of its own, since one that waits would be dropped for the next.
concurrency:
  group: test-${{ github.event_name == 'push' && github.sha || github.ref }}
  cancel-in-progress: false

env:
  SERF_PULUMI: pinned

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # Back to the commit before the change.
          fetch-depth: 0
          persist-credentials: false
      # Not a filter of paths, with which a required check would wait forever.
      - id: change
        name: Look for changes besides the files of stacks
        env:
          BASE: ${{ github.event_name == 'push' && github.event.before || 'HEAD^1' }}
        run: git diff --quiet "$BASE" HEAD -- ':(exclude,glob)Pulumi.*.yaml' || echo code=true >>"$GITHUB_OUTPUT"
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
      # The Go tests give each member its own namespaces, which Ubuntu allows only root by default.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - if: steps.change.outputs.code
        run: .ci/run
