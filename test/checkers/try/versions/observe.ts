// Asks a server about each case of cases.ts, and for its discovery. record.ts asks the real servers,
// and served.full.test.ts asks frontdesk.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../docs/pages.ts';
import { caseName, probes } from './cases.ts';

export const answersFile = join(root, 'test/checkers/try/versions/answers.json');
export const servedFile = join(root, 'test/checkers/try/versions/served.json');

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

/** Values that vary, and the differences that docs/reference/differences.md lists. */
const ignoredKey = /^(?:managedFields|clusterIPs?|container\.apparmor\..*)$|uid$|Time(?:stamp)?$/;

function normalize(value) {
  if (Array.isArray(value)) return value.map(normalize);
  if (typeof value !== 'object' || value === null) return value;
  return Object.keys(value)
    .sort()
    .filter((key) => !ignoredKey.test(key) && value[key] !== null)
    .map((key) => [key, normalize(value[key])])
    .filter(([key, entries]) => !['metadata', 'annotations'].includes(key) || entries.length > 0);
}

/** The objects themselves would take several megabytes. */
export const digestOf = (object): string =>
  createHash('sha256')
    .update(JSON.stringify(normalize(object)))
    .digest('hex')
    .slice(0, 8);

/**
 * An answer is `kept`, `dropped` or `rejected`, followed by the fields that strict validation reports
 * as unknown.
 */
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
  const stored = lenient.code === 201 ? digestOf(lenient.json) : '-';
  return { answer: [effect, ...unknown].join(' '), stored, message: lenient.text };
}

export async function observeCases(api) {
  const observed: { name: string; answer: string; stored: string; message: string }[] = [];
  for (const probe of probes)
    for (const [index, object] of probe.objects.entries())
      observed.push({ name: caseName(probe, index), ...(await ask(api, object)) });
  return observed;
}

/** Returns one line for each resource and subresource of a stable version. */
export async function observeDiscovery(api): Promise<string[]> {
  const { groups } = (await api.get('/apis')).json;
  const paths = groups.flatMap(({ versions }) => versions.map((it) => `/apis/${it.groupVersion}`));
  const lines: string[] = [];
  for (const path of ['/api/v1', ...paths].filter((it) => /\/v\d+$/.test(it)))
    for (const resource of (await api.get(path)).json.resources) {
      const { name, kind, namespaced, verbs, shortNames = [], categories = [] } = resource;
      lines.push(
        [`${path}/${name}`, kind, namespaced, verbs, shortNames, categories].join(' ').trim(),
      );
    }
  return lines.sort();
}

/** `servers` has the discovery and the stored objects of each release, in the order of the releases. */
export function formatServed(servers): string {
  const discovery = {};
  const stored = {};
  for (const { release, lines, cases } of servers) {
    for (const line of lines) (discovery[line] ??= []).push(release);
    for (const { name, stored: digest } of cases) (stored[name] ??= []).push(digest);
  }
  const rows = (table) =>
    Object.entries(table)
      .map(([key, values]) => `${JSON.stringify(key)}: ${JSON.stringify(values)}`)
      .join(',\n');
  const releases = JSON.stringify(servers.map(({ release }) => release));
  return `{"releases": ${releases}, "discovery": {\n${rows(discovery)}\n}, "stored": {\n${rows(stored)}\n}}\n`;
}
