// Hangs a server's disk, and checks its probes, its clients and the manual's load balancer.
import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import { pageTimeoutMs } from './run-page.ts';
import { asRoot, describeAsRoot, runProcedure, sectionCommands } from './run-procedure.ts';

const [setCluster, startMembers] = sectionCommands(
  'docs/guides/work-with-etcd.md',
  'Start a cluster as in etcd',
);
const [balancer] = sectionCommands('docs/guides/work-with-etcd.md', 'Add the load balancer');
const haproxyConfig = /cat > haproxy.cfg[^]*\nEOF\n/
  .exec(balancer)[0]
  // The test's client ignores tls-server-name, so it needs an address that the certificates name.
  .replace('127.0.0.10:', '127.0.0.1:')
  .replace(/127\.0\.0\.1([123]):6443/g, '127.0.0.1:645$1');

function itRuns(title: string, script: string): void {
  const probes = `export ETCDCTL_ENDPOINTS=http://127.0.0.1:2379
    probe() { kubectl --kubeconfig=$1/kubeconfig get --raw $2; }
    health_is() { curl -s -m 20 "$ETCDCTL_ENDPOINTS/health$2" | grep "health.:.$1"; }`;
  it(title, () => runProcedure(`${probes}\n${script}`, asRoot), pageTimeoutMs);
}

function registerTests(): void {
  for (const etcd of ['etcd', 'frontdesk etcd'])
    itRuns(
      `fails /health and etcdctl endpoint health of ${etcd}, until it responds again`,
      `${etcd}
      hang_disk etcd
      fails_with '' etcdctl put key value
      eventually health_is false
      fails_with unhealthy etcdctl endpoint health
      release_disk
      eventually health_is true
      etcdctl endpoint health`,
    );

  itRuns(
    'fails the readiness of a single server but not its liveness, and a slow one fails neither',
    `start_server --listen-client-urls=$ETCDCTL_ENDPOINTS
    start_client $KUBECONFIG
    delay_disk serve 2
    wait_for_writes 4
    release_disk
    kill -STOP $(pid_of serve)
    sleep 8
    kill -CONT $(pid_of serve)
    wait_for_writes 4
    fails_with '' has_logged 'cannot serve'

    hang_disk serve
    eventually has_logged '"this member cannot serve","cause":"wal"'
    fails_with '[-]etcd failed' probe frontdesk-data /readyz
    fails_with 'the disk has stalled' curl -s --fail-with-body $ETCDCTL_ENDPOINTS/readyz
    probe frontdesk-data /livez
    curl -sf $ETCDCTL_ENDPOINTS/livez
    health_is true '?serializable=true'
    release_disk
    eventually probe frontdesk-data /readyz
    has_logged 'this member can serve again'
    check_client`,
  );

  for (const [role, isLeader] of [
    ['leader', 1],
    ['follower', 0],
  ])
    itRuns(
      `of a ${role} behind HAProxy stops its clients for less than 15 seconds`,
      `${setCluster}
      ${startMembers}
      wait_for_servers
      cat {a,b,c}/pki/ca.crt > ca.crt
      ${haproxyConfig}
      haproxy -f haproxy.cfg 2> haproxy.log &
      for name in a b c; do
        if probe $name /metrics | grep -x 'etcd_server_is_leader ${isLeader}'; then victim=$name; fi
      done
      cp $victim/kubeconfig balanced
      export KUBECONFIG=balanced
      kubectl config set-cluster frontdesk --server=https://127.0.0.1:6443 --certificate-authority=ca.crt --embed-certs
      eventually kubectl get --raw /readyz
      # Each connection goes to the member that has the fewest, so every member gets a watch.
      for i in 1 2 3 4 5 6; do
        (while :; do kubectl get --raw '/api/v1/namespaces/default/secrets?watch=1' || true; done) > watch.$i 2>&1 &
      done
      start_client balanced

      is_marked() { { echo "$victim is UP"; cat haproxy.log; } | grep -oE "\\b$victim is (UP|DOWN)" | tail -n 1 | grep $1; }
      eventually is_marked UP
      hang_disk name=$victim
      SECONDS=0
      # A member may also be marked down while it starts or elects, so its own report comes first.
      eventually has_logged '"this member cannot serve","cause":"wal"'
      eventually is_marked DOWN
      kubectl create secret generic during
      for i in 1 2 3 4 5 6; do eventually grep during watch.$i; done
      wait_for_writes 2
      echo "clients work again after $SECONDS s"
      ((SECONDS < 15))
      probe $victim /livez

      release_disk
      eventually is_marked UP
      kubectl --kubeconfig=$victim/kubeconfig get secret during
      check_client`,
    );
}

describeAsRoot('a hung disk', () => {
  describeWithEtcd('under strace', registerTests, ['strace', 'haproxy', 'curl']);
});
