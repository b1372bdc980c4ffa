# Runs the parts of .ci/run as parallel jobs. The nightly and release workflows call this one.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      seed:
        description: The seed of the random tests.
        type: string

permissions:
  contents: read

jobs:
  parts:
    strategy:
      fail-fast: false
      matrix:
        part: [check, test, e2e, ci, ci-share]
    uses: ./.github/workflows/part.yml
    with:
      part: ${{ matrix.part }}
      seed: ${{ inputs.seed }}

  macos:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm ci && npm test

  # The runner's own Docker engine pulls the real base images.
  compose:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-latest, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm ci
      - run: npm run verify -- ci-compose
        env:
          KV_FAIL_ON_SKIP: 1
