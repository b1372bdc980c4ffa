# Runs every group of long suites, and the usual run, with a new seed each night.
# To repeat a failure, set RUN_SEED to the number of the run.
name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  usual:
    uses: ./.github/workflows/ci.yml
    with:
      seed: ${{ github.run_number }}

  verify:
    strategy:
      fail-fast: false
      matrix:
        group:
          [
            access,
            apps,
            backups,
            bench,
            chaos,
            clients,
            cluster,
            compose,
            data,
            deploy,
            etcd,
            faults,
            heavy,
            interfaces,
            libs,
            package,
            regions,
            releases,
            resources,
            safety,
            signals,
            sim,
            threads,
          ]
    uses: ./.github/workflows/part.yml
    with:
      part: ${{ matrix.group }}
      seed: ${{ github.run_number }}
