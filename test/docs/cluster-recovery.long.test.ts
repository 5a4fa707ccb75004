// The procedures of run-a-cluster.md, back-up-and-restore.md and work-with-etcd.md, each after the
// failure that it is for. See run-procedure.ts.
import { it } from '@jest/globals';
import { describeWithEtcd } from '../support/programs/describe-with-etcd.js';
import { pageTimeoutMs } from './run-page.js';
import { runProcedure, sectionCommands } from './run-procedure.js';

const clusterGuide = (heading) => sectionCommands('docs/guides/run-a-cluster.md', heading);
const etcdGuide = (heading) => sectionCommands('docs/guides/work-with-etcd.md', heading);
const backupGuide = (heading) => sectionCommands('docs/guides/back-up-and-restore.md', heading);

const [joinAll] = clusterGuide('Try three members on one machine');
const [startA, joinB, joinC] = joinAll.split('\n');
const [setCluster, serveAll] = etcdGuide('Start a cluster as in etcd');
const [serveA, serveB, serveC] = serveAll.split(/^(?=frontdesk)/m).map((line) => line.trim());
const [removeC, addC, promoteC] = etcdGuide('Replace a member with etcdctl');
const [takeSnapshot] = backupGuide('Take a snapshot');
const [restoreCluster] = backupGuide('Restore a cluster');
const [saveSurvivor] = clusterGuide('Recover from the loss of quorum');

const forB = (commands) =>
  commands
    .replace(/,c=\S+/, '')
    .replace(/\bc\b/g, 'b')
    .replaceAll('2383', '2382')
    .replace('6453', '6452');

const startThree = `${setCluster}
  ${serveAll}
  wait_for_servers
  start_client {a,b,c}/kubeconfig`;

const continueFromA = `stop_servers
  unset FRONTDESK_INITIAL_CLUSTER
  ${saveSurvivor}
  stop_servers
  ${restoreCluster.replaceAll('backup.db', 'survivor.db')}
  ${joinAll}`;

/** A false hash mismatch would raise the CORRUPT alarm, and the client could no longer write. */
function itRecovers(title: string, script: string): void {
  const setUp = `export FRONTDESK_CORRUPT_CHECK_TIME=300ms
    etcdctl() { ETCDCTL_ENDPOINTS=http://127.0.0.1:2379 command etcdctl "$@"; }`;
  it(title, () => runProcedure(`${setUp}\n${script}`), pageTimeoutMs);
}

