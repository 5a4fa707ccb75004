// Sends the objects of cases.ts to real API servers, and writes their answers to answers.json:
//
//   npm run build && node dist/test/checkers/try/versions/record.js KUBE_APISERVER ...
//
// It needs etcd on PATH. The answers for the current release are frontdesk's own.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster } from '../../../../cluster/index.js';
import { root } from '../../../docs/pages.js';
import { ApiClient } from '../../../support/api-client.js';
import { EnvtestCertificates } from '../../../support/envtest-certificates.js';
import { EtcdProcess } from '../../../support/etcd-process.js';
import { withRealApiServer } from '../../../support/real-apiserver.js';
import { caseName, probes } from './cases.js';

const answersFile = join(root, 'test/checkers/try/versions/answers.json');

const resources = JSON.parse(readFileSync(join(root, 'schemas/resources.json'), 'utf8'));

/** Whether the response has every value that was sent. A null or an empty value says nothing. */
function isKeptIn(sent, received) {
  if (sent === null) return true;
  if (typeof sent !== 'object') return sent === received;
  return Object.entries(sent).every(([key, value]) => isKeptIn(value, received?.[key]));
}

function pathOf({ apiVersion, kind }) {
  const { plural, namespaced } = resources.find(
    (each) =>
      each.kind === kind && [each.group, each.version].filter(Boolean).join('/') === apiVersion,
  );
  const namespace = namespaced ? '/namespaces/default' : '';
  return `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}${namespace}/${plural}`;
}

async function ask(api, object) {
  const path = pathOf(object);
  const create = (mode) => api.post(`${path}?dryRun=All&fieldValidation=${mode}`, object);
  const [lenient, strict] = [await create('Ignore'), await create('Strict')];
  const query = 'dryRun=All&fieldManager=probe&fieldValidation=Ignore';
  const applied = await api.patch(`${path}/${object.metadata.name}?${query}`, 'apply', object);
  assert([201, 400, 404, 422].includes(lenient.code), lenient.text);
  // The rule relies on this: server-side apply rejects an unknown field in every mode.
  assert.equal(applied.code === 201, strict.code === 201, `${applied.text}\n${strict.text}`);
  const message = strict.code === 400 ? strict.json.message : '';
  const unknown = [...message.matchAll(/unknown field "[^"]*?(\w+)"/g)].map(([, name]) => name);
  const kept = lenient.code === 201 && isKeptIn(object, lenient.json) ? 'kept' : 'dropped';
  const effect = lenient.code === 201 ? kept : 'rejected';
  return { answer: [effect, ...unknown].join(' '), message: lenient.text };
}

const answers: Record<string, Record<string, string>> = {};

async function record(release, api, isCurrent = false) {
  for (const probe of probes)
    for (const [index, object] of probe.objects.entries()) {
      const { answer, message } = await ask(api, object);
      const name = caseName(probe, index);
      if (isCurrent && answer === 'rejected') console.error(`${name} is invalid: ${message}`);
      (answers[name] ??= {})[release] = answer;
    }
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
} finally {
  await Promise.all([cluster.stop(), etcd.stop()]);
  rmSync(directory, { recursive: true });
}
