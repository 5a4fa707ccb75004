import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from '@jest/globals';
import { root } from '../docs/pages.js';
import { onTestFinished } from '../support/cleanup.js';

const widget = 'io.k8s.api.toys.v1.Widget';
const kind = { group: 'toys', version: 'v1', kind: 'Widget' };
const action = (name) => ({ 'x-kubernetes-action': name, 'x-kubernetes-group-version-kind': kind });

const swagger = {
  definitions: {
    [widget]: {
      description: 'A widget.',
      properties: {
        color: { description: 'The color.', enum: ['Blue', 'Red'], type: 'string' },
        size: { type: 'integer' },
        tags: { items: { type: 'string' }, type: 'array' },
        url: { type: 'string' },
      },
      'x-kubernetes-group-version-kind': [kind],
    },
  },
  paths: {
    '/apis/toys/v1/namespaces/{namespace}/widgets': { post: action('post'), parameters: [] },
    '/apis/toys/v1/namespaces/{namespace}/widgets/{name}/status': { put: action('put') },
    '/apis/toys/v1/watch/widgets': { get: action('watchlist') },
    '/apis/toys/v1/widgets': { get: action('list') },
  },
};

const proto = `syntax = "proto2";
package k8s.io.api.toys.v1;
message Link {
  optional string uRL = 1;
}
message Widget {
  optional string color = 1;

  // The size.
  // +optional
  // +default=3
  // +k8s:minimum=1
  optional int32 size = 4;
  repeated string tags = 2;
  optional Link link = 3;
}
`;

const decided = {
  jsonNames: { 'toys.v1.Link.uRL': 'url' },
  extraMessages: [],
  constants: {},
  goEncodings: {
    'toys.v1.Link.url': 'omitempty',
    'toys.v1.Widget.size': { zero: 0 },
    'toys.v1.Widget.tags': 'nilable',
  },
  pinned: {},
};

/** Runs the script on schemas in which a Widget has a color and a field that the release removed. */
function regenerate(overrides, files = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'frontdesk-schemas-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, 'toys'));
  const properties = { color: { enum: ['Red'], type: 'string' }, removed: { type: 'string' } };
  for (const [name, content] of Object.entries({
    'swagger.json': swagger,
    'toys/generated.proto': proto,
    'overrides.json': { ...decided, ...overrides },
    'kubernetes-types.json': {
      definitions: { [widget]: { properties, 'x-omitted-zeros': ['color', 'removed'] } },
    },
    'protobuf.json': { 'toys.v1.Widget': { color: [1, 'string'], removed: [9, 'string'] } },
    'resources.json': [],
    ...files,
  }))
    writeFileSync(
      join(directory, name),
      typeof content === 'string' ? content : JSON.stringify(content),
    );
  const script = join(root, 'scripts/build-schemas.mjs');
  const result = spawnSync(process.execPath, [script, directory, '--schemas', directory], {
    encoding: 'utf8',
  });
  return { ...result, read: (name) => JSON.parse(readFileSync(join(directory, name), 'utf8')) };
}

it('build-schemas combines the release, the current schemas and the overrides', () => {
  const windowsProto = `\uFEFF${proto.replaceAll('\n', '\r\n')}`;
  const { status, stderr, read } = regenerate({}, { 'toys/generated.proto': windowsProto });
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  expect(read('kubernetes-types.json').definitions[widget]).toEqual({
    properties: {
      color: { enum: ['Blue', 'Red'], type: 'string' },
      size: { default: 3, type: 'integer', 'x-markers': ['k8s:minimum=1'] },
      tags: { items: { type: 'string' }, type: 'array' },
      url: { type: 'string' },
    },
    'x-kubernetes-group-version-kind': [kind],
    'x-omitted-zeros': ['color', 'url'],
    'x-zero-values': { size: 0 },
  });
  expect(read('protobuf.json')).toEqual({
    'toys.v1.Link': { url: [1, 'string'] },
    'toys.v1.Widget': {
      color: [1, 'string'],
      size: [4, 'int32', 'keep'],
      tags: [2, 'string', 'list'],
      link: [3, 'toys.v1.Link', 'inline'],
    },
  });
  const resource = {
    ...kind,
    plural: 'widgets',
    namespaced: true,
    kindGroup: 'toys',
    kindVersion: 'v1',
  };
  expect(read('resources.json')).toEqual([
    { ...resource, verbs: ['list', 'post'] },
    { ...resource, subresource: 'status', verbs: ['put'] },
  ]);
});

it('build-schemas keeps a pinned keyword and reports that the release differs', () => {
  const { stdout, read } = regenerate({ pinned: { enum: ['toys.v1'] } });
  expect(stdout).toBe('pinned: enum of toys.v1.Widget.color differs from the release\n');
  expect(read('kubernetes-types.json').definitions[widget].properties.color.enum).toEqual(['Red']);
});

it.each([
  [
    'undecided fields',
    { goEncodings: {} },
    {},
    ':\n  toys.v1.Link.url\n  toys.v1.Widget.size\n  toys.v1.Widget.tags\n',
  ],
  ['an unknown encoding', { goEncodings: { a: 'pointer' } }, {}, 'the encoding of a must be'],
  [
    'a JSON name without a protobuf field',
    { jsonNames: {} },
    {},
    'Widget.url has no protobuf field',
  ],
  ['a missing message', {}, { 'toys/generated.proto': '' }, 'declares toys.v1.Widget'],
  ['a document without enums', {}, { 'swagger.json': {} }, 'swagger.json has no enums'],
])('build-schemas reports %s and writes nothing', (_title, overrides, files, message) => {
  const { status, stderr, read } = regenerate(overrides, files);
  expect(stderr).toContain(message);
  expect(status).toBe(1);
  expect(read('resources.json')).toEqual([]);
  expect(Object.keys(read('protobuf.json'))).toEqual(['toys.v1.Widget']);
});

it('build-schemas resolves a default that names a Go constant, and rejects an unknown one', () => {
  const files = { 'toys/generated.proto': proto.replace('default=3', 'default=ref(DefaultSize)') };
  const { read } = regenerate({ constants: { DefaultSize: 5 } }, files);
  expect(read('kubernetes-types.json').definitions[widget].properties.size.default).toBe(5);
  expect(regenerate({}, files).stderr).toBe(
    'error: the default ref(DefaultSize) needs an entry in "constants" in overrides.json\n',
  );
});

it('schemas/built-in-types.d.ts is what the current schemas generate', async () => {
  const { formatKindTypes } = await import(
    pathToFileURL(join(root, 'scripts/kind-types.mjs')).href
  );
  const read = (name) => readFileSync(join(root, 'schemas', name), 'utf8');
  const { definitions } = JSON.parse(read('kubernetes-types.json'));
  expect(read('built-in-types.d.ts')).toBe(formatKindTypes(definitions));
});
