// The recovery procedures of troubleshoot.md and run-a-server.md, each after its failure.
// data-recovery.gate.test.ts has those in which stored data is at risk.
import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import {
  asRoot,
  describeAsRoot,
  itRuns,
  sectionCommands,
  startWithClient,
} from './run-procedure.ts';

const page = 'docs/guides/troubleshoot.md';
const [deleteObjects = '', disarmEtcd = ''] = sectionCommands(page, 'The store is full');
const [restartWithLargerHeap = ''] = sectionCommands(page, 'The heap is full');
const [defragment = ''] = sectionCommands(page, 'The database file does not shrink');
const [setCluster = '', startMembers = ''] = sectionCommands(
  'docs/guides/work-with-etcd.md',
  'Start a cluster as in etcd',
);

const smallQuota =
  'export FRONTDESK_QUOTA_BACKEND_BYTES=4000000 FRONTDESK_ETCD_COMPACTION_INTERVAL=1s';
const fillStore = "fails_with 'database space exceeded' create_runaway_objects 1000 50000";
// The page says to repeat a deletion that times out.
const deleteUntilDone = `delete_objects() { ${deleteObjects} }; eventually delete_objects`;

describe('a full store', () => {
  itRuns(
    'restarts, deletes objects under a ResourceQuota, and catches up on its own writes',
    `
    ${smallQuota}
    ${startWithClient}
    kubectl create quota objects --hard=configmaps=10000
    kubectl wait quota/objects --for=jsonpath='{.status.used.configmaps}'
    ${fillStore}
    kubectl delete clusterrole view
    kill_server serve
    rm frontdesk-data/pki/service-account.key
    start_server
    has_logged 'NOSPACE alarm is active'
    has_logged '"background task failed","task":"create the default objects"'
    fails_with 'database space exceeded' kubectl create configmap early
    ${deleteObjects}
    check_client
    eventually has_logged 'NOSPACE alarm has ended'
    eventually kubectl get clusterrole view
    has_published_key() { frontdesk inspect /registry/.service-account-keys/ --keys-only | grep 'keys/[^ ]'; }
    eventually has_published_key
    count=$(kubectl get configmaps -o name | wc -l)
    kubectl wait quota/objects --for=jsonpath='{.status.used.configmaps}'=$count --timeout=90s`,
  );

  itRuns(
    'accepts writes after a restart with a larger quota',
    `
    ${smallQuota}
    ${startWithClient}
    ${fillStore}
    stop_servers
    start_server --quota-backend-bytes=40000000
    check_client`,
  );

  itRuns(
    'recovers after all three members have restarted',
    `
    ${smallQuota}
    ${setCluster}
    ${startMembers}
    wait_for_servers
    export KUBECONFIG=a/kubeconfig
    start_client {a,b,c}/kubeconfig
    ${fillStore}
    stop_servers
    ${startMembers}
    wait_for_servers
    ${deleteObjects}
    check_client`,
  );
});

describeWithEtcd('procedures with etcdctl', () => {
  for (const etcd of ['frontdesk etcd', 'etcd'])
    itRuns(
      `an API server restarts on a full ${etcd}, and recovers`,
      `
      export ETCDCTL_ENDPOINTS=http://127.0.0.1:2379 KUBECONFIG=api/kubeconfig
      ${etcd} --quota-backend-bytes=4000000
      frontdesk apiserver --etcd-servers=$ETCDCTL_ENDPOINTS --data-dir=api
      start_client $KUBECONFIG
      ${fillStore}
      stop_server apiserver
      frontdesk apiserver --etcd-servers=$ETCDCTL_ENDPOINTS --data-dir=api
      has_logged 'elect the controller leader'
      ${deleteObjects}
      ${disarmEtcd}
      check_client`,
    );

  itRuns(
    'defragmentation shrinks the database file',
    `
    export FRONTDESK_LISTEN_CLIENT_URLS=http://127.0.0.1:2379 FRONTDESK_ETCD_COMPACTION_INTERVAL=1s
    is_small() { (($(curl -s http://127.0.0.1:2379/metrics | awk "/^$1 /"' { print $2 }') < 3000000)); }
    ${startWithClient}
    create_runaway_objects 200 50000
    ${deleteObjects}
    eventually is_small frontdesk_store_quota_used_bytes
    fails_with '' is_small etcd_mvcc_db_total_size_in_bytes
    ${defragment}
    is_small etcd_mvcc_db_total_size_in_bytes
    check_client`,
  );
});

