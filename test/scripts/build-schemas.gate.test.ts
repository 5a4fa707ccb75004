import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from '../docs/pages.ts';
import { onTestFinished } from '../support/cleanup.ts';

const widget = 'io.k8s.api.toys.v1.Widget';
const link = 'io.k8s.api.toys.v1.Link';
const kind = { group: 'toys', version: 'v1', kind: 'Widget' };

const definitions = {
  [link]: {
    description: 'A link.',
    properties: { title: { type: 'string' }, url: { description: 'The URL.', type: 'string' } },
  },
  [widget]: {
    properties: {
      color: { enum: ['Blue', 'Red'], type: 'string' },
      link: { $ref: `#/definitions/${link}` },
      size: { type: 'integer' },
    },
    'x-kubernetes-group-version-kind': [kind],
  },
  'io.k8s.api.toys.v1alpha1.Gadget': { properties: {} },
};

const proto = `syntax = "proto2";
package k8s.io.api.toys.v1;
message Link {
  optional string uRL = 1;
  optional string title = 2;
}
message Widget {
  optional string color = 1;

  // The size.
  // +optional
  // +default=3
  // +featureGate=Sizes
  // +k8s:minimum=1
  optional int32 size = 4;
  optional Link link = 3;
}
`;

const goTypes = `package v1
type Link struct {
\tURL   string \`json:"url"\`
\tTitle string \`json:"title,omitempty"\`
}
type Widget struct {
\tSize *int32 \`json:"size,omitempty"\`
\tLink \`json:"link,omitempty"\`
}
`;

const overrides = {
  jsonNames: { 'toys.v1.Link.uRL': 'url' },
  extraMessages: [],
  constants: {},
  enums: {},
  fields: {},
};

const currentMessages = { 'toys.v1.Widget': { color: [1, 'string'], removed: [9, 'string'] } };

/** Runs the script on schemas in which a Widget has a color and a field that the release removed. */
function regenerate(changedOverrides = {}, files = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'frontdesk-schemas-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, 'toys'));
  const properties = { color: { enum: ['Red'], type: 'string' }, removed: { type: 'string' } };
  const current = { properties, 'x-kubernetes-group-version-kind': [kind] };
  for (const [name, content] of Object.entries({
    'swagger.json': { definitions },
    'toys/generated.proto': proto,
    'toys/types.go': goTypes,
    'overrides.json': { ...overrides, ...changedOverrides },
    'kubernetes-types.json': { definitions: { [widget]: current } },
    'protobuf.json': currentMessages,
    'resources.json': [],
    ...files,
  }))
    if (content !== undefined)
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

const expectedDefinitions = {
  [link]: {
    properties: { title: { type: 'string' }, url: { type: 'string' } },
    'x-omitted-zeros': ['title'],
    'x-zero-values': { url: '' },
  },
  [widget]: {
    properties: {
      color: { enum: ['Red'], type: 'string' },
      link: { $ref: `#/definitions/${link}` },
      removed: { type: 'string' },
      size: { default: 3, type: 'integer', 'x-markers': ['k8s:minimum=1'] },
    },
    'x-kubernetes-group-version-kind': [kind],
  },
};

it('build-schemas adds new types and fields, and only reports changes to existing ones', () => {
  const forWindows = (text) => `\uFEFF${text.replaceAll('\n', '\r\n')}`;
  const files = { 'toys/generated.proto': forWindows(proto), 'toys/types.go': forWindows(goTypes) };
  const { status, stdout, stderr, read } = regenerate({}, files);
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  expect(stdout.trim().split('\n')).toEqual([
    'differs: enum of toys.v1.Widget.color',
    'removed: toys.v1.Widget.removed',
    'new field: toys.v1.Widget.link',
    'new field: toys.v1.Widget.size (gate Sizes)',
  ]);
  expect(read('kubernetes-types.json').definitions).toEqual(expectedDefinitions);
  expect(read('protobuf.json')).toEqual({
    'toys.v1.Link': { url: [1, 'string', 'keep'], title: [2, 'string'] },
    'toys.v1.Widget': {
      ...currentMessages['toys.v1.Widget'],
      size: [4, 'int32', 'keep'],
      link: [3, 'toys.v1.Link'],
    },
  });
});

it('build-schemas reads the JSON Schema of kubernetes-validate like an OpenAPI document', () => {
  const jsonSchema = JSON.stringify({ $defs: definitions })
    .replaceAll('#/definitions/', '#/$defs/')
    .replace(/"type":("\w+")/g, '"type":[$1,"null"]');
  const { read } = regenerate({}, { 'swagger.json': undefined, '_definitions.json': jsonSchema });
  expect(read('kubernetes-types.json').definitions).toEqual(expectedDefinitions);
});

it('build-schemas takes enums, constants and undeclared fields from the overrides', () => {
  const { read } = regenerate(
    {
      enums: { 'toys.v1.Widget.color': ['Blue', 'Red'] },
      constants: { DefaultSize: 5 },
      fields: { 'toys.v1.Link.title': { number: 7, type: 'string', encoding: 'nilable' } },
    },
    {
      'toys/generated.proto': proto
        .replace('default=3', 'default=ref(DefaultSize)')
        .replace('optional string title = 2;', ''),
    },
  );
  const { color, size } = read('kubernetes-types.json').definitions[widget].properties;
  expect([color.enum, size.default]).toEqual([['Blue', 'Red'], 5]);
  expect(read('protobuf.json')['toys.v1.Link'].title).toEqual([7, 'string', 'keep']);
});

it.each([
  ['a field without a Go declaration', {}, { 'toys/types.go': '' }, 'declares toys.v1.Widget.size'],
  ['a JSON name without a protobuf field', { jsonNames: {} }, {}, 'declares toys.v1.Link.uRL'],
  ['a missing message', {}, { 'toys/generated.proto': '' }, 'declares toys.v1.Widget'],
  [
    'a default that names an unknown constant',
    {},
    { 'toys/generated.proto': proto.replace('default=3', 'default=ref(DefaultSize)') },
    'the default ref(DefaultSize) needs an entry in "constants"',
  ],
  [
    'a kind without a resource',
    {},
    { 'swagger.json': { definitions: { ...definitions, [`${widget}List`]: {} } } },
    'need an entry in resources.json:\n  toys/v1 Widget\n',
  ],
])('build-schemas reports %s and writes nothing', (_title, changedOverrides, files, message) => {
  const { status, stderr, read } = regenerate(changedOverrides, files);
  expect(stderr).toContain(message);
  expect(status).toBe(1);
  expect(read('protobuf.json')).toEqual(currentMessages);
});

it('schemas/built-in-types.d.ts is what the current schemas generate', async () => {
  const { formatKindTypes } = await import(
    pathToFileURL(join(root, 'scripts/kind-types.mjs')).href
  );
  const read = (name) => readFileSync(join(root, 'schemas', name), 'utf8');
  const { definitions } = JSON.parse(read('kubernetes-types.json'));
  expect(read('built-in-types.d.ts')).toBe(formatKindTypes(definitions));
});
