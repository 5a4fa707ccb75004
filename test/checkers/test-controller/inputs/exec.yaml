exec:
  - { match: { command: pg_isready }, stdout: accepting connections }
  - { exitCode: 1 }
steps:
  - apply: small.yaml
  - apply:
      {
        apiVersion: v1,
        kind: Pod,
        metadata: { name: db },
        spec: { containers: [{ name: db, image: db }] },
      }
  - run: '"$KUBECTL" exec db -- pg_isready | grep accepting'