describeWithEtcd(
  'cluster procedures',
  () => {
    itRecovers(
      'without etcdctl, a server grows to three, whose members return from a lost disk and a flipped bit',
      `frontdesk serve --data-dir=a
    start_client {a,b,c}/kubeconfig
    kubectl --kubeconfig=a/kubeconfig create configmap limits --from-literal=max=amount-1000
    fails_with 'restart it with --listen-peer-urls' ${joinB.replace('frontdesk', 'node "$PROGRAM"')}
    stop_servers
    ${joinAll}
    has_logged 'this member has a new CA'
    kill_server name=c
    rm -r c
    ${joinC}
    stop_server name=a
    LC_ALL=C sed -i s/amount-1000/amount-9000/g a/member/snap/db
    ${startA}
    has_logged 'repaired the database'
    kubectl --kubeconfig=a/kubeconfig get configmap limits -o yaml | grep amount-1000
    fails_with '' has_logged 'no majority'
    ${clusterGuide('Add or replace a member')[0]}
    eventually has_logged 'this member was removed'
    check_client`,
    );

    itRecovers(
      'a member that has lost its disk is refused, also on a clone, and is replaced',
      `${startThree}
    kill_server name=c
    rm -r c
    eventually has_logged 'cannot reach c (http://127.0.0.1:2383): connect ECONNREFUSED'
    ${serveC}
    eventually has_logged 'has already been bootstrapped'
    stop_server name=c
    stop_server name=b
    rm -rf c
    cp -a b c
    ${serveB}
    ${serveC}
    eventually has_logged 'the data directory belongs to member b, not to c'
    stop_server name=c
    wait_for_servers
    mv c c.old
    ${removeC}
    ${addC}
    ${promoteC}
    wait_for_servers
    kill_server name=a
    check_client`,
    );

    itRecovers(
      'a server that began with the defaults moves, grows to three and survives its own loss',
      `start_server --listen-client-urls=http://127.0.0.1:2379
    start_client {frontdesk-data,b,c}/kubeconfig
    fails_with 'with --listen-peer-urls' etcdctl member add b --peer-urls=http://127.0.0.1:2382
    stop_servers
    start_server --listen-peer-urls=http://127.0.0.1:2380
    stop_servers
    frontdesk serve --name=a --listen-peer-urls=http://127.0.0.1:2381 --listen-client-urls=http://127.0.0.1:2379
    has_logged 'peer URL changed from http://127.0.0.1:2380 to http://127.0.0.1:2381'
    ln -s frontdesk-data a
    ${forB(addC)}
    eventually has_logged 'not ready: this member is a learner'
    wait_for_writes 2
    ${forB(promoteC)}
    ${addC}
    ${promoteC}
    wait_for_servers
    kill_server name=a
    check_client`,
    );

    itRecovers(
      'a member moves to another address',
      `${startThree}
    kill_server name=c
    wait_for_writes 2
    ${etcdGuide('Move a member to another address')[0]}
    ${serveC.replace('2383', '2380')}
    wait_for_servers
    kill_server name=a
    check_client`,
    );

    itRecovers(
      'a cluster continues from a survivor that lacks writes which the watcher has seen',
      `${startThree}
    saved=$(acknowledged_writes)
    kubectl --kubeconfig=a/kubeconfig get configmaps
    kill_server name=a
    wait_for_writes 10
    kill_server ''
    rm -r b c
    ${serveA}
    eventually has_logged 'waiting for a majority'
    for name in b c; do mkdir -p $name/pki; cp a/pki/ca.{crt,key} $name/pki/; done
    ${continueFromA}
    check_client $saved`,
    );

    itRecovers(
      'the survivor of two wiped members stops, and the cluster continues from its data',
      `${startThree}
    wait_for_writes 3
    saved=$(acknowledged_writes)
    kubectl --kubeconfig=a/kubeconfig get configmaps
    kill_server ''
    rm -r b/member c/member
    ${serveB}
    ${serveC}
    wait_for_servers
    wait_for_writes 2
    ${serveA}
    fails_with 'a different history than that of b and c' wait_for_servers
    ${continueFromA}
    check_client $saved`,
    );

    itRecovers(
      'a member with damaged data raises the CORRUPT alarm and is replaced',
      `${startThree}
    etcdctl put probe original-value
    kubectl --kubeconfig=c/kubeconfig get configmaps
    stop_server name=c
    LC_ALL=C sed -i s/original-value/modified-value/g c/member/snap/db
    # Without its checksums, as in a file from 0.8.0, only the other members can show the damage.
    LC_ALL=C sed -i s/checksums/checksumz/g c/member/snap/db
    ${serveC}
    eventually has_logged 'the data of c (http://127.0.0.1:2383) differs'
    eventually fails_with 'corrupt cluster' etcdctl put probe again
    eventually has_logged '"this member cannot serve","cause":"corruption"'
    eventually fails_with '[-]etcd failed' kubectl --kubeconfig=c/kubeconfig get --raw /readyz
    kubectl --kubeconfig=c/kubeconfig get --raw /livez
    for name in a b; do
      kubectl --kubeconfig=$name/kubeconfig get --raw /readyz
      kubectl --kubeconfig=$name/kubeconfig get namespace default
    done
    stop_server name=c
    stop_server name=a
    ${serveA}
    wait_for_servers
    mv c c.old
    ${removeC}
    ${clusterGuide('Recover from members with different data')[0]}
    ${addC}
    ${promoteC}
    wait_for_servers
    check_client`,
    );

    itRecovers(
      'members load renewed peer certificates, and log why an expired one is refused',
      `key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
    openssl req -x509 $key -keyout ca.key -out ca.crt -subj /CN=ca
    issue() {
      openssl req $key -keyout renewed.key -subj /CN=peer | openssl x509 -req -CA ca.crt -CAkey ca.key \\
        -CAcreateserial -days $1 -out renewed.crt -extfile <(echo subjectAltName=IP:127.0.0.1)
    }
    renew() {
      ${clusterGuide('Renew peer certificates')[0]}
    }
    all_reloaded() { [[ $(grep -l 'file reloaded' server.*/log | wc -l) == 3 ]]; }
    issue 1
    renew
    export FRONTDESK_PEER_{CERT_FILE=a.crt,KEY_FILE=a.key,TRUSTED_CA_FILE=ca.crt}
    export FRONTDESK_{CERT_FILE=a.crt,KEY_FILE=a.key}
    ${startThree.replaceAll('http:', 'https:')}
    issue 0
    cp renewed.crt a.crt
    eventually has_logged 'failed to reload file'
    renew
    eventually all_reloaded
    stop_server name=c
    ${serveC.replace('http:', 'https:')}
    eventually has_logged 'cannot reach a (https://127.0.0.1:2381): certificate has expired'
    eventually fails_with expired frontdesk snapshot save s.db --endpoints=https://127.0.0.1:2379 --cacert=ca.crt
    issue 1
    renew
    wait_for_servers
    eventually frontdesk snapshot save s.db --endpoints=https://127.0.0.1:2379 --cacert=ca.crt
    kill_server name=a
    check_client`,
    );

    itRecovers(
      'a single server with a damaged database is restored',
      `start_server
    cp frontdesk-data/kubeconfig copied
    start_client copied
    saved=$(acknowledged_writes)
    ${takeSnapshot}
    wait_for_writes 10
    kill_server ''
    truncate -s 5000 frontdesk-data/member/snap/db
    fails_with 'is damaged' node "$PROGRAM" serve
    ${backupGuide('Restore a single server')[0]}
    check_client $saved`,
    );

    itRecovers(
      'a young server with a changed value rebuilds its database from the WAL',
      `start_server
    kubectl create configmap limits --from-literal=max=amount-1000
    stop_servers
    LC_ALL=C sed -i s/amount-1000/amount-9000/g frontdesk-data/member/snap/db
    fails_with 'member/snap/db is damaged: the checksum' node "$PROGRAM" serve
    fails_with 'use --skip-hash-check' node "$PROGRAM" open frontdesk-data
    mv frontdesk-data/member/snap/db damaged.db
    start_server
    has_logged 'rebuilding the database'
    kubectl get configmap limits -o yaml | grep amount-1000`,
    );

    itRecovers(
      'a single server with a damaged WAL is restored from its database',
      `start_server
    cp frontdesk-data/kubeconfig copied
    start_client copied
    wait_for_writes 3
    fails_with 'stop it first' frontdesk snapshot restore frontdesk-data/member/snap/db --skip-hash-check
    stop_servers
    saved=$(acknowledged_writes)
    printf ZZ | dd of="$(ls frontdesk-data/member/wal/*.wal)" bs=1 seek=2000 conv=notrunc
    fails_with '.wal is corrupt at offset' node "$PROGRAM" serve
    fails_with 'Recover from a damaged file' node "$PROGRAM" serve
    fails_with 'use --skip-hash-check' frontdesk snapshot restore frontdesk-data/member/snap/db
    { ${backupGuide('Recover from a damaged file')[0]}
    } 2> restore.log
    grep -E 'is a database at revision [0-9]{2,3}: any later writes.* are lost' restore.log
    check_client $saved`,
    );

    itRecovers(
      'a damaged page of the database fails the startup and the restore',
      `start_server
    create_runaway_objects 100 100
    stop_servers
    database=frontdesk-data/member/snap/db
    for offset in $(grep -abo runaway- $database | cut -d: -f1); do echo $((offset / 4096)); done | sort -u |
      while read -r page; do dd if=/dev/zero of=$database bs=4096 seek=$page count=1 conv=notrunc 2> /dev/null; done
    fails_with "$database is damaged: page" node "$PROGRAM" serve
    fails_with "$database is damaged: page" frontdesk snapshot restore $database --skip-hash-check --data-dir=new
    [[ ! -e new ]]`,
    );

    itRecovers(
      'a cluster that has lost all its data is restored, and the watcher lists again',
      `${startThree}
    saved=$(acknowledged_writes)
    ${takeSnapshot.replace('frontdesk-data', 'a')}
    wait_for_writes 10
    kill_server ''
    rm -r a {b,c}/member
    unset FRONTDESK_INITIAL_CLUSTER
    ${restoreCluster}
    ${joinAll}
    check_client $saved`,
    );
  },
  ['openssl'],
);
