# For the tests that need some file to extend.
config:
