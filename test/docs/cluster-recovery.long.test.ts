import { describeWithEtcd } from '../support/programs/describe-with-etcd.js';
import {
  continueFromA,
  itRecovers,
  joinAll,
  restoreCluster,
  serveA,
  serveB,
  serveC,
  startThree,
  takeSnapshot,
} from './cluster-procedures.js';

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
});
