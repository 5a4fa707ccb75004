// Runs the manual's commands that need a setting which their page does not create, such as a proxy's
// CA or a container's paths. Each test has a network of its own, because some listen on every address.
import { readPage } from './pages.ts';
import { describeAsRoot, itRuns, sectionCommands } from './run-procedure.ts';

const access = 'docs/guides/control-access.md';
const server = 'docs/guides/run-a-server.md';

function itRunsIsolated(title: string, script: string): void {
  const setUp = 'ip link set lo up; export KUBECONFIG=$PWD/frontdesk-data/kubeconfig';
  itRuns(title, `${setUp}\n${script}`, ['unshare', '--map-root-user', '--net', 'bash']);
}

const request = 'curl -sS --cacert frontdesk-data/pki/ca.crt';

describeAsRoot("the manual's commands for a server", () => {
  itRunsIsolated(
    'accept the user that a proxy names',
    `certificate() {
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=$1 -keyout $1.key -out $1.crt "\${@:2}"
    }
    certificate proxy-ca
    certificate proxy -CA proxy-ca.crt -CAkey proxy-ca.key -addext basicConstraints=CA:FALSE
    ${sectionCommands(access, 'Authenticate with a proxy')[0]}
    kubectl create rolebinding dev --clusterrole=view --group=dev
    list() { ${request} --fail-with-body --cert proxy.crt --key proxy.key -H 'X-Forwarded-User: ann' "$@" https://127.0.0.1:6443/api/v1/namespaces/default/pods; }
    fails_with 'ann' list
    eventually list -H 'X-Forwarded-Groups: dev'`,
  );

  itRunsIsolated(
    'start a server that asks the OIDC issuer for its keys',
    `${sectionCommands(access, 'Authenticate with OpenID Connect')[0].replace('login.example.com', '127.0.0.1:1')}
    eventually has_logged 'issuer cannot be reached'`,
  );

  itRunsIsolated(
    'start the server of a container',
    `${sectionCommands(server, 'Run in a container')[0].replace('exec', 'launch KUBECONFIG=').replace('=/data', '=data')}
    kubectl --kubeconfig=data/kubeconfig get --raw /readyz`,
  );

  const [, unitCommand] = /^ExecStart=\S+ (.*)/m.exec(
    readPage('manifests/config/frontdesk.service'),
  );
  itRunsIsolated(
    'start the server of the systemd unit, which saves a snapshot',
    `launch KUBECONFIG= node ${unitCommand.replace('/opt/frontdesk/', '').replace('/var/lib/', '')}
    has_snapshot() { ls frontdesk/snapshots/*.db; }; eventually has_snapshot`,
  );

  itRunsIsolated(
    'start a server for a test, which stops when its input ends',
    `mkdir -p config/{crd,rbac}
    cp "$ROOT/manifests/examples/widget.crd.yaml" config/crd
    cp "$ROOT/manifests/examples/view-as-bob.yaml" config/rbac
    coproc { ${sectionCommands('docs/guides/test-in-any-language.md', 'Start the server')[0].replace('frontdesk', 'node "$PROGRAM"')} }
    pid=$COPROC_PID
    read -r ready <&"\${COPROC[0]}"
    kubectl --kubeconfig="$(jq -r .kubeconfig <<< "$ready")" get crd/widgets.example.com clusterrole/view-as-bob
    exec {COPROC[1]}>&-
    wait $pid`,
  );

  itRunsIsolated(
    'name the priority level whose requests get 429',
    `echo secret,ann,ann > tokens.csv
    start_server --token-auth-file=tokens.csv
    kubectl create rolebinding ann --clusterrole=edit --user=ann
    echo '{ apiVersion: flowcontrol.apiserver.k8s.io/v1, kind: PriorityLevelConfiguration, metadata: { name: narrow }, spec: {
      type: Limited, limited: { nominalConcurrencyShares: 0, borrowingLimitPercent: 0, limitResponse: { type: Reject } } } }' | frontdesk apply -f -
    kubectl patch flowschema global-default --type=merge -p '{"metadata": {"annotations": {"apf.kubernetes.io/autoupdate-spec": "false"}},
      "spec": {"priorityLevelConfiguration": {"name": "narrow"}}}'
    url=https://127.0.0.1:6443/api/v1/namespaces/default/configmaps
    burst() { ${request} --parallel -H 'Authorization: Bearer secret' "$url?try=[1-50]" | grep 'Too many requests'; }
    eventually burst
    { ${sectionCommands('docs/guides/troubleshoot.md', 'Requests get 429')[0]} } | grep narrow`,
  );
});
