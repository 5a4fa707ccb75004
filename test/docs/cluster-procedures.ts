// The commands of run-a-cluster.md, back-up-and-restore.md and work-with-etcd.md, for the tests that
// run each procedure after the failure that it is for. See run-procedure.ts.
import { pageTimeoutMs } from './run-page.ts';
import { runProcedure, sectionCommands } from './run-procedure.ts';

export const clusterGuide = (heading) => sectionCommands('docs/guides/run-a-cluster.md', heading);
export const etcdGuide = (heading) => sectionCommands('docs/guides/work-with-etcd.md', heading);
export const backupGuide = (heading) =>
  sectionCommands('docs/guides/back-up-and-restore.md', heading);

export const [joinAll] = clusterGuide('Try three members on one machine');
export const [startA, joinB, joinC] = joinAll.split('\n');
const [setCluster, serveAll] = etcdGuide('Start a cluster as in etcd');
export const [serveA, serveB, serveC] = serveAll
  .split(/^(?=frontdesk)/m)
  .map((line) => line.trim());
export const [removeC, addC, promoteC] = etcdGuide('Replace a member with etcdctl');
export const [createRecoveryKey] = backupGuide('Create a recovery key');
export const [takeSnapshot] = backupGuide('Take a snapshot');
export const [restoreServer] = backupGuide('Restore a snapshot');
const [recoverA] = clusterGuide('Recover from the loss of quorum');

export const forB = (commands) =>
  commands
    .replace(/,c=\S+/, '')
    .replace(/\bc\b/g, 'b')
    .replaceAll('2383', '2382')
    .replace('6453', '6452');

export const startThree = `${setCluster}
  ${serveAll}
  wait_for_servers
  start_client {a,b,c}/kubeconfig`;

/** These are the steps that the manual gives after `frontdesk recover` on `a`. */
const startAfterRecovery = `unset FRONTDESK_INITIAL_CLUSTER
  for name in b c; do [[ ! -e $name/member ]] || mv $name/member $name.member; done
  ${joinAll}`;

export const continueFromA = `stop_servers
  ${recoverA}
  ${startAfterRecovery}`;

export const restoreCluster = `${restoreServer.split('\n')[0].replace('frontdesk-data', 'a')}
  ${startAfterRecovery}`;

/** A false hash mismatch would raise the CORRUPT alarm, and the client could no longer write. */
export function itRecovers(title: string, script: string): void {
  const setUp = `export FRONTDESK_CORRUPT_CHECK_TIME=300ms
    etcdctl() { ETCDCTL_ENDPOINTS=http://127.0.0.1:2379 command etcdctl "$@"; }`;
  it(title, () => runProcedure(`${setUp}\n${script}`), pageTimeoutMs);
}
