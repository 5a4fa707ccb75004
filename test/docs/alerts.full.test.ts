// Runs Prometheus with the guide's configuration and the rule file, beside a cluster that fails.
import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import { blocksOf } from './pages.ts';
import { pageTimeoutMs } from './run-page.ts';
import { asRoot, describeAsRoot, runProcedure, sectionCommands } from './run-procedure.ts';

const configuration = blocksOf('docs/guides/monitor-a-server.md').find(({ code }) =>
  code.includes('scrape_configs'),
)!.code;
const [deleteObjects = ''] = sectionCommands('docs/guides/troubleshoot.md', 'The store is full');
const [setCluster = '', startMembers = ''] = sectionCommands(
  'docs/guides/work-with-etcd.md',
  'Start a cluster as in etcd',
);

const script = `
  export FRONTDESK_QUOTA_BACKEND_BYTES=4000000 FRONTDESK_ETCD_COMPACTION_INTERVAL=1s
  export FRONTDESK_SNAPSHOT_INTERVAL=1h KUBECONFIG=a/kubeconfig
  ${setCluster}
  ${startMembers}
  wait_for_servers
  start_client {a,b,c}/kubeconfig
  start_member() { eval "$(grep -- "--name=$1" <<< '${startMembers.replaceAll('\\\n', '')}')"; }

  cat {a,b,c}/pki/ca.crt > ca.crt
  openssl req -new -newkey rsa:2048 -nodes -keyout prometheus.key -subj /CN=prometheus/O=system:monitoring 2> /dev/null |
    openssl x509 -req -CA a/pki/ca.crt -CAkey a/pki/ca.key -set_serial 1 -out prometheus.crt \\
      -extfile <(echo extendedKeyUsage=clientAuth)
  # Only the waiting times of less than a minute are shortened.
  sed -E 's/for: [0-9]+s/for: 2s/' "$ROOT/manifests/config/prometheus-rules.yaml" > prometheus-rules.yaml
  echo "${configuration}global: { scrape_interval: 2s, evaluation_interval: 1s }" > prometheus.yaml
  prometheus --config.file=prometheus.yaml --storage.tsdb.path=tsdb --web.listen-address=127.0.0.1:12379 2> prometheus.log &

  query() { curl -sf http://127.0.0.1:12379/api/v1/query --data-urlencode "query=$1"; }
  has_result() { query "$1" | grep '"value"'; }
  # The restarts in this test may also count as frequent leader changes.
  are_firing() {
    local alerts
    alerts=$(query 'ALERTS{alertstate="firing", alertname!~".*LeaderChanges"}') || return
    diff <(tr , '\\n' <<< "$alerts" | sed -nE 's/.*"Frontdesk([A-Za-z]+)".*/\\1/p' | sort -u | xargs) <(echo "$*")
  }

  eventually has_result 'sum(up) == 3'
  for metric in $(grep -oE '(frontdesk|etcd|apiserver)_\\w+' prometheus-rules.yaml); do
    eventually has_result $metric
  done
  eventually are_firing

  for name in a b c; do
    if kubectl --kubeconfig=$name/kubeconfig get --raw /metrics | grep -x 'etcd_server_is_leader 0'; then
      followers+=($name)
    else
      leader=$name
    fi
  done
  hang_disk name=\${followers[0]}
  eventually are_firing MemberStalled
  release_disk
  eventually are_firing

  kill_server name=\${followers[0]}
  eventually are_firing MemberDown PeerUnreachable

  kill_server name=\${followers[1]}
  eventually has_result 'ALERTS{alertstate="firing", alertname="FrontdeskQuorumLost"}'
  kill_server name=$leader
  start_member $leader
  eventually has_result 'sum(up) == 0'
  eventually are_firing MemberDown QuorumLost
  for name in "\${followers[@]}"; do start_member $name; done
  wait_for_servers
  eventually are_firing

  fails_with 'database space exceeded' create_runaway_objects 1000 50000
  eventually are_firing StoreFull StoreNearlyFull
  ${deleteObjects}
  eventually are_firing
  check_client`;

describeAsRoot('the Prometheus rules', () => {
  describeWithEtcd(
    'beside a cluster',
    () => {
      it(
        'fire and clear for a hung disk, a dead follower, a lost quorum and a full store',
        () => runProcedure(script, asRoot),
        pageTimeoutMs,
      );
    },
    ['prometheus', 'curl', 'openssl', 'strace'],
  );
});
