# Takes down every night what reviews have left. GitHub starts no workflow for a pull request that has conflicts, also
# when it is closed or loses its label, and one that Dependabot closes gets no secrets.
name: prune

on:
  schedule:
    - cron: "47 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  PULUMI_DEFAULT_ORGANIZATION: ${{ vars.PULUMI_DEFAULT_ORGANIZATION }}

jobs:
  ended:
    if: vars.PULUMI_BACKEND_URL != ''
    runs-on: ${{ vars.ENGINE_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 30
    environment:
      name: review-stacks
      deployment: false
    permissions:
      contents: read
      pull-requests: read
    outputs:
      pull-requests: ${{ steps.ended.outputs.pull-requests }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/serf-cluster
      # Review stacks are optional, and only a step's condition sees the environment's variables.
      - name: Reach the engine
        if: vars.DOCKER_HOST != ''
        env:
          ENGINE_SSH_KEY: ${{ secrets.ENGINE_SSH_KEY }}
          ENGINE_KNOWN_HOSTS: ${{ vars.ENGINE_KNOWN_HOSTS }}
        run: reach-engine
      - name: List the stacks
        if: vars.DOCKER_HOST != ''
        env:
          DOCKER_HOST: ${{ vars.DOCKER_HOST }}
          PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          AWS_ACCESS_KEY_ID: ${{ env.AWS_ACCESS_KEY_ID || secrets.AWS_ACCESS_KEY_ID }}
          AWS_SECRET_ACCESS_KEY: ${{ env.AWS_SECRET_ACCESS_KEY || secrets.AWS_SECRET_ACCESS_KEY }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
        # Of a stack without a file: the file of dev may name another engine.
        run: serf-cluster stacks --stack review --json >"$RUNNER_TEMP/stacks.json"
      - id: ended
        if: vars.DOCKER_HOST != ''
        env:
          GITHUB_TOKEN: ${{ github.token }}
        run: |
          ended="$(serf-cluster github/endedReviews --stacks "$RUNNER_TEMP/stacks.json" --label review-stack)"
          echo "pull-requests=$ended" >>"$GITHUB_OUTPUT"

  down:
    needs: ended
    if: needs.ended.outputs.pull-requests != '' && needs.ended.outputs.pull-requests != '[]'
    strategy:
      fail-fast: false
      matrix:
        pull-request: ${{ fromJSON(needs.ended.outputs.pull-requests) }}
    permissions:
      contents: read
      pull-requests: write
    uses: ./.github/workflows/review-stack-down.yml
    with:
      pull-request: ${{ matrix.pull-request }}
    secrets: inherit

  # Afterwards, so that no stack is taken down twice at once.
  outlived:
    needs: [ended, down]
    if: >-
      !cancelled() && needs.ended.result == 'success' && needs.ended.outputs.pull-requests != '' &&
      contains(fromJSON('["success", "failure", "skipped"]'), needs.down.result)
    runs-on: ${{ vars.ENGINE_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 60
    environment:
      name: review-stacks
      deployment: false
    permissions:
      contents: read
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
      - name: Take down what has outlived its ttl
        env:
          DOCKER_HOST: ${{ vars.DOCKER_HOST }}
          PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          AWS_ACCESS_KEY_ID: ${{ env.AWS_ACCESS_KEY_ID || secrets.AWS_ACCESS_KEY_ID }}
          AWS_SECRET_ACCESS_KEY: ${{ env.AWS_SECRET_ACCESS_KEY || secrets.AWS_SECRET_ACCESS_KEY }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
        run: exec serf-cluster stacks --stack review --prune --volumes --yes