describe('a full heap', () => {
  // With the default young generation, every collection of so small a heap would be a major one.
  // The store's caches of a fixed size would keep a smaller heap full.
  const smallHeap = "NODE_OPTIONS='--max-old-space-size=64 --max-semi-space-size=2'";
  const fillHeap = 'fails_with --max-old-space-size create_runaway_objects 500000 1';

  itRuns(
    'restarts, and accepts writes after deletions',
    `
    export FRONTDESK_ETCD_COMPACTION_INTERVAL=2s
    ${smallHeap} ${startWithClient}
    ${fillHeap}
    has_logged 'heap is nearly full'
    kubectl label namespace default updated=true
    kill_server serve
    ${smallHeap} start_server
    ${fillHeap}
    ${deleteUntilDone}
    check_client`,
  );

  itRuns(
    'accepts writes after a restart with a larger limit',
    `
    ${smallHeap} ${startWithClient}
    ${fillHeap}
    stop_servers
    ${restartWithLargerHeap}
    check_client`,
  );

  itRuns(
    'of one member stops writes through the others, until that member is down',
    `
    ${setCluster}
    ${smallHeap} ${startMembers}
    wait_for_servers
    start_client {a,b}/kubeconfig
    # A follower caches only the kinds that its clients read.
    kubectl --kubeconfig=a/kubeconfig get configmaps
    export KUBECONFIG=b/kubeconfig
    fails_with 'heap of member a' create_runaway_objects 500000 1
    kubectl --kubeconfig=a/kubeconfig get namespace default
    kubectl label namespace default updated=true
    kill_server name=a
    check_client`,
  );

  itRuns(
    'of an API server on etcd rejects writes but not deletions, until there is space',
    `
    export KUBECONFIG=api/kubeconfig
    frontdesk etcd
    # Filling the heap through etcd would take minutes.
    cp "$ROOT/test/docs/heap-ballast.cjs" .
    NODE_OPTIONS='--max-old-space-size=256 --require=./heap-ballast.cjs' \\
      frontdesk apiserver --etcd-servers=http://127.0.0.1:2379 --data-dir=api
    start_client $KUBECONFIG
    create_runaway_objects 10 1
    touch full
    # Writes before the alarm could raise the usage to the level at which updates are rejected.
    eventually has_logged 'heap is nearly full'
    ${fillHeap}
    kubectl label namespace default updated=true
    ${deleteObjects}
    rm full
    check_client`,
  );
});

describeWithEtcd(
  'a wrong clock',
  () => {
    // libfaketime reads the offset from a file, and changes the clock of the server alone.
    const fakeClock = `
    set_clock() { echo "$1" > clock.new; mv clock.new clock; }
    with_clock() {
      LD_PRELOAD=$(faketime -m now printenv LD_PRELOAD) FAKETIME_TIMESTAMP_FILE=$PWD/clock \\
        FAKETIME_CACHE_DURATION=1 FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 \\
        NO_FAKE_STAT=1 "$@"
    }
    is_valid_in_days() { openssl x509 -in frontdesk-data/pki/$1.crt -checkend $(($2 * 86400)); }`;

    itRuns(
      'at the start leaves keys and kubeconfigs valid once it is corrected',
      `
    ${fakeClock}
    ${startWithClient}
    sha256sum frontdesk-data/pki/*.key > keys
    for offset in -2h -3000d +4018d; do
      stop_servers
      set_clock $offset
      with_clock start_server
      set_clock +0
      wait_for_writes 2
    done
    stop_servers
    start_server
    sha256sum --check keys
    kubectl --kubeconfig=user get namespace default
    check_client`,
    );

    itRuns(
      'makes a running server renew its certificates, and a restart extend its CA',
      `
    ${fakeClock}
    set_clock +0
    with_clock ${startWithClient}
    set_clock +3630d
    eventually is_valid_in_days apiserver 3900
    has_logged 'CA certificate expires soon'
    stop_servers
    with_clock start_server
    is_valid_in_days ca 7000
    set_clock +0
    check_client`,
    );
  },
  ['faketime', 'openssl'],
);

