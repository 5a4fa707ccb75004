// Starts the two servers with the same settings, and runs cases on one of them.
import { appendFile, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiClient } from '../../support/clients/api-client.ts';
import { EnvtestCertificates } from '../../support/certificates/envtest-certificates.ts';
import { EtcdProcess } from '../../support/programs/etcd-process.ts';
import { withRealApiServer } from '../../support/programs/real-apiserver.ts';
import { ServerProcess } from '../../support/servers/server-process.ts';
import { prepareNamespace, storeBase } from './bases.ts';
import { requestFor, send } from './requests.ts';
import { summarize } from './responses.ts';

const sharedFlags = {
  'service-cluster-ip-range': '10.0.0.0/16',
  'authorization-mode': 'RBAC',
  'allow-privileged': true,
};

export const realBinary = join(process.env.KUBE_BIN_DIR ?? '/nonexistent', 'kube-apiserver');

/** Calls `use` with a client of the kube-apiserver in KUBE_BIN_DIR, and its release. */
export async function withRealServer(use, extraFlags = {}) {
  const etcd = await EtcdProcess.start();
  const directory = await mkdtemp(join(tmpdir(), 'frontdesk-fields-'));
  try {
    const certificates = new EnvtestCertificates(join(directory, 'certificates'));
    await certificates.write();
    const flags = { ...sharedFlags, 'disable-admission-plugins': '', ...extraFlags };
    // The administrator's CA stays trusted beside another bundle, as in frontdesk.
    const adminCa = await readFile(join(certificates.directory, 'client-cert-auth-ca.crt'));
    if ('client-ca-file' in flags) await appendFile(flags['client-ca-file'], adminCa);
    await withRealApiServer(realBinary, etcd, certificates, use, flags);
  } finally {
    await Promise.all([etcd.stop(), rm(directory, { recursive: true })]);
  }
}

export async function withOurServer(release, use) {
  const flags = {
    ...sharedFlags,
    'kubernetes-version': release,
    'in-memory': true,
    'enable-aggregation': true,
    // The real server runs without kube-controller-manager, which has these controllers.
    controllers: [
      '*',
      '-service-cidr-controller',
      '-storage-version-migrator-controller',
      '-validatingadmissionpolicy-status-controller',
      // It adds the condition Unused to a claim from 1.37 on.
      ...(release === '1.37' ? ['-pvc-protection-controller'] : []),
    ].join(),
  };
  const server = await ServerProcess.start(
    Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
  );
  const api = await ApiClient.fromKubeconfig(server.url, server.kubeconfigPath);
  try {
    await use(api, server.kubeconfigPath);
  } finally {
    api.close();
    await server.stop();
  }
}

/** Stores the bases, and returns a function that runs a case and summarizes the response. */
export async function createRunner(api, bases) {
  const stored = new Map();
  for (const base of bases) {
    await prepareNamespace(api, base);
    if (base.isUpdatable) stored.set(base, await storeBase(api, base));
  }
  return async (testCase) => {
    const request = requestFor(testCase, stored.get(testCase.base));
    const response = await send(api, request).catch((error) => {
      // kube-apiserver closes the connection when a handler panics.
      if (error.code === 'ECONNRESET') return { code: 500, text: 'panic', headers: {} };
      throw error;
    });
    return summarize(response, testCase, request, stored.get(testCase.base));
  };
}
