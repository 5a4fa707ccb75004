// Tests requestObject in audit events for different encodings and with omitManagedFields.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, it } from '@jest/globals';
import { configmaps, TestServer } from '../../support/running-server.js';

interface Event {
  readonly verb: string;
  readonly requestURI: string;
  readonly requestObject?: object;
  readonly responseStatus: { readonly code: number };
  readonly annotations: object;
}

const policy =
  'apiVersion: audit.k8s.io/v1\nkind: Policy\nomitManagedFields: true\nomitStages: [RequestReceived]\nrules: [{level: Request}]\n';

const yaml = 'metadata: {name: a}\ndata: {word: plain}\n';
const json = '{"metadata": {"name": "b"}, "data": {"word": "plain"}}';
const spaces = ' '.repeat(1024 * 1024);
const unknown = `{"none": "${spaces}", ${json.slice(1)}`;
const owned = '{"metadata": {"managedFields": []}, "data": {"word": "other"}}';
const padded = { none: spaces.repeat(2), data: { word: 'padded' } };
const jsonPatch = '[{"op": "remove", "path": "/data/word"}]';

const sent = [
  ['POST', '', 'application/yaml', yaml],
  ['POST', '', 'application/json', spaces + json],
  ['POST', '', 'application/json', unknown.replace('"b"', '"c"')],
  ['PATCH', '/a', 'application/apply-patch+yaml', `apiVersion: v1\nkind: ConfigMap\n${yaml}`],
  ['PATCH', '/b', 'application/merge-patch+json', owned],
  ['PATCH', '/b', 'application/merge-patch+json', JSON.stringify(padded)],
  ['PATCH', '/b', 'application/json-patch+json', jsonPatch],
  ['DELETE', '/b', 'application/json', '{"propagationPolicy": "Background"}'],
] as const;

let events: readonly Event[];
beforeAll(async () => {
  const first = await TestServer.start();
  const log = join(first.folder, 'audit.log');
  const file = join(first.folder, 'policy.yaml');
  await writeFile(file, policy);
  const server = await TestServer.start([`--audit-log-path=${log}`, `--audit-policy-file=${file}`]);
  for (const [method, name, type, body] of sent) {
    const headers = { 'Content-Type': type, 'Content-Length': `${body.length}` };
    await server.request(`${configmaps}${name}?fieldManager=test`, { method, headers, body });
  }
  await server.stop();
  const lines = (await readFile(log, 'utf8')).trimEnd().split('\n');
  events = lines
    .map((line) => JSON.parse(line) as Event) // Safe because each line is one audit event.
    .filter(({ requestURI }) => requestURI.startsWith(configmaps));
  await first.stop();
});

it('logs the decoded object for YAML, leading whitespace and unknown fields', () => {
  const made = events.filter(({ verb }) => verb === 'create');
  expect(made).toHaveLength(3);
  for (const [at, name] of ['a', 'b', 'c'].entries()) {
    expect(made[at]?.requestObject).toEqual({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name },
      data: { word: 'plain' },
    });
    expect(made[at]?.annotations).not.toHaveProperty('audit.k8s.io/truncated');
  }
});

it('logs patches and DeleteOptions without managedFields, and the requests succeed', () => {
  const others = events.filter(({ verb }) => verb !== 'create');
  expect(others.map(({ responseStatus }) => responseStatus.code)).toEqual([
    200, 200, 200, 200, 200,
  ]);
  expect(others.map(({ requestObject }) => requestObject)).toEqual([
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: { word: 'plain' } },
    { metadata: {}, data: { word: 'other' } },
    padded,
    JSON.parse(jsonPatch),
    {
      kind: 'DeleteOptions',
      apiVersion: 'meta.k8s.io/__internal',
      propagationPolicy: 'Background',
    },
  ]);
});
