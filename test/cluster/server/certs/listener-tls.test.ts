import { connect } from 'node:tls';
import {
  createCa,
  createClientCertificate,
  createPeerCertificate,
} from '../../../../apiserver/pki/certificates.ts';
import { validity } from '../../../../apiserver/pki/pki.ts';
import { parseFlags } from '../../../../cluster/flags/config.ts';
import { readListenerTls, tlsMaterial } from '../../../../cluster/server/certs/listener-tls.ts';
import { listenTo } from '../../../../runtime/net/listen.ts';
import { systemTimeMs } from '../../../../runtime/time/clock.ts';
import { createClusterCa, issueNonMembers } from '../../../support/certificates/cluster-ca.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { useFiles } from '../../../support/use-files.ts';

const period = validity(systemTimeMs(), 365);
const clusterCa = createClusterCa();
const otherCa = createCa('etcd-ca', period);
const peer = createPeerCertificate(clusterCa, { commonName: 'a' }, '127.0.0.1', period);
const { user, kubelet } = issueNonMembers(clusterCa);
const admin = { commonName: 'admin', organizations: ['system:masters'] };
const clients = {
  user,
  kubelet,
  peer,
  admin: createClientCertificate(clusterCa, admin, period),
  ofOtherCa: createClientCertificate(otherCa, { commonName: 'backup' }, period),
};

function isAdmitted(url, { certificate, key }) {
  const port = Number(new URL(url).port);
  const options = { host: '127.0.0.1', port, cert: certificate, key, ca: clusterCa.certificate };
  return new Promise((resolve) => {
    connect(options)
      .on('data', () => resolve(true))
      .on('error', () => undefined)
      .on('close', () => resolve(false));
  });
}

it.each([
  ['peer', 'peer-', 'peers'],
  ['client', '', 'clients'],
])(
  "a %s port whose CA file includes the cluster's CA rejects users and kubelets",
  async (listenerType, prefix, section) => {
    useFiles({
      'a.crt': peer.certificate,
      'a.key': peer.key,
      'ca.crt': clusterCa.certificate + otherCa.certificate,
    });
    const { listenUrls, tls: files } = parseFlags([
      `--listen-${listenerType}-urls=https://127.0.0.1:0`,
      `--${prefix}cert-file=a.crt`,
      `--${prefix}key-file=a.key`,
      `--${prefix}trusted-ca-file=ca.crt`,
    ]).store[section];
    const tls = tlsMaterial(await readListenerTls({ listenerType, files, listenUrls }));
    const serve = (socket) => socket.end('admitted');
    const listeners = await listenTo(listenUrls, { tls, protocols: ['h2'], serve });
    onTestFinished(() => listeners.stop());

    const admitted = [];
    for (const [name, pair] of Object.entries(clients))
      if (await isAdmitted(listeners.urls[0], pair)) admitted.push(name);
    expect(admitted).toEqual(['peer', 'admin', 'ofOtherCa']);
  },
);
