# Applies a plan to one stack; deploy.yml calls it.
name: deploy-stack

on:
  workflow_call:
    inputs:
      stack:
        type: string
        required: true
      run:
        description: The run of preview.yml that has saved the plan
        type: string
      pull-request:
        description: The number of the pull request that was merged; the plan must be of it
        type: string
      commit:
        description: The last commit of that pull request
        type: string
      fresh:
        description: Makes a plan first instead
        type: boolean

permissions:
  contents: read

env:
  SERF_PULUMI: pinned

jobs:
  # Whoever approves sees its review in the run's summary.
  plan:
    if: inputs.fresh
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: preview-${{ inputs.stack }}
    env:
      STACK: ${{ inputs.stack }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
      - run: npm ci --ignore-scripts --loglevel=error
      - name: Preview
        env:
          PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
        run: |
          npm run preview -- --offline --stack "$STACK" \
            --markdown "review-$STACK.md" --save-plan "plan-$STACK.json"
      - name: Show the review
        if: ${{ !cancelled() }}
        run: cat "review-$STACK.md" >>"$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: plan-${{ inputs.stack }}
          path: plan-${{ inputs.stack }}.json
          if-no-files-found: error

  apply:
    needs: plan
    if: ${{ !cancelled() && contains(fromJSON('["success", "skipped"]'), needs.plan.result) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    environment: ${{ inputs.stack }}
    # One at a time for each stack, and never cancelled half way. All others wait: by default only the newest does.
    concurrency:
      group: deploy-${{ inputs.stack }}
      cancel-in-progress: false
      queue: max
    permissions:
      contents: read
      actions: read
    env:
      STACK: ${{ inputs.stack }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: plan-${{ inputs.stack }}
          # Not over the checkout, whose programs get the keys: whoever may push a branch decides what is in there.
          path: ${{ runner.temp }}/plan
          run-id: ${{ inputs.fresh && github.run_id || inputs.run }}
          github-token: ${{ github.token }}
      - run: npm ci --ignore-scripts --loglevel=error
      - name: Check whose plan it is
        env:
          PLAN: ${{ runner.temp }}/plan/plan-${{ inputs.stack }}.json
          PULL_REQUEST: ${{ inputs.pull-request }}
          COMMIT: ${{ inputs.commit }}
        run: node github/reviewedPlan.ts --pull-request "$PULL_REQUEST" --commit "$COMMIT" "$PLAN"
      - name: Reach the engine
        env:
          ENGINE_SSH_KEY: ${{ secrets.ENGINE_SSH_KEY }}
          ENGINE_KNOWN_HOSTS: ${{ vars.ENGINE_KNOWN_HOSTS }}
        run: .ci/reach-engine
      - name: Apply the plan
        env:
          PLAN: ${{ runner.temp }}/plan/plan-${{ inputs.stack }}.json
          PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
        run: npm start -- --stack "$STACK" --plan "$PLAN"
