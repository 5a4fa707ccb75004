// The procedures of troubleshoot.md in which stored data is at risk, each after its failure.
import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import {
  asRoot,
  describeAsRoot,
  itRuns,
  sectionCommands,
  startWithClient,
} from './run-procedure.ts';

const page = 'docs/guides/troubleshoot.md';

describeWithEtcd('encryption at rest', () => {
  itRuns(
    'the objects of a lost encryption key are deleted, the others are kept, and waiting deletions end',
    `
    export FRONTDESK_LISTEN_CLIENT_URLS=http://127.0.0.1:2379 ETCDCTL_ENDPOINTS=http://127.0.0.1:2379
    start_with_key() {
      echo "{ apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, resources: [{
        resources: [secrets], providers: [{ aesgcm: { keys: [{ name: $1, secret: $(head -c 32 /dev/urandom | base64) }] } }] }] }" > keys.yaml
      start_server --encryption-provider-config=keys.yaml
      kubectl create secret generic $1
    }
    start_with_key key1
    kubectl create namespace shop
    kubectl create secret generic lost -n shop
    stop_servers
    echo "{ apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, resources: [{
      resources: [secrets], providers: [{ identity: {} }] }] }" > identity.yaml
    start_server --encryption-provider-config=identity.yaml
    stop_servers
    start_with_key key10
    fails_with 'unable to transform key' kubectl get secrets
    fails_with 'unable to transform key' kubectl delete secret key1
    kubectl delete namespace shop --wait=false
    kubectl wait namespace/shop --for=condition=NamespaceDeletionContentFailure
    has_logged 'Restore the key in --encryption-provider-config'
    ${sectionCommands(page, 'An encryption key is lost').join('\n')}
    kubectl wait namespace/shop --for=delete
    [[ $(kubectl get secrets -o name) == secret/key10 ]]`,
  );

  itRuns(
    'a recovered server keeps the Secrets whose key it lacks, and reads them once it has the key',
    `
    echo "{ apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, resources: [{
      resources: [secrets], providers: [{ aesgcm: { keys: [{ name: key1, secret: $(head -c 32 /dev/urandom | base64) }] } }] }] }" > keys.yaml
    start_server --encryption-provider-config=keys.yaml
    kubectl create secret generic saved
    frontdesk snapshot save backup.db --kubeconfig=$KUBECONFIG
    stop_servers
    rm -r frontdesk-data
    fails_with 'only the encryption key aesgcm:key1 can read' frontdesk recover --from=backup.db
    frontdesk recover --from=backup.db --force
    fails_with 'the store has encrypted objects' node "$PROGRAM" serve
    sed 's/aesgcm: .*/identity: {} }] }] }/' keys.yaml > identity.yaml
    start_server --encryption-provider-config=identity.yaml
    kubectl get namespace default
    fails_with 'unable to' kubectl get secrets
    stop_servers
    start_server --encryption-provider-config=keys.yaml
    kubectl get secret saved`,
  );
});

describeAsRoot('a restore into a volume', () => {
  const asServiceUser = `mkdir -p lib/data && mount -t tmpfs -o mode=700 none lib/data &&
    mkdir -m 0 lib/data/lost+found && exec unshare --map-user=1000 --map-group=1000 bash "$@"`;

  itRuns(
    "works on a mount point whose parent the service's user cannot write to",
    `
    data=$PWD/lib/data
    chmod 555 lib
    fails_with 'Permission denied' mkdir lib/other
    frontdesk serve --data-dir=$data --listen-client-urls=http://127.0.0.1:2379
    cp $data/kubeconfig user
    kubectl --kubeconfig=user create configmap saved
    frontdesk snapshot save backup.db --endpoints=http://127.0.0.1:2379
    kubectl --kubeconfig=user delete configmap saved
    stop_server '' KILL
    frontdesk recover --data-dir=$data --from=backup.db
    frontdesk serve --data-dir=$data
    kubectl --kubeconfig=user get configmap saved
    chmod 755 lib`,
    [...asRoot, '-c', asServiceUser, 'bash'],
  );
});

describeAsRoot('a mounted member/', () => {
  itRuns(
    'makes a recovery refuse without a change, and its advice works',
    `
    start_server
    kubectl create configmap saved
    stop_servers
    mkdir disk bound
    mount -t tmpfs none disk
    for directory in disk bound; do
      cp -a frontdesk-data/member/. $directory
      mount --bind $directory frontdesk-data/member
      fails_with 'frontdesk-data/member is a mount point' frontdesk recover
      [[ $(echo frontdesk-data/member*) == frontdesk-data/member ]]
      umount frontdesk-data/member
    done
    mount --bind disk frontdesk-data/member
    cp -RLp frontdesk-data new
    frontdesk recover --data-dir=new
    frontdesk serve --data-dir=new
    kubectl --kubeconfig=new/kubeconfig get configmap saved`,
    asRoot,
  );
});

describeAsRoot('a full disk', () => {
  const smallDisk = 'mkdir frontdesk-data; mount -t tmpfs -o size=60m,mode=700 none frontdesk-data';
  const fillDisk = (file: string) =>
    `fails_with 'No space' dd if=/dev/zero of=frontdesk-data/${file} bs=1M count=61`;

  itRuns(
    'stops the server, which restarts once there is space',
    `
    ${smallDisk}
    ${startWithClient}
    ${fillDisk('other')}
    fails_with '' create_runaway_objects 1000 50000
    eventually has_logged 'the store failed'
    stop_servers
    rm frontdesk-data/other
    start_server
    check_client`,
    asRoot,
  );

  itRuns(
    'makes a recovery fail without a change',
    `
    ${smallDisk}
    start_server
    frontdesk snapshot save backup.db --kubeconfig=$KUBECONFIG
    stop_servers
    ${fillDisk('other')}
    list_files() { find frontdesk-data -type f -exec cksum {} + -o -print | sort; }
    list_files > before
    fails_with 'too little disk space' frontdesk recover
    fails_with 'too little disk space' frontdesk recover --from=backup.db
    list_files | diff before -`,
    asRoot,
  );

  itRuns(
    'is not caused by snapshots, and a partial one does not prevent a restart',
    `
    ${smallDisk}
    export FRONTDESK_SNAPSHOT_INTERVAL=1s
    ${startWithClient}
    create_runaway_objects 160 50000
    eventually has_logged 'put --snapshot-dir on another disk'
    wait_for_writes 10
    kill_server serve
    ${fillDisk('snapshots/snapshot-20260101T000000.000Z-r9.db.part')}
    start_server
    check_client`,
    asRoot,
  );

  itRuns(
    'costs the older snapshots first, also at a start, and the error names the others',
    `
    ${smallDisk}
    export FRONTDESK_SNAPSHOT_INTERVAL=1s
    start_server
    create_runaway_objects 40 50000
    has_snapshots() { [[ $(find frontdesk-data/snapshots -name '*.db' -size +1M | wc -l) == $1 ]]; }
    eventually has_snapshots 3
    head -c $(($(df --output=avail -B1 frontdesk-data | tail -n 1) - 3000000)) /dev/zero > frontdesk-data/other
    eventually has_snapshots 1
    kubectl create configmap running
    rm frontdesk-data/other
    eventually has_snapshots 3
    stop_servers
    newest=$(ls frontdesk-data/snapshots/*.db | tail -n 1)
    ${fillDisk('other')}
    start_server
    [[ $(ls frontdesk-data/snapshots/*.db) == "$newest" ]]
    ${fillDisk('more')}
    fails_with '' create_runaway_objects 1000 50000
    eventually has_logged '1 snapshot holds'`,
    asRoot,
  );
});
