# Says where the Pulumi project is, and how its packages are installed. The workflows are the same in every repository.
name: serf-cluster
description: Installs the project's packages without their scripts, and gives the later steps the command serf-cluster

runs:
  using: composite
  steps:
    - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
      with:
        node-version: 24
    - shell: bash
      working-directory: .
      run: |
        npm ci --ignore-scripts --loglevel=error
        .ci/prepare-job
