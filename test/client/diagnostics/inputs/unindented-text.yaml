apiVersion: v1
kind: Pod
metadata:
  name: sql
spec:
  containers:
    - name: setup
      image: postgres:17
      command:
        - sh
        - -c
        - |
          psql <<SQL
CREATE ROLE shop;
CREATE DATABASE shop OWNER shop;
SQL
          echo done
  restartPolicy: Never
---
apiVersion: v1
kind: Pod
metadata:
  name: yaml-and-second
spec:
  containers:
    - name: setup
      image: postgres:17
      command:
        - sh
        - -c
        - |
          cat <<'EOF' >a.yaml
server:
  port: 80

EOF
          cat <<-EOF
GRANT ALL
EOF
  restartPolicy: Never
---
apiVersion: v1
kind: Pod
metadata:
  name: only-delimiter
spec:
  containers:
    - name: setup
      image: postgres:17
      command:
        - sh
        - -c
        - |
          cat <<EOF
          text
EOF
  restartPolicy: Never
---
apiVersion: v1
kind: Pod
metadata:
  name: quoted
spec:
  containers:
    - name: setup
      image: postgres:17
      command:
        - sh
        - -c
        - |
          psql -c "
GRANT ALL
  ON shop TO shop"
          echo done
  restartPolicy: Never
---
apiVersion: v1
kind: ConfigMap
data:
  a: |
    text
metadata
  name: missing-colon
---
apiVersion: v1
kind: Pod
metadata:
  name: py
spec:
  containers:
    - name: a
      image: a
      args:
        - |
          set -e
          python -c "
import os
try:
    print(1)
except:
    pass
"
---
apiVersion: v1
kind: Pod
metadata:
  name: two
spec:
  containers:
    - name: a
      image: a
      args:
        - |
          set -e
          psql <<EOF
GRANT a;
EOF
          psql <<-"END-SQL"
  GRANT b;
END-SQL
