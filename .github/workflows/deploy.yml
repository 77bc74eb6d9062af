# Rolls a change out: to dev, then to all other stacks with a file, such as staging, and last to prod. Each gets the
# plan that was reviewed with the pull request. A stack with `deployOn: approval` only gets a new plan instead.
#
# Run by hand, it makes a new plan for one stack and applies it, or applies the plan that a person approves.
name: deploy

on:
  push:
    # A filter cannot name the default branch, so the jobs check it.
    branches: ["**"]
  workflow_dispatch:
    inputs:
      stack:
        description: The stack to deploy
        type: string
        required: true
      plan:
        description: To approve a plan, its number from the summary of its run. Empty for a new plan
        type: string

permissions:
  contents: read

jobs:
  reviewed:
    if: >-
      github.event_name == 'push' && vars.PULUMI_BACKEND_URL != '' &&
      github.ref == format('refs/heads/{0}', github.event.repository.default_branch)
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
      actions: read
      pull-requests: read
    outputs:
      stacks: ${{ steps.concerned.outputs.stacks }}
      others: ${{ steps.concerned.outputs.others }}
      waiting: ${{ steps.concerned.outputs.waiting }}
      run: ${{ fromJSON(steps.review.outputs.found || '{}').run }}
      pull-request: ${{ fromJSON(steps.review.outputs.found || '{}').pullRequest }}
      commit: ${{ fromJSON(steps.review.outputs.found || '{}').headCommit }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # Back to the commit before the push.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/serf-cluster
      - id: concerned
        env:
          BEFORE: ${{ github.event.before }}
        run: |
          stacks="$(serf-cluster github/concernedStacks --base "$BEFORE")"
          echo "stacks=$stacks" >>"$GITHUB_OUTPUT"
          others="$(serf-cluster github/concernedStacks --base "$BEFORE" --except dev,prod)"
          echo "others=$others" >>"$GITHUB_OUTPUT"
          waiting="$(serf-cluster github/waitingStacks --stacks "$stacks")"
          echo "waiting=$waiting" >>"$GITHUB_OUTPUT"
      - id: review
        if: steps.concerned.outputs.stacks != '[]'
        env:
          GITHUB_TOKEN: ${{ github.token }}
        run: |
          found="$(serf-cluster github/reviewedRun --commit "$GITHUB_SHA" --workflow preview.yml)" || {
            echo "::error::Nothing was deployed. Run this workflow by hand for each stack: it makes a plan and applies it."
            exit 1
          }
          echo "found=$found" >>"$GITHUB_OUTPUT"

  dev:
    needs: reviewed
    if: contains(fromJSON(needs.reviewed.outputs.stacks), 'dev')
    permissions:
      contents: read
      actions: read
    uses: ./.github/workflows/deploy-stack.yml
    with:
      stack: dev
      fresh: ${{ contains(fromJSON(needs.reviewed.outputs.waiting), 'dev') }}
      run: ${{ needs.reviewed.outputs.run }}
      pull-request: ${{ needs.reviewed.outputs.pull-request }}
      commit: ${{ needs.reviewed.outputs.commit }}
    secrets: inherit

  others:
    needs: [reviewed, dev]
    # Not `!failure()`: a job that was cancelled, or has run out of time, has not failed.
    if: >-
      !cancelled() && needs.reviewed.result == 'success' &&
      contains(fromJSON('["success", "skipped"]'), needs.dev.result) &&
      needs.reviewed.outputs.others != '[]'
    strategy:
      fail-fast: false
      matrix:
        stack: ${{ fromJSON(needs.reviewed.outputs.others) }}
    permissions:
      contents: read
      actions: read
    uses: ./.github/workflows/deploy-stack.yml
    with:
      stack: ${{ matrix.stack }}
      fresh: ${{ contains(fromJSON(needs.reviewed.outputs.waiting), matrix.stack) }}
      run: ${{ needs.reviewed.outputs.run }}
      pull-request: ${{ needs.reviewed.outputs.pull-request }}
      commit: ${{ needs.reviewed.outputs.commit }}
    secrets: inherit

  prod:
    needs: [reviewed, dev, others]
    if: >-
      !cancelled() && needs.reviewed.result == 'success' &&
      contains(fromJSON('["success", "skipped"]'), needs.dev.result) &&
      contains(fromJSON('["success", "skipped"]'), needs.others.result) &&
      contains(fromJSON(needs.reviewed.outputs.stacks), 'prod')
    permissions:
      contents: read
      actions: read
    uses: ./.github/workflows/deploy-stack.yml
    with:
      stack: prod
      fresh: ${{ contains(fromJSON(needs.reviewed.outputs.waiting), 'prod') }}
      run: ${{ needs.reviewed.outputs.run }}
      pull-request: ${{ needs.reviewed.outputs.pull-request }}
      commit: ${{ needs.reviewed.outputs.commit }}
    secrets: inherit

  by-hand:
    if: >-
      github.event_name == 'workflow_dispatch' && vars.PULUMI_BACKEND_URL != '' &&
      github.ref == format('refs/heads/{0}', github.event.repository.default_branch)
    permissions:
      contents: read
      actions: read
    uses: ./.github/workflows/deploy-stack.yml
    with:
      stack: ${{ inputs.stack }}
      fresh: ${{ inputs.plan == '' }}
      run: ${{ inputs.plan }}
    secrets: inherit

  # Otherwise such a run would skip every job without a word.
  refused:
    needs: by-hand
    if: always() && github.event_name == 'workflow_dispatch' && needs.by-hand.result == 'skipped'
    runs-on: ubuntu-24.04
    timeout-minutes: 1
    steps:
      - run: |
          echo "::error::Nothing was deployed. Run this workflow on the default branch, with the repository variable PULUMI_BACKEND_URL."
          exit 1
