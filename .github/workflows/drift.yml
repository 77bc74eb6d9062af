# Compares each stack with its engine every night, and keeps an issue for each that has drifted.
name: drift

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  SERF_PULUMI: pinned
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
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
      - run: npm ci --ignore-scripts --loglevel=error
      - id: all
        run: |
          stacks="$(node github/concernedStacks.ts --all)"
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
    environment: drift-${{ matrix.stack }}
    permissions:
      contents: read
      issues: write
    env:
      STACK: ${{ matrix.stack }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
      - run: npm ci --ignore-scripts --loglevel=error
      - name: Reach the engine
        env:
          ENGINE_SSH_KEY: ${{ secrets.ENGINE_SSH_KEY }}
          ENGINE_KNOWN_HOSTS: ${{ vars.ENGINE_KNOWN_HOSTS }}
        run: .ci/reach-engine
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
          rows="$(npm run --silent drift -- --json --stack "$STACK")" || code=$?
          # Not earlier: with `build: .`, a new file changes the image.
          echo "$rows" >drift.json
          if [ "$code" -gt 1 ]; then exit "$code"; fi
      - name: Keep the issue
        env:
          GITHUB_TOKEN: ${{ github.token }}
          RUN_URL: ${{ github.server_url }}/${{ github.repository }}/actions/runs/${{ github.run_id }}
        run: node github/driftIssue.ts --stack "$STACK" --file drift.json --run-url "$RUN_URL"
