import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import {
  addC,
  clusterGuide,
  etcdGuide,
  forB,
  itRecovers,
  joinAll,
  joinB,
  joinC,
  promoteC,
  serveC,
  startA,
  startThree,
} from './cluster-procedures.ts';

describeWithEtcd(
  'procedures that change the members',
  () => {
    itRecovers(
      'without etcdctl, a server grows to three, whose members return from a lost disk and a flipped bit',
      `frontdesk serve --data-dir=a
    start_client {a,b,c}/kubeconfig
    kubectl --kubeconfig=a/kubeconfig create configmap limits --from-literal=max=amount-1000
    fails_with 'restart it with --listen-peer-urls' ${joinB.replace('frontdesk', 'node "$PROGRAM"')}
    stop_servers
    ${joinAll}
    cmp a/pki/ca.key c/pki/ca.key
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
      'members load renewed peer certificates, and log why an expired one is refused',
      `key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
    openssl req -x509 $key -keyout ca.key -out ca.crt -subj /CN=ca
    issue() {
      openssl req $key -keyout renewed.key -subj /CN=peer | openssl x509 -req -CA ca.crt -CAkey ca.key \\
        -CAcreateserial -days $1 -out renewed.crt -extfile <(echo subjectAltName=IP:127.0.0.1)
    }
    renew() {
      ${clusterGuide('Use your own peer certificates')[0]}
    }
    all_reloaded() { [[ $(grep -l 'file reloaded' server.*/log | wc -l) == 3 ]]; }
    issue 1
    renew
    export FRONTDESK_PEER_{CERT_FILE=a.crt,KEY_FILE=a.key,TRUSTED_CA_FILE=ca.crt}
    ${startThree.replaceAll('http:', 'https:').replace(':2379', '$& --cert-file=a.crt --key-file=a.key')}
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
  },
  ['openssl'],
);
