# Put this into .gitlab-ci.yml. The project has clusterctl among its devDependencies.
chaos:
  image: node:26
  timeout: 20 minutes
  variables:
    # A job that reaches its own timeout uploads no artifacts.
    RUNNER_SCRIPT_TIMEOUT: 15m
    # The job's servers and data are thrown away, so tests may change them.
    CLUSTERCTL_SHARE_DATA: '1'
  script:
    - npm ci
    # Add the folder `found` once you have committed a finding of `chaos explore`.
    - PATH="$PWD/node_modules/.bin:$PATH" sh node_modules/clusterctl/examples/ci/run-scenarios.sh chaos/*.yaml
  artifacts:
    when: always
    paths: [chaos-evidence]
    expire_in: 2 weeks
    reports:
      junit: chaos-evidence/junit.xml
