import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import {
  continueFromA,
  createRecoveryKey,
  itRecovers,
  restoreCluster,
  serveA,
  serveB,
  serveC,
  startThree,
  takeSnapshot,
} from './cluster-procedures.ts';

describeWithEtcd('procedures for a lost quorum', () => {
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
    fails_with 'is in use by' frontdesk recover --data-dir=a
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
    fails_with 'still answers at b' frontdesk recover --data-dir=a
    ${continueFromA}
    check_client $saved`,
  );

  itRecovers(
    'a cluster that has lost all its data is restored, and the watcher lists again',
    `${startThree}
    saved=$(acknowledged_writes)
    export KUBECONFIG=a/kubeconfig
    ${createRecoveryKey}
    ${takeSnapshot}
    wait_for_writes 10
    kill_server ''
    rm -r a b c
    ${restoreCluster}
    check_client $saved`,
  );
});
