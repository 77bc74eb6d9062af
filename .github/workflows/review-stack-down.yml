# Takes down the cluster of a pull request; review-stacks.yml and prune.yml call it.
name: review-stack-down

on:
  workflow_call:
    inputs:
      pull-request:
        type: number
        required: true

permissions:
  contents: read

env:
  PULUMI_DEFAULT_ORGANIZATION: ${{ vars.PULUMI_DEFAULT_ORGANIZATION }}

jobs:
  down:
    runs-on: ${{ vars.ENGINE_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 45
    environment:
      name: review-stacks
      deployment: false
    permissions:
      contents: read
      pull-requests: write
    concurrency:
      group: review-stack-${{ inputs.pull-request }}
      cancel-in-progress: false
    env:
      STACK: pr-${{ inputs.pull-request }}
      SERF_CONCURRENCY_GROUP: review-stack-${{ inputs.pull-request }}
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
      - name: Take the stack down
        env:
          DOCKER_HOST: ${{ vars.DOCKER_HOST }}
          PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          AWS_ACCESS_KEY_ID: ${{ env.AWS_ACCESS_KEY_ID || secrets.AWS_ACCESS_KEY_ID }}
          AWS_SECRET_ACCESS_KEY: ${{ env.AWS_SECRET_ACCESS_KEY || secrets.AWS_SECRET_ACCESS_KEY }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
        run: |
          serf-cluster stop --stack "$STACK" --volumes --yes
          # A shared backend keeps the empty state. There is none if the stack was never created.
          serf-cluster pulumi stack rm --yes --stack "$STACK" || echo "::notice::No state was removed."
      - name: Comment
        env:
          GITHUB_TOKEN: ${{ github.token }}
        run: serf-cluster github/comment --review-stack --pull-request "${STACK#pr-}"
