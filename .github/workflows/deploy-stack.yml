# Applies a plan to one stack; deploy.yml calls it.
name: deploy-stack

on:
  workflow_call:
    inputs:
      stack:
        type: string
        required: true
      run:
        description: The run that has saved the plan
        type: string
      pull-request:
        description: The number of the pull request that was merged; the plan must be of it
        type: string
      commit:
        description: The last commit of that pull request
        type: string
      fresh:
        description: Makes a plan first instead, and applies it unless the stack waits for an approval
        type: boolean

permissions:
  contents: read

env:
  PULUMI_DEFAULT_ORGANIZATION: ${{ vars.PULUMI_DEFAULT_ORGANIZATION }}

jobs:
  # This plan is made with the engine, so it also repairs members that are down. Whoever approves sees its review in
  # the run's summary.
  plan:
    if: inputs.fresh
    runs-on: ${{ vars.ENGINE_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 30
    # The environment that reaches the engine without waiting for reviewers.
    environment:
      name: drift-${{ inputs.stack }}
      deployment: false
    permissions:
      contents: read
    # A plan that is made during a deployment would be outdated at once.
    concurrency:
      group: deploy-${{ inputs.stack }}
      cancel-in-progress: false
      queue: max
    outputs:
      waiting: ${{ steps.approval.outputs.waiting }}
    env:
      STACK: ${{ inputs.stack }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/serf-cluster
      - id: approval
        run: |
          waiting="$(serf-cluster github/waitingStacks --stacks "[\"$STACK\"]")"
          echo "waiting=$waiting" >>"$GITHUB_OUTPUT"
      - name: Reach the engine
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
          serf-cluster preview --stack "$STACK" \
            --markdown "$RUNNER_TEMP/review-$STACK.md" --save-plan "$RUNNER_TEMP/plan-$STACK.json"
      - name: Show the review
        if: ${{ !cancelled() }}
        run: cat "$RUNNER_TEMP/review-$STACK.md" >>"$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: plan-${{ inputs.stack }}
          path: ${{ runner.temp }}/plan-${{ inputs.stack }}.json
          overwrite: true
          if-no-files-found: error
      - name: Say how to approve the plan
        if: contains(fromJSON(steps.approval.outputs.waiting || '[]'), inputs.stack)
        run: |
          advice="The plan of stack $STACK is waiting. To approve it, choose Actions → deploy → Run workflow,"
          advice="$advice with the stack $STACK and the plan $GITHUB_RUN_ID."
          echo "::warning::$advice"
          cat >>"$GITHUB_STEP_SUMMARY" <<END

          **$advice** Or run:

              gh workflow run deploy.yml -f stack=$STACK -f plan=$GITHUB_RUN_ID
          END

  apply:
    needs: plan
    if: >-
      !cancelled() && contains(fromJSON('["success", "skipped"]'), needs.plan.result) &&
      !contains(fromJSON(needs.plan.outputs.waiting || '[]'), inputs.stack)
    runs-on: ${{ vars.ENGINE_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 60
    environment: ${{ inputs.stack }}
    # One at a time for each stack, and none cancels another. All others wait: by default only the newest does.
    concurrency:
      group: deploy-${{ inputs.stack }}
      cancel-in-progress: false
      queue: max
    permissions:
      contents: read
      actions: read
    env:
      STACK: ${{ inputs.stack }}
      # The group's earlier jobs have ended, so a lock that one of them has left may be released.
      SERF_CONCURRENCY_GROUP: deploy-${{ inputs.stack }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: plan-${{ inputs.stack }}
          # Not over the checkout, whose programs get the keys: whoever may push a branch decides what is in there.
          path: ${{ runner.temp }}/plan
          run-id: ${{ inputs.fresh && github.run_id || inputs.run }}
          github-token: ${{ github.token }}
      - uses: ./.github/actions/serf-cluster
      - name: Check whose plan it is
        env:
          PLAN: ${{ runner.temp }}/plan/plan-${{ inputs.stack }}.json
          PULL_REQUEST: ${{ inputs.pull-request }}
          COMMIT: ${{ inputs.commit }}
        run: serf-cluster github/reviewedPlan --pull-request "$PULL_REQUEST" --commit "$COMMIT" "$PLAN"
      - name: Reach the engine
        env:
          ENGINE_SSH_KEY: ${{ secrets.ENGINE_SSH_KEY }}
          ENGINE_KNOWN_HOSTS: ${{ vars.ENGINE_KNOWN_HOSTS }}
        run: reach-engine
      - name: Apply the plan
        env:
          PLAN: ${{ runner.temp }}/plan/plan-${{ inputs.stack }}.json
          PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          AWS_ACCESS_KEY_ID: ${{ env.AWS_ACCESS_KEY_ID || secrets.AWS_ACCESS_KEY_ID }}
          AWS_SECRET_ACCESS_KEY: ${{ env.AWS_SECRET_ACCESS_KEY || secrets.AWS_SECRET_ACCESS_KEY }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
        run: exec serf-cluster start --stack "$STACK" --plan "$PLAN"
      # The runner kills the command when the job ends, and GitHub ends a cancelled job after five minutes.
      - name: Finish the members that are being replaced
        if: cancelled()
        timeout-minutes: 4
        run: while kill -0 "$(cat "$RUNNER_TEMP/serf-cluster.pid")" 2>/dev/null; do sleep 1; done
      - name: Say how to continue
        if: failure() || cancelled()
        run: |
          echo "::error::This job has not deployed $STACK; the log says why, and whether anything was changed. For a new plan," \
            "which also repairs members that are down, choose Actions → deploy → Run workflow, and name only the stack."
