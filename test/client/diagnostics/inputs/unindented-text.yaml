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
