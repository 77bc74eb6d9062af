# Compares each stack with its engine every night, and keeps an issue for each that has drifted.
name: drift

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  PULUMI_DEFAULT_ORGANIZATION: ${{ vars.PULUMI_DEFAULT_ORGANIZATION }}

jobs:
  stacks:
    if: vars.PULUMI_BACKEND_URL != ''
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      stacks: ${{ steps.all.outputs.stacks }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/serf-cluster
      - id: all
        run: |
          stacks="$(serf-cluster github/concernedStacks --all)"
          echo "stacks=$stacks" >>"$GITHUB_OUTPUT"

  drift:
    needs: stacks
    if: needs.stacks.outputs.stacks != '[]'
    strategy:
      fail-fast: false
      matrix:
        stack: ${{ fromJSON(needs.stacks.outputs.stacks) }}
    runs-on: ${{ vars.ENGINE_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 30
    environment:
      name: drift-${{ matrix.stack }}
      deployment: false
    permissions:
      contents: read
      issues: write
    env:
      STACK: ${{ matrix.stack }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/serf-cluster
      - name: Reach the engine
        env:
          ENGINE_SSH_KEY: ${{ secrets.ENGINE_SSH_KEY }}
          ENGINE_KNOWN_HOSTS: ${{ vars.ENGINE_KNOWN_HOSTS }}
        run: reach-engine
      # 0: no drift, 1: drift. Anything else is no comparison, and fails the run.
      - name: Look for drift
        env:
          PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          AWS_ACCESS_KEY_ID: ${{ env.AWS_ACCESS_KEY_ID || secrets.AWS_ACCESS_KEY_ID }}
          AWS_SECRET_ACCESS_KEY: ${{ env.AWS_SECRET_ACCESS_KEY || secrets.AWS_SECRET_ACCESS_KEY }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
        run: |
          code=0
          serf-cluster drift --json --stack "$STACK" >"$RUNNER_TEMP/drift.json" || code=$?
          if [ "$code" -gt 1 ]; then exit "$code"; fi
      - name: Keep the issue
        env:
          GITHUB_TOKEN: ${{ github.token }}
          RUN_URL: ${{ github.server_url }}/${{ github.repository }}/actions/runs/${{ github.run_id }}
        run: serf-cluster github/driftIssue --stack "$STACK" --file "$RUNNER_TEMP/drift.json" --run-url "$RUN_URL"