describe('a server that does not start', () => {
  const serve = 'timeout 60 node "$PROGRAM" serve';

  itRuns(
    'says so if a member lacks its peer flags, or --force-new-cluster its data',
    `
    ${setCluster}
    ${startMembers}
    wait_for_servers
    stop_servers
    unset FRONTDESK_INITIAL_CLUSTER
    fails_with 'Start it with --name=a --listen-peer-urls=http://127.0.0.1:2381' ${serve} --data-dir=a
    frontdesk etcd --force-new-cluster --data-dir=missing
    has_logged 'found no data'`,
  );

  itRuns(
    'starts with another port and data directory',
    `
    ${startWithClient}
    fails_with 'is in use by' ${serve} --secure-port=0
    fails_with 'is in use by another program' ${serve} --data-dir=second
    frontdesk serve --data-dir=second --secure-port=0
    url=$(kubectl config view -o jsonpath='{..server}')
    fails_with 'unknown authority' kubectl --kubeconfig=second/kubeconfig --server=$url get namespaces
    frontdesk kubeconfig --data-dir=frontdesk-data > right
    kubectl --kubeconfig=right get namespaces
    check_client`,
  );

  itRuns(
    'starts after its damaged or mismatched certificates are replaced',
    `
    ${startWithClient}
    stop_servers
    pki=frontdesk-data/pki
    cp -a $pki saved
    echo damaged > $pki/apiserver.crt
    fails_with "remove only $pki/apiserver.crt" ${serve}
    rm $pki/apiserver.crt
    cp $pki/admin.key $pki/ca.key
    fails_with 'is not the key of' ${serve}
    cp saved/ca.{crt,key} $pki
    start_server
    check_client`,
  );

  itRuns(
    'keeps its kubeconfigs valid when an empty CA certificate is removed',
    `
    ${startWithClient}
    stop_servers
    : > frontdesk-data/pki/ca.crt
    fails_with 'remove only frontdesk-data/pki/ca.crt' ${serve}
    rm frontdesk-data/pki/ca.crt
    start_server
    kubectl --kubeconfig=user get namespace default
    check_client`,
  );
});

describeAsRoot('a container with 300 MiB', () => {
  // The limit is read from these files, whichever version of cgroups the machine has. They
  // are stand-ins in a private mount namespace, so no kernel enforces the limit.
  const limitMemory = `
    mount -t tmpfs none /sys/fs/cgroup
    group=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)
    mkdir -p $group /sys/fs/cgroup/memory
    echo $((300 << 20)) | tee $group/memory.{max,high} /sys/fs/cgroup/memory/memory.{,soft_}limit_in_bytes`;

  itRuns(
    'warns of the default quota, and not of one that fits',
    `
    ${limitMemory}
    start_server
    has_logged 'does not fit the memory limit","quotaMiB":"2048","limitMiB":"300","fitsMiB":"100"'
    stop_servers
    start_server --quota-backend-bytes=100000000
    fails_with '' has_logged 'does not fit'`,
    asRoot,
  );

  // The loop stands in for the kernel's OOM killer.
  const enforceLimit = `
    pid=$(pid_of serve)
    (
      while awk '/^RssAnon/ && $2 > 300 * 1024 { exit 1 }' /proc/$pid/status; do sleep 0.1; done
      kill -KILL $pid
    ) 2> /dev/null &`;

  itRuns(
    'rejects large objects before it is killed, restarts, and accepts writes after deletions',
    `
    ${limitMemory}
    ${startWithClient}
    ${enforceLimit}
    create_runaway_objects 300 250000
    fails_with 'its container is full' create_runaway_objects 1500 250000
    has_logged "the container's memory limit"
    kubectl get --raw /api/v1/configmaps > /dev/null
    kill_server serve
    start_server
    ${enforceLimit}
    fails_with 'its container is full' create_runaway_objects 1500 250000
    ${deleteUntilDone}
    check_client`,
    asRoot,
  );
});

describe('too many watches', () => {
  itRuns(
    'on one member are refused with 429, are shed as its objects grow, and every member keeps accepting writes',
    `
    ${setCluster}
    export FRONTDESK_MAX_CONNECTIONS=20000
    NODE_OPTIONS=--max-old-space-size=128 ${startMembers}
    wait_for_servers
    start_client {b,c}/kubeconfig
    export KUBECONFIG=a/kubeconfig
    node "$ROOT/test/docs/watch-flood.ts" 15000 > flood.log &
    eventually grep 'refused [1-9]' flood.log
    until grep -q 'shed [1-9]' flood.log; do create_runaway_objects 1000 1; done
    has_logged 'watches were ended to free memory'
    kubectl get --raw /readyz
    kubectl create configmap through-a
    fails_with '' has_logged 'NOSPACE'
    kill $!
    can_watch() { kubectl get --raw '/api/v1/namespaces?watch=1&timeoutSeconds=1'; }
    eventually can_watch
    check_client`,
  );
});
