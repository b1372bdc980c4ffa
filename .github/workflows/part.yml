# Runs one part of .ci/run on Debian 12. The CI and nightly workflows call this one.
name: Part

on:
  workflow_call:
    inputs:
      part:
        description: A part of .ci/run, or a group of `npm run verify`.
        type: string
        required: true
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
      image: node:26-bookworm
      # Tests mount small file systems and create network namespaces. The init process reaps what they kill.
      # Under cgroup v2, only a cgroup beside the container's own can have a memory limit.
      options: --privileged --init --cgroupns=host
      # The private Docker engine keeps its layers here, and cannot stack them on the container's own overlay.
      volumes: [/var/tmp]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # The Compose drills check out released commits.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # The checkout belongs to the runner's user, and git and npm run as root.
      - run: chown -R root:root .
      - run: .ci/run "$PART"
        env:
          PART: ${{ inputs.part }}
          RUN_SEED: ${{ inputs.seed }}
