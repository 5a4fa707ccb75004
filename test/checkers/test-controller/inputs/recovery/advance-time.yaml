steps:
  - apply: ../small.yaml
  - advanceTime: 10m
