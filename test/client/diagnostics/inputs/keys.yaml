apiVersion: v1
kind: ConfigMap
metadata:
  name: changed-keys
data:
  on: yes
  no: Hei
  1.10: a
  010: a
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: colliding-keys
data: { off: a, "false": b }
---
# Each of these keys is stored as it is written.
apiVersion: v1
kind: ConfigMap
metadata:
  name: unchanged-keys
data:
  80: a
  1.5: a
  true: a
  "no": a
  !!str on: a
  2024-01-31: a
