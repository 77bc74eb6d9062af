# Publishes the review of a fork's change, or of Dependabot's. It may write, so it runs nothing of that: the programs are
# those of the default branch, and what the other run has left is read as text.
name: preview-comment

on:
  workflow_run:
    workflows: [preview]
    types: [completed]

permissions:
  contents: read

# Two at once could both find no comment, and write one. All wait: a branch can have several pull requests.
concurrency:
  group: preview-comment-${{ github.event.workflow_run.head_repository.full_name }}-${{ github.event.workflow_run.head_branch }}
  cancel-in-progress: false
  queue: max

jobs:
  comment:
    if: >-
      github.event.workflow_run.event == 'pull_request' &&
      github.event.workflow_run.conclusion != 'cancelled' &&
      (github.event.workflow_run.head_repository.full_name != github.repository ||
      github.event.workflow_run.actor.login == 'dependabot[bot]')
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
      actions: read
      pull-requests: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          ref: ${{ github.event.repository.default_branch }}
          persist-credentials: false
      - uses: ./.github/actions/serf-cluster
      # There is none where the change concerns no stack.
      - id: review
        uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        continue-on-error: true
        with:
          pattern: review-*
          merge-multiple: true
          path: ${{ runner.temp }}/review
          run-id: ${{ github.event.workflow_run.id }}
          github-token: ${{ github.token }}
      # The fork's run has written the number, so the program refuses one whose pull request is at another commit.
      - name: Comment
        if: steps.review.outcome == 'success'
        env:
          GITHUB_TOKEN: ${{ github.token }}
          COMMIT: ${{ github.event.workflow_run.head_sha }}
          RUN_URL: ${{ github.event.workflow_run.html_url }}
          REVIEW: ${{ runner.temp }}/review
        run: |
          number="$(head -c 20 "$REVIEW/pull-request")" || exit 0
          serf-cluster github/comment --pull-request "$number" --commit "$COMMIT" --run-url "$RUN_URL" "$REVIEW"/*.md
