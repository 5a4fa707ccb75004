// Starts frontdesk, or kube-apiserver with etcd as the control. Each function resolves to:
//   kubeconfigs      the path of an administrator's kubeconfig for each API server
//   caFile           the CA of the servers and their clients
//   controllerFlags  the flags that kube-controller-manager needs beside this server
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  createCa,
  createClientCertificate,
  createServerCertificate,
} from '../../../apiserver/pki/certificates.ts';
import { formatKubeconfig } from '../../../apiserver/pki/kubeconfig.ts';
import { validity } from '../../../apiserver/pki/pki.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import { JoinedCluster } from '../../e2e/members/joined-cluster.ts';
import { isHealthy, startDaemon, succeeds } from '../../support/programs/daemon.ts';
import { gatewayIp, kubernetesServiceIp, memberIps, serviceCidr } from './network.ts';

const commonFlags = [
  '--secure-port=6443',
  `--service-cluster-ip-range=${serviceCidr}`,
  '--enable-bootstrap-token-auth',
  '--kubelet-preferred-address-types=InternalIP',
  '--authorization-mode=Node,RBAC',
  '--enable-admission-plugins=NodeRestriction',
  // One test waits for two compactions, which take ten minutes by default.
  '--etcd-compaction-interval=2m',
];

export async function startFrontdesk(memberCount) {
  const cluster = new JoinedCluster();
  process.on('exit', () => {
    for (const { name, output } of cluster.members) writeFileSync(`/var/log/${name}.log`, output);
  });
  const flags = [
    ...commonFlags,
    '--enable-aggregation',
    '--controllers=*,-root-ca-certificate-publisher-controller',
  ];
  for (const [index, ip] of memberIps.slice(0, memberCount).entries())
    await cluster.start(`member-${index + 1}`, `--bind-address=${ip}`, ...flags);
  return {
    kubeconfigs: cluster.members.map(({ kubeconfig }) => kubeconfig),
    caFile: join(cluster.members[0].dataDir, 'pki', 'ca.crt'),
    controllerFlags: [],
  };
}

function writeKeyPair(name, { certificate, key }) {
  const paths = { certificate: `/run/${name}.crt`, key: `/run/${name}.key` };
  writeFileSync(paths.certificate, certificate);
  writeFileSync(paths.key, key);
  return paths;
}

function writeCertificates(kubeconfigPath) {
  const valid = validity(systemTimeMs(), 7);
  const [ca, proxyCa] = [createCa('ca', valid), createCa('front-proxy-ca', valid)];
  const hosts = [gatewayIp, kubernetesServiceIp, 'kubernetes.default.svc'];
  const user = { commonName: 'admin', organizations: ['system:masters'] };
  const client = createClientCertificate(ca, user, valid);
  const url = `https://${gatewayIp}:6443`;
  writeFileSync(
    kubeconfigPath,
    formatKubeconfig({ url, authority: ca.certificate, user: 'admin', client }),
  );
  const proxyClient = createClientCertificate(proxyCa, { commonName: 'front-proxy' }, valid);
  return {
    ca: writeKeyPair('ca', ca),
    admin: writeKeyPair('admin', client),
    server: writeKeyPair('server', createServerCertificate(ca, 'kube-apiserver', hosts, valid)),
    signer: writeKeyPair('signer', createCa('signer', valid)),
    proxyCa: writeKeyPair('proxy-ca', proxyCa),
    proxy: writeKeyPair('proxy', proxyClient),
  };
}

export async function startKubeApiserver() {
  const kubeconfig = '/run/admin.kubeconfig';
  const { ca, admin, server, signer, proxyCa, proxy } = writeCertificates(kubeconfig);
  const etcdUrl = 'http://127.0.0.1:2379';
  await startDaemon('etcd', ['--data-dir=/run/etcd'], () => isHealthy(`${etcdUrl}/health`));
  const flags = [
    ...commonFlags,
    `--bind-address=${gatewayIp}`,
    `--etcd-servers=${etcdUrl}`,
    '--allow-privileged',
    `--tls-cert-file=${server.certificate}`,
    `--tls-private-key-file=${server.key}`,
    `--client-ca-file=${ca.certificate}`,
    `--kubelet-client-certificate=${admin.certificate}`,
    `--kubelet-client-key=${admin.key}`,
    '--service-account-issuer=https://kubernetes.default.svc',
    `--service-account-key-file=${signer.key}`,
    `--service-account-signing-key-file=${signer.key}`,
    `--proxy-client-cert-file=${proxy.certificate}`,
    `--proxy-client-key-file=${proxy.key}`,
    `--requestheader-client-ca-file=${proxyCa.certificate}`,
    '--requestheader-username-headers=X-Remote-User',
    '--requestheader-group-headers=X-Remote-Group',
    '--requestheader-extra-headers-prefix=X-Remote-Extra-',
  ];
  const isReady = () => succeeds('kubectl', `--kubeconfig=${kubeconfig}`, 'get', '--raw=/readyz');
  await startDaemon('kube-apiserver', flags, isReady);
  return {
    kubeconfigs: [kubeconfig],
    caFile: ca.certificate,
    controllerFlags: [
      `--cluster-signing-cert-file=${ca.certificate}`,
      `--cluster-signing-key-file=${ca.key}`,
      `--service-account-private-key-file=${signer.key}`,
    ],
  };
}
