validate:
  # These directories have manifests that are invalid on purpose.
  exclude: [/manifests/invalid/, /test/]
  # The README and the tests name some of them, and expect their errors.
  checkNamedPaths: true
