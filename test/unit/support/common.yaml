# For the tests that need some file to extend.
config:
  serf:owner: platform team
