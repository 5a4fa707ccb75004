import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import {
  addC,
  backupGuide,
  createRecoveryKey,
  clusterGuide,
  itRecovers,
  promoteC,
  removeC,
  restoreServer,
  serveA,
  serveB,
  serveC,
  startThree,
  takeSnapshot,
} from './cluster-procedures.ts';

describeWithEtcd('procedures for a lost or damaged member', () => {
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
    'a single server with a damaged database is restored',
    `start_server
    cp frontdesk-data/kubeconfig copied
    start_client copied
    saved=$(acknowledged_writes)
    ${createRecoveryKey}
    ${takeSnapshot}
    wait_for_writes 10
    kill_server ''
    truncate -s 5000 frontdesk-data/member/snap/db
    fails_with 'is damaged' node "$PROGRAM" serve
    ${restoreServer}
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
    fails_with 'recover --data-dir DIR --from DIR/member/snap/db' frontdesk recover
    { ${backupGuide('Recover from a damaged file')[0]}
    } 2> restore.log
    start_server
    [[ $(grep -c warning restore.log) == 1 ]]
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
});
