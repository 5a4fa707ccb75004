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
---
apiVersion: v1
kind: Pod
metadata:
  name: separator-in-script
spec:
  containers:
    - name: setup
      image: bitnami/kubectl
      command:
        - sh
        - -c
        - |
          kubectl apply -f - <<EOF
apiVersion: v1
kind: Namespace
metadata:
  name: shop
--- # The account
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop
EOF
          cat <<END >a.md
---
A title
---
END
          echo done
  restartPolicy: Sometimes
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: indented-script-without-delimiter
data:
  run.sh: |
    cat <<LAST
    text
---
apiVersion: v1
kind: ConfigMap
metadata
  name: unrelated-mistake
