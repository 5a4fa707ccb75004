// Sends the objects of cases.ts to real API servers, and writes their answers to answers.json, and
// their discovery and stored objects to served.json:
//
//   node test/checkers/try/versions/record.ts KUBE_APISERVER ...
//
// It needs etcd on PATH. The answers for the current release are frontdesk's own.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster } from '../../../../cluster/index.ts';
import { ApiClient } from '../../../support/clients/api-client.ts';
import { EnvtestCertificates } from '../../../support/certificates/envtest-certificates.ts';
import { EtcdProcess } from '../../../support/programs/etcd-process.ts';
import { withRealApiServer } from '../../../support/programs/real-apiserver.ts';
import {
  answersFile,
  formatServed,
  observeCases,
  observeDiscovery,
  servedFile,
} from './observe.ts';

const answers: Record<string, Record<string, string>> = {};
const served: object[] = [];

async function record(release, api, isCurrent = false) {
  const cases = await observeCases(api);
  for (const { name, answer, message } of cases) {
    if (isCurrent && answer === 'rejected') console.error(`${name} is invalid: ${message}`);
    (answers[name] ??= {})[release] = answer;
  }
  if (!isCurrent) served.push({ release, lines: await observeDiscovery(api), cases });
}

const directory = mkdtempSync(join(tmpdir(), 'frontdesk-versions-'));
const certificates = new EnvtestCertificates(join(directory, 'certificates'));
await certificates.write();
const etcd = await EtcdProcess.start();
const cluster = await startCluster();
try {
  const servers: string[] = [];
  for (const binary of process.argv.slice(2))
    servers.push(
      await withRealApiServer(binary, etcd, certificates, (api, release) => record(release, api)),
    );
  const api = await ApiClient.fromKubeconfig(cluster.url, cluster.kubeconfigPath);
  const { major, minor } = (await api.get('/version')).json;
  await record(`${major}.${minor}`, api, true);
  api.close();
  const lines = Object.entries(answers).map((entry) => entry.map((part) => JSON.stringify(part)));
  const body = lines.map((line) => line.join(': ')).join(',\n');
  writeFileSync(answersFile, `{"servers": ${JSON.stringify(servers)}, "answers": {\n${body}\n}}\n`);
  writeFileSync(servedFile, formatServed(served));
} finally {
  await Promise.all([cluster.stop(), etcd.stop()]);
  rmSync(directory, { recursive: true });
}
