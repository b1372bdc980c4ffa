# Runs .ci/run. The nightly and release workflows call this one.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      group:
        description: A group of `npm run verify`, to run in place of the usual suites.
        type: string
      seed:
        description: The seed of the random tests.
        type: string

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: node:24-bookworm
      # Tests mount small file systems and create network namespaces. The init process reaps what they kill.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # The checkout belongs to the runner's user, and git and npm run as root.
      - run: chown -R root:root .
      - run: .ci/run ${GROUP:+"$GROUP"}
        env:
          GROUP: ${{ inputs.group }}
          RUN_SEED: ${{ inputs.seed }}
