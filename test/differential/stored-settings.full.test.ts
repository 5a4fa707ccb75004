// Checks the expected results of test/cluster/server/stored-settings.ts on a real kube-apiserver.
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expectResultsAt, flagsAt, sharedCases } from '../cluster/server/stored-settings.ts';
import { EnvtestCertificates } from '../support/certificates/envtest-certificates.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { itNeeding } from '../support/needing.ts';
import { EtcdProcess } from '../support/programs/etcd-process.ts';
import { withRealApiServer } from '../support/programs/real-apiserver.ts';

const binary = join(process.env['KUBE_BIN_DIR'] ?? '', 'kube-apiserver');

itNeeding('kube-apiserver in KUBE_BIN_DIR', existsSync(binary))(
  'restarts with other flags give the same results on the kube-apiserver in KUBE_BIN_DIR',
  async () => {
    const directory = await mkdtemp(join(tmpdir(), 'frontdesk-settings-'));
    const certificates = new EnvtestCertificates(join(directory, 'certificates'));
    await certificates.write();
    const etcd = await EtcdProcess.start();
    onTestFinished(() => Promise.all([etcd.stop(), rm(directory, { recursive: true })]));
    for (const step of [0, 1, 2]) {
      const check = (api) => expectResultsAt(sharedCases, step, api);
      const flags = flagsAt(sharedCases, step, certificates.directory);
      await withRealApiServer(binary, etcd, certificates, check, flags);
    }
  },
  300_000,
);
