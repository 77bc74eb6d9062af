# What a pull request would change, for each stack that it concerns; serf-cluster's docs/teams/pull-requests.md describes the set-up.
#
# A change of this repository's own branches is compared with the deployed state. Whoever may push a branch may also
# change this file in it, and so read the secrets of the repository and of the environments named preview-STACK. A fork's
# change gets no secrets, and Dependabot's neither: it is compared with its base, brought up on one of GitHub's runners.
name: preview

on:
  pull_request:

permissions:
  contents: read

# Nothing here changes a stack, so the newest commit is enough.
concurrency:
  group: preview-${{ github.event.pull_request.number }}
  cancel-in-progress: true

env:
  PULUMI_DEFAULT_ORGANIZATION: ${{ vars.PULUMI_DEFAULT_ORGANIZATION }}

jobs:
  stacks:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      stacks: ${{ steps.concerned.outputs.stacks }}
      encrypted: ${{ steps.dev.outputs.encrypted }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # The commit that merges the change, with its two parents; the first is the base.
          fetch-depth: 2
          persist-credentials: false
      - uses: ./.github/actions/serf-cluster
      - id: concerned
        run: |
          stacks="$(serf-cluster github/concernedStacks --base HEAD^1)"
          echo "stacks=$stacks" >>"$GITHUB_OUTPUT"
      - id: dev
        name: Look for encrypted values, which the job fork cannot read
        run: |
          if git -C "$SERF_PROJECT" grep --quiet --word-regexp 'secure:' HEAD HEAD^1 -- Pulumi.dev.yaml; then
            echo encrypted=true >>"$GITHUB_OUTPUT"
          fi

  # Compared with the state in the shared backend.
  deployed:
    needs: stacks
    if: >-
      github.event.pull_request.head.repo.full_name == github.repository && github.actor != 'dependabot[bot]' &&
      vars.PULUMI_BACKEND_URL != '' && needs.stacks.outputs.stacks != '[]'
    strategy:
      fail-fast: false
      matrix:
        stack: ${{ fromJSON(needs.stacks.outputs.stacks) }}
    runs-on: ${{ vars.ENGINE_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 30
    environment:
      name: preview-${{ matrix.stack }}
      deployment: false
    permissions:
      contents: read
    env:
      STACK: ${{ matrix.stack }}
      # With access to the engine, the review and the plan also have the repairs of members that are down.
      OFFLINE: ${{ !vars.ENGINE_RUNNER && !(secrets.ENGINE_SSH_KEY && vars.ENGINE_KNOWN_HOSTS) && '--offline' || '' }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # Back to the commit that is deployed, to tell whether the stack is behind the base.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/serf-cluster
      - name: Reach the engine
        if: env.OFFLINE == ''
        env:
          ENGINE_SSH_KEY: ${{ secrets.ENGINE_SSH_KEY }}
          ENGINE_KNOWN_HOSTS: ${{ vars.ENGINE_KNOWN_HOSTS }}
        run: reach-engine
      - name: Preview
        env:
          PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          AWS_ACCESS_KEY_ID: ${{ env.AWS_ACCESS_KEY_ID || secrets.AWS_ACCESS_KEY_ID }}
          AWS_SECRET_ACCESS_KEY: ${{ env.AWS_SECRET_ACCESS_KEY || secrets.AWS_SECRET_ACCESS_KEY }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
        run: |
          # A plan needs the stack in the backend. If that fails, the review says why.
          serf-cluster pulumi stack select --create "$STACK" || true
          serf-cluster preview ${OFFLINE:+"$OFFLINE"} --stack "$STACK" \
            --markdown "$RUNNER_TEMP/review-$STACK.md" --save-plan "$RUNNER_TEMP/plan-$STACK.json"
      - name: Show the review
        if: ${{ !cancelled() }}
        run: cat "$RUNNER_TEMP/review-$STACK.md" >>"$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: ${{ !cancelled() }}
        with:
          name: review-${{ matrix.stack }}
          path: ${{ runner.temp }}/review-${{ matrix.stack }}.md
          overwrite: true
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: plan-${{ matrix.stack }}
          path: ${{ runner.temp }}/plan-${{ matrix.stack }}.json
          overwrite: true
          if-no-files-found: error

  # Compared with the base, which is brought up here first. The other stacks need secrets of their own.
  fork:
    needs: stacks
    if: >-
      (github.event.pull_request.head.repo.full_name != github.repository || github.actor == 'dependabot[bot]' ||
      vars.PULUMI_BACKEND_URL == '') &&
      contains(fromJSON(needs.stacks.outputs.stacks), 'dev')
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          ref: ${{ github.event.pull_request.base.sha }}
          persist-credentials: false
      # The pull request may be the one that adds the workflows, or the stack. Then all of the stack is new.
      - id: base
        run: if [ -e .github/actions/serf-cluster/action.yml ]; then echo installs=true >>"$GITHUB_OUTPUT"; fi
      - uses: ./.github/actions/serf-cluster
        if: steps.base.outputs.installs == 'true'
      - name: Bring the base up, on the runner's engine
        if: steps.base.outputs.installs == 'true' && needs.stacks.outputs.encrypted != 'true'
        run: |
          [ -e "$SERF_PROJECT/Pulumi.dev.yaml" ] || exit 0
          sed -i '/^ *serf:docker\(Host\|CertPath\):/d' "$SERF_PROJECT/Pulumi.dev.yaml"
          serf-cluster start --stack dev
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # The state stays.
          clean: false
          persist-credentials: false
      - uses: ./.github/actions/serf-cluster
      - name: Use the runner's engine
        run: sed -i '/^ *serf:docker\(Host\|CertPath\):/d' "$SERF_PROJECT/Pulumi.dev.yaml"
      - name: Preview
        if: needs.stacks.outputs.encrypted != 'true'
        run: serf-cluster preview --stack dev --markdown "$RUNNER_TEMP/review-dev.md"
      - name: Say why there is no preview
        if: needs.stacks.outputs.encrypted == 'true'
        run: |
          cat >"$RUNNER_TEMP/review-dev.md" <<'END'
          ### Stack `dev`

          **Not previewed, because its file has encrypted values, and this run has no passphrase.**
          END
      - name: Show the review
        if: ${{ !cancelled() }}
        run: cat "$RUNNER_TEMP/review-dev.md" >>"$GITHUB_STEP_SUMMARY"
      # preview-comment.yml takes it from here.
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: ${{ !cancelled() }}
        with:
          name: review-dev
          path: ${{ runner.temp }}/review-dev.md
          overwrite: true

  # Without secrets, since a Dockerfile can run anything.
  build:
    needs: stacks
    if: needs.stacks.outputs.stacks != '[]'
    strategy:
      fail-fast: false
      matrix:
        stack: ${{ fromJSON(needs.stacks.outputs.stacks) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    env:
      STACK: ${{ matrix.stack }}
      NUMBER: ${{ github.event.pull_request.number }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/serf-cluster
      - name: Build and check the images
        run: serf-cluster preview --build --stack "$STACK" --markdown "$RUNNER_TEMP/build-$STACK.md"
      - name: Show the result, and say which pull request it is of
        if: ${{ !cancelled() }}
        run: |
          echo "$NUMBER" >"$RUNNER_TEMP/pull-request"
          cat "$RUNNER_TEMP/build-$STACK.md" >>"$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: ${{ !cancelled() }}
        with:
          name: review-of-images-${{ matrix.stack }}
          path: |
            ${{ runner.temp }}/build-${{ matrix.stack }}.md
            ${{ runner.temp }}/pull-request
          overwrite: true

  comment:
    needs: [stacks, deployed, fork, build]
    # After a preview that failed as well, but not without the review of one that was cancelled or ran out of time.
    if: >-
      !cancelled() && needs.stacks.result == 'success' &&
      contains(fromJSON('["success", "failure", "skipped"]'), needs.deployed.result) &&
      contains(fromJSON('["success", "failure", "skipped"]'), needs.fork.result) &&
      contains(fromJSON('["success", "failure", "skipped"]'), needs.build.result) &&
      github.event.pull_request.head.repo.full_name == github.repository && github.actor != 'dependabot[bot]'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
      pull-requests: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/serf-cluster
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: review-*
          path: ${{ runner.temp }}/reviews
          merge-multiple: true
      - name: Comment
        env:
          GITHUB_TOKEN: ${{ github.token }}
          NUMBER: ${{ github.event.pull_request.number }}
          COMMIT: ${{ github.event.pull_request.head.sha }}
          RUN_URL: ${{ github.server_url }}/${{ github.repository }}/actions/runs/${{ github.run_id }}
          REVIEWS: ${{ runner.temp }}/reviews
        run: |
          mkdir -p "$REVIEWS"
          shopt -s nullglob
          serf-cluster github/comment --pull-request "$NUMBER" --commit "$COMMIT" --run-url "$RUN_URL" "$REVIEWS"/*.md

  # The check to require, since the names of the others depend on the affected stacks. It runs only to fail: GitHub
  # counts a skipped job as passed.
  previews:
    needs: [stacks, deployed, fork, build]
    if: >-
      always() && (contains(fromJSON('["failure", "cancelled"]'), needs.stacks.result) ||
      contains(fromJSON('["failure", "cancelled"]'), needs.deployed.result) ||
      contains(fromJSON('["failure", "cancelled"]'), needs.fork.result) ||
      contains(fromJSON('["failure", "cancelled"]'), needs.build.result))
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - run: |
          echo "::error::A preview or a build check has failed or was cancelled. Its job says why."
          exit 1
