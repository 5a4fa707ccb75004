// Where the commands' output goes, with the redirections and pipes of a real shell.
import { asRoot, describeAsRoot, itRuns } from '../docs/run-procedure.ts';

const configMap = `echo '{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}' > a.yaml`;

itRuns(
  'a snapshot reaches a pipe, a FIFO and the target of a link, but no terminal',
  `
  start_server
  frontdesk snapshot save - | gzip > piped.db.gz
  gunzip piped.db.gz
  frontdesk snapshot save /dev/stdout > stdout.db
  frontdesk get --raw /store/v1/snapshot > raw.db
  mkfifo fifo
  cat fifo > fifo.db &
  frontdesk snapshot save fifo
  wait $!
  mkdir disk
  ln -s disk/linked.db link
  frontdesk snapshot save link
  [[ -L link && -p fifo && ! -e - ]]
  for file in piped.db stdout.db raw.db fifo.db disk/linked.db; do frontdesk snapshot status $file; done
  to_closed_pipe() { frontdesk snapshot save - | true; return \${PIPESTATUS[0]}; }
  fails_with '' to_closed_pipe
  fails_with 'not written to a terminal' frontdesk snapshot save /dev/ptmx`,
);

itRuns(
  'a redirected output is private and out of git if it has a secret, and only then',
  `
  umask 022
  mkdir repository; cd repository; git init --quiet
  start_server --audit-log-path=audit.log --console
  cp audit.log audit-2026-11-22T10-15-00.250.log.gz
  frontdesk create secret generic a --from-literal=a=b -o yaml > created
  frontdesk snapshot key >> key
  frontdesk snapshot save - > streamed
  frontdesk snapshot save saved
  frontdesk kubeconfig > admin
  frontdesk get secret a -o jsonpath={.data.a} > value
  frontdesk get --raw /api/v1/secrets > raw
  revision=$(frontdesk get secret a -o jsonpath={.metadata.resourceVersion})
  frontdesk get --raw /at/$revision/api/v1/secrets > past
  frontdesk get --raw /debug/console-link > link
  frontdesk inspect secret a > stored
  frontdesk blame secret/a > blamed
  frontdesk get secrets > table
  frontdesk get namespaces -o yaml > namespaces
  [[ $(find . -maxdepth 1 -type f -perm /077 | sort | xargs) == './namespaces ./table' ]]
  [[ $(git ls-files --others --exclude-standard | xargs) == 'namespaces table' ]]
  git add table
  frontdesk create secret generic b --from-literal=a=b
  [[ $(frontdesk label secret a b c=d -o yaml 2>&1 > table | grep -c 'git tracks it') == 1 ]]`,
);

itRuns(
  'a report goes to stdout alone, and one that cannot be written fails the run',
  `
  ${configMap}
  frontdesk try a.yaml --report=- > report 2> messages
  [[ $(head -c 15 report) == '<!doctype html>' && ! -e - ]]
  grep Passed messages
  fails_with 'cannot write /dev/full' frontdesk try a.yaml --report=/dev/full`,
);

itRuns(
  "open, learn and etcd leave another server's kubeconfig and socket alone",
  `
  start_server --listen-client-urls=unix://socket:1
  cp $KUBECONFIG original
  fails_with 'is not from learn' frontdesk learn --data-dir=frontdesk-data
  fails_with 'socket:1' node "$PROGRAM" etcd --listen-client-urls=unix://socket:1 \\
    --advertise-client-urls=unix://socket:1 --listen-peer-urls=unix://peer:1
  [[ -S socket:1 ]]
  frontdesk snapshot save backup.db
  fails_with 'must name a new file' node "$PROGRAM" open backup.db --kubeconfig=original
  frontdesk open backup.db --kubeconfig=opened
  cp original opened
  stop_servers
  cmp original opened
  cmp original $KUBECONFIG`,
);

describeAsRoot('a full disk', () => {
  itRuns(
    'fails each command that writes to it, also in the middle of its only write',
    `
    start_server
    frontdesk snapshot save backup.db
    mkdir disk
    mount -t tmpfs -o size=$(($(wc -c < backup.db) + 8192)) none disk
    cp backup.db disk
    fails_with 'cannot write disk/backup.db: ENOSPC' frontdesk snapshot save disk/backup.db
    cmp backup.db disk/backup.db
    [[ $(ls disk) == backup.db ]]
    into() { node "$PROGRAM" "\${@:2}" > $1; }
    fails_with ENOSPC into disk/roles get clusterroles -o yaml
    [[ -s disk/roles ]]
    for command in 'snapshot save -' 'snapshot key' kubeconfig 'etcd --version' 'kube-apiserver --version'; do
      fails_with ENOSPC into /dev/full $command
    done
    frontdesk member list | grep 'No recovery key'`,
    asRoot,
  );
});
