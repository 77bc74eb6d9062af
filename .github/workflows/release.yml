# Makes a release of a version's tag, with the package that other programs install.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  # What is installed runs here, so this job may not write.
  pack:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
      - run: npm ci --ignore-scripts --loglevel=error
      - run: npm pack
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: package
          path: serf-cluster-*.tgz
          overwrite: true
          if-no-files-found: error

  release:
    needs: pack
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      # The tag's message is the release's text.
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: package
          path: ${{ runner.temp }}/package
      - env:
          GH_TOKEN: ${{ github.token }}
          FOLDER: ${{ runner.temp }}/package
        # The package has the version in its name, so a tag of another one finds none.
        run: |
          gh release create "$GITHUB_REF_NAME" "$FOLDER/serf-cluster-${GITHUB_REF_NAME#v}.tgz" \
            --verify-tag --notes-from-tag
