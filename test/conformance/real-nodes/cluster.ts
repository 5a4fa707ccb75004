// Starts everything of a cluster but its API servers. The kubelets join as in
// docs/guides/join-a-real-node.md. The other programs use the administrator's certificate, and
// impersonate the user that Kubernetes' default roles name for them.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { load } from 'js-yaml';
import { run, startDaemon } from '../../support/programs/daemon.ts';
import { connectToBridge, gatewayIp, nodes } from './network.ts';

const bootstrapToken = { id: 'abcdef', secret: '0123456789abcdef' };

const kubectl = (kubeconfig, line) =>
  run('kubectl', `--kubeconfig=${kubeconfig}`, ...line.split(' '));

/** Copies a kubeconfig to `path`, with the credentials that `change` makes of the original ones. */
function copyKubeconfig(source, path, change) {
  const config = load(readFileSync(source, 'utf8'));
  config.users[0].user = change(config.users[0].user);
  writeFileSync(path, JSON.stringify(config));
  return path;
}

const impersonate = (name) => (user) => ({ ...user, as: name });

function allowBootstrapping(kubeconfig) {
  kubectl(
    kubeconfig,
    `create secret generic bootstrap-token-${bootstrapToken.id} --namespace=kube-system` +
      ' --type=bootstrap.kubernetes.io/token --from-literal=usage-bootstrap-authentication=true' +
      ` --from-literal=token-id=${bootstrapToken.id}` +
      ` --from-literal=token-secret=${bootstrapToken.secret}`,
  );
  const approver = 'system:certificates.k8s.io:certificatesigningrequests:nodeclient';
  for (const role of ['system:node-bootstrapper', approver])
    kubectl(
      kubeconfig,
      `create clusterrolebinding join:${role} --clusterrole=${role} --group=system:bootstrappers`,
    );
}

function startComponent(name, source, flags) {
  const path = copyKubeconfig(source, `/run/${name}.kubeconfig`, impersonate(`system:${name}`));
  return startDaemon(name, [`--kubeconfig=${path}`, '--leader-elect=false', ...flags]);
}

function startDns(kubeconfig) {
  const corefile = `. {
    bind ${gatewayIp}
    errors
    kubernetes cluster.local in-addr.arpa {
      kubeconfig ${kubeconfig} frontdesk
      pods insecure
    }
  }`;
  writeFileSync('/run/Corefile', corefile);
  return startDaemon('coredns', ['-conf=/run/Corefile']);
}

async function startNodeProcess(node, kubeconfig, { caFile, images, dir }) {
  const nodeDir = join(dir, node.name);
  mkdirSync(nodeDir);
  copyFileSync(caFile, join(nodeDir, 'ca.crt'));
  const token = `${bootstrapToken.id}.${bootstrapToken.secret}`;
  copyKubeconfig(kubeconfig, join(nodeDir, 'bootstrap.kubeconfig'), () => ({ token }));
  const proxyKubeconfig = join(nodeDir, 'kube-proxy.kubeconfig');
  copyKubeconfig(kubeconfig, proxyKubeconfig, impersonate('system:kube-proxy'));
  const child = fork(new URL('node.ts', import.meta.url), [node.name, nodeDir, images], {
    execPath: 'unshare',
    execArgv: ['--net', '--mount', '--uts', process.execPath],
    stdio: ['pipe', 'inherit', 'inherit', 'ipc'],
  });
  child.on('exit', () => {
    throw new Error(`${node.name} has ended`);
  });
  await once(child, 'message');
  connectToBridge(node, child.pid);
  await once(child, 'message');
}

/** Resolves when the nodes are ready. The programs are spread over the API servers. */
export async function startCluster({ kubeconfigs, caFile, controllerFlags }, { images, dir }) {
  const kubeconfigAt = (index) => kubeconfigs[index % kubeconfigs.length];
  allowBootstrapping(kubeconfigAt(0));
  await startComponent('kube-controller-manager', kubeconfigAt(1), [
    '--use-service-account-credentials',
    `--root-ca-file=${caFile}`,
    ...controllerFlags,
  ]);
  await startComponent('kube-scheduler', kubeconfigAt(2), []);
  await startDns(kubeconfigAt(0));
  await Promise.all(
    nodes.map((node, index) =>
      startNodeProcess(node, kubeconfigAt(index), { caFile, images, dir }),
    ),
  );
  const names = nodes.map(({ name }) => name).join(' ');
  kubectl(kubeconfigAt(0), `wait node ${names} --for=condition=Ready --timeout=5m`);
}
