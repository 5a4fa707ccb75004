// Runs the manual's commands that need a setting which their page does not create, such as a proxy's
// CA or a container's paths. Each test has a network of its own, because some listen on every address.
import { createRecoveryKey, joinB, startA } from './cluster-procedures.ts';
import { blocksOf, readPage } from './pages.ts';
import { describeAsRoot, itRuns, sectionCommands } from './run-procedure.ts';

const access = 'docs/guides/control-access.md';
const backup = 'docs/guides/back-up-and-restore.md';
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

  const dockerfile = blocksOf(server).find(({ language }) => language === 'dockerfile').code;
  const instruction = (name) => new RegExp(`^${name} (.*)`, 'm').exec(dockerfile)[1];
  const containerCommand = ['ENTRYPOINT', 'CMD'].flatMap((name) => JSON.parse(instruction(name)));
  itRunsIsolated(
    'start the server of the Dockerfile',
    `export ${instruction('ENV').replace('=/data', '=data')}
    ${containerCommand.join(' ')}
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

  const [sendBackup] = sectionCommands(backup, 'Send a backup to another machine');
  const mockSsh = 'mkdir remote; ssh() { (cd "$STATE/remote"; sh -c "${*:2}"); }';
  itRunsIsolated(
    'give a backup no final name if the snapshot fails',
    `${mockSsh}
    start_server; stop_servers; set +o pipefail
    send() { ${sendBackup} }
    fails_with 'connection refused' send
    [[ $(ls remote) == backup-*.db.gz.part ]]`,
  );

  itRunsIsolated(
    'restore an encrypted backup in a drill, without a connection to the running cluster',
    `${mockSsh}
    mkdir bin; ln -s "$PROGRAM" bin/frontdesk; ln -s "$KUBECTL" bin/kubectl; PATH=$PWD/bin:$PATH
    echo "{ apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, resources: [{ resources: [secrets],
      providers: [{ aesgcm: { keys: [{ name: key1, secret: $(openssl rand -base64 32) }] } }] }] }" > encryption.yaml
    export FRONTDESK_ENCRYPTION_PROVIDER_CONFIG=$PWD/encryption.yaml KUBECONFIG=$PWD/a/kubeconfig
    ${startA}
    ${joinB}
    kubectl create secret generic password --from-literal=a=b
    ${createRecoveryKey}
    ${sendBackup}
    gunzip < "remote/$name" > copy.db
    # On production's network, a recovery reaches the members.
    fails_with 'still answers' frontdesk recover --data-dir=copy --from=copy.db --recovery-key=recovery.key
    # The drill would use these settings of production if it inherited them.
    rm encryption.yaml; export FRONTDESK_JOIN=$KUBECONFIG
    (${sectionCommands(backup, 'Test a backup')[0]}) > listed
    grep secret/password listed
    kubectl create configmap after-the-drill`,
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
