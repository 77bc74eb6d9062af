# A cluster of its own for a pull request with the label `review-stack`, on the engine of the environment
# `review-stacks`. It is gone when the label is, and when the pull request is closed; prune.yml takes down what is left.
name: review-stacks

on:
  pull_request:
    types: [labeled, unlabeled, synchronize, reopened, closed]

permissions:
  contents: read

env:
  PULUMI_DEFAULT_ORGANIZATION: ${{ vars.PULUMI_DEFAULT_ORGANIZATION }}

jobs:
  up:
    if: >-
      github.event.pull_request.head.repo.full_name == github.repository && github.actor != 'dependabot[bot]' &&
      github.event.pull_request.state == 'open' && vars.PULUMI_BACKEND_URL != '' &&
      contains(github.event.pull_request.labels.*.name, 'review-stack')
    runs-on: ${{ vars.ENGINE_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 45
    environment: review-stacks
    permissions:
      contents: read
      pull-requests: write
    # Of several that wait only the newest runs, which is what counts.
    concurrency:
      group: review-stack-${{ github.event.pull_request.number }}
      cancel-in-progress: false
    env:
      STACK: pr-${{ github.event.pull_request.number }}
      SERF_CONCURRENCY_GROUP: review-stack-${{ github.event.pull_request.number }}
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
      - name: Bring the stack up
        env:
          DOCKER_HOST: ${{ vars.DOCKER_HOST }}
          PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          AWS_ACCESS_KEY_ID: ${{ env.AWS_ACCESS_KEY_ID || secrets.AWS_ACCESS_KEY_ID }}
          AWS_SECRET_ACCESS_KEY: ${{ env.AWS_SECRET_ACCESS_KEY || secrets.AWS_SECRET_ACCESS_KEY }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
          REVIEW_SECRETS: ${{ secrets.REVIEW_SECRETS }}
          FROM: ${{ vars.REVIEW_FROM || 'dev' }}
          ADDRESS: ${{ vars.REVIEW_ADDRESS || '127.0.0.1' }}
        run: |
          : "${DOCKER_HOST:?is not set. Review stacks need that variable, with the address of their Docker engine.}"
          exec serf-cluster review --stack "$STACK" --from "$FROM" --address "$ADDRESS" --markdown "$RUNNER_TEMP/$STACK.md"
      - name: Comment
        if: ${{ !cancelled() }}
        env:
          GITHUB_TOKEN: ${{ github.token }}
          COMMIT: ${{ github.event.pull_request.head.sha }}
          RUN_URL: ${{ github.server_url }}/${{ github.repository }}/actions/runs/${{ github.run_id }}
        run: serf-cluster github/comment --review-stack --pull-request "${STACK#pr-}" --commit "$COMMIT" --run-url "$RUN_URL" "$RUNNER_TEMP/$STACK.md"

  down:
    if: >-
      github.event.pull_request.head.repo.full_name == github.repository && github.actor != 'dependabot[bot]' &&
      vars.PULUMI_BACKEND_URL != '' &&
      (github.event.action == 'unlabeled' && github.event.label.name == 'review-stack' ||
      github.event.action == 'closed' && contains(github.event.pull_request.labels.*.name, 'review-stack'))
    permissions:
      contents: read
      pull-requests: write
    uses: ./.github/workflows/review-stack-down.yml
    with:
      pull-request: ${{ github.event.pull_request.number }}
    secrets: inherit
