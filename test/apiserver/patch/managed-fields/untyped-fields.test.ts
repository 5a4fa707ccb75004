// Tests that any JSON can be applied to untyped or loosely typed fields.
import type { Json, KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../../apiserver/apimachinery/schema-node.ts';
import { Script } from '../script.ts';
import { customType, typeNamed } from '../kubernetes-types.ts';

const peers = (...ports: number[]): Json => ports.map((port) => ({ port, tags: [{ deep: [] }] }));
const custom = (spec: Json): KubeObject => ({
  apiVersion: 'example.com/v1',
  kind: 'Router',
  metadata: { name: 'r', namespace: 'd' },
  spec,
});
const preserving: SchemaNode = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
const schemas: readonly [string, SchemaNode][] = [
  ['no schema at all', {}],
  ['a root that preserves unknown fields', preserving],
  ['a spec that preserves them', { type: 'object', properties: { spec: preserving } }],
  ['a spec without properties', { type: 'object', properties: { spec: { type: 'object' } } }],
];

describe('an untyped list of objects', () => {
  for (const [what, schema] of schemas)
    it(`can be applied and applied again: ${what}`, () => {
      const script = new Script()
        .apply('a', custom({ peers: peers(1, 2) }), { type: customType(schema) })
        .apply('a', custom({ peers: peers(3) }), { type: customType(schema) });
      expect(script.spec).toEqual({ peers: peers(3) });
      expect(script.owners()['a Apply']?.at(-1)).toBe('.spec.peers');
    });

  it('can be the default, enum or example in a CRD schema', () => {
    const route: Json = {
      type: 'array',
      default: [{ to: 'x' }],
      enum: [[{ to: 'x' }]],
      example: [{}],
    };
    const schema = { openAPIV3Schema: { type: 'object', properties: { route } } };
    const crd: KubeObject = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'routers.example.com' },
      spec: { group: 'example.com', versions: [{ name: 'v1', served: true, schema }] },
    };
    const type =
      'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinition';
    const script = new Script().apply('helm', crd, { type: typeNamed(type) });
    expect(script.spec).toEqual(crd['spec']);
  });
});

it('an embedded resource implicitly has apiVersion, kind and metadata', () => {
  const template: SchemaNode = {
    type: 'object',
    'x-kubernetes-embedded-resource': true,
    properties: { spec: { type: 'object' } },
  };
  const schema: SchemaNode = {
    type: 'object',
    properties: { spec: { type: 'object', properties: { template } } },
  };
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { labels: { a: 'b' } } };
  const script = new Script().apply('a', custom({ template: pod }), { type: customType(schema) });
  expect(script.spec).toEqual({ template: pod });
  expect(script.owners()['a Apply']).toContain('.spec.template.metadata.labels.a');
});

it('the data of a ControllerRevision is owned atomically', () => {
  const revision = (data: Json): KubeObject => ({
    apiVersion: 'apps/v1',
    kind: 'ControllerRevision',
    metadata: { name: 'r', namespace: 'd' },
    data,
  });
  const type = typeNamed('io.k8s.api.apps.v1.ControllerRevision');
  const script = new Script().apply('a', revision({ spec: { image: '1' } }), { type });
  expect(script.owners()).toEqual({ 'a Apply': ['.data'] });
});
