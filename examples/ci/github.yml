# Put this into .github/workflows/chaos.yml. Replace OWNER with where your copy of clusterctl is.
name: chaos
on:
  push:
  schedule:
    - cron: '17 3 * * *' # every night, with another seed
jobs:
  chaos:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    env:
      CLUSTERCTL_SHARE_DATA: 1 # the job's servers and data are thrown away, so tests may change them
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26 # that of your application: the action brings its own
      - run: npm ci # the application under test
      - uses: OWNER/clusterctl@main
        with:
          # Add the folder `found` once you have committed a finding of `chaos explore`.
          scenarios: chaos/*.yaml
