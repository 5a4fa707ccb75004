// Tests the validation of CRD specs.
import type { JsonObject, KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { schemaWarnings } from '../../../../apiserver/crd/schema-warnings.ts';
import { defaultRelease } from '../../../../apiserver/releases/release.ts';
import { validateCrdSpec } from '../../../../apiserver/crd/validation/spec.ts';
import { customResourceDefinition } from '../../../../apiserver/crd/crd-strategy.ts';
import { crd, specOf, type CrdVersionOptions } from '../../../controllers/crd-fixture.ts';

/** Applies the defaults, as the server does before validation. */
function defaulted(body: JsonObject): KubeObject {
  const object = structuredClone(body) as KubeObject; // Safe because this is a complete CRD.
  customResourceDefinition.applyDefaults?.(object);
  return object;
}

const problems = (body: JsonObject): string[] =>
  validateCrdSpec(defaulted(body)).map(({ field, message }) => `${field}: ${message}`);

const schemaErrors = (schema: JsonObject, version: CrdVersionOptions = {}): string[] =>
  problems(crd([{ schema, ...version }]));

const specErrors = (properties: JsonObject, more: JsonObject = {}): string[] =>
  schemaErrors(specOf(properties, more)).map((line) =>
    line.replace('spec.validation.openAPIV3Schema.properties[spec].', '~'),
  );

const embedded = (metadata: JsonObject): JsonObject => ({
  type: 'object',
  'x-kubernetes-embedded-resource': true,
  properties: { metadata },
});

describe('CRD validation', () => {
  it('accepts a valid CRD', () => {
    expect(problems(crd())).toEqual([]);
  });

  it('rejects invalid names, group and scope', () => {
    expect(
      problems(
        crd(
          [{}],
          { kind: 'a_b', listKind: 'a_b', shortNames: ['A'] },
          { group: 'nodot', scope: 'x' },
        ),
      ),
    ).toEqual([
      'spec.group: Invalid value: "nodot": should be a domain with at least one dot',
      'spec.scope: Unsupported value: "x": supported values: "Cluster", "Namespaced"',
      expect.stringContaining('spec.names.singular: Invalid value: "a_b": a DNS-1035 label'),
      expect.stringContaining(
        'spec.names.kind: Invalid value: "a_b": may have mixed case, but should otherwise match: a DNS-1035 label',
      ),
      expect.stringContaining('spec.names.listKind: Invalid value: "a_b": may have mixed case'),
      expect.stringContaining('spec.names.shortNames[0]: Invalid value: "A": a DNS-1035 label'),
      'spec.names.listKind: Invalid value: "a_b": kind and listKind may not be the same',
    ]);
  });

  it('requires unique version names and exactly one storage version', () => {
    const twice = problems(crd([{}, { storage: true }])).map((line) =>
      line.replace(/\[\{.*\}\]/, '…'),
    );
    expect(twice).toEqual([
      'spec.versions: Invalid value: …: must contain unique version names',
      'spec.versions: Invalid value: …: must have exactly one version marked as storage version',
    ]);
  });

  it('reports schema errors at the same field paths as kube-apiserver', () => {
    const bad = { properties: { a: {} } };
    const rule = 'type: Required value: must not be empty for specified object fields';
    expect(schemaErrors(bad)).toEqual([`spec.validation.openAPIV3Schema.properties[a].${rule}`]);
    expect(problems(crd([{ schema: bad }, { name: 'v2' }]))).toEqual([
      `spec.versions[0].schema.openAPIV3Schema.properties[a].${rule}`,
    ]);
  });

  it('requires a schema in every version', () => {
    const body = crd();
    // Safe because the helper builds an array of objects.
    const [version] = body.spec['versions'] as JsonObject[];
    delete version!['schema'];
    expect(problems(body)).toEqual(['spec.versions[0].schema.openAPIV3Schema: Required value']);
  });

  it.each([
    [{ a: { type: 'array' } }, '~properties[a].items: Required value: must be specified'],
    [
      { a: { type: 'array', items: {} } },
      '~properties[a].items.type: Required value: must not be empty for specified array items',
    ],
    [
      { a: { type: 'text' } },
      '~properties[a].type: Unsupported value: "text": supported values: "array", "boolean", "integer", "number", "object", "string"',
    ],
    [
      { a: { type: 'string', $ref: '#/b' } },
      '~properties[a].$ref: Forbidden: $ref is not supported',
    ],
    [
      { a: { type: 'array', uniqueItems: true, items: { type: 'string' } } },
      '~properties[a].uniqueItems: Forbidden: uniqueItems cannot be set to true since the runtime complexity becomes quadratic',
    ],
    [
      { a: { type: 'object', properties: { b: { type: 'string' } }, additionalProperties: false } },
      '~properties[a].additionalProperties: Forbidden: additionalProperties and properties are mutual exclusive',
    ],
    [
      { a: { type: 'string', anyOf: [{ type: 'string' }] } },
      '~properties[a].anyOf[0].type: Forbidden: must be empty to be structural',
    ],
    [
      { a: { type: 'object', allOf: [{ additionalProperties: { minimum: 1 } }] } },
      '~properties[a].allOf[0].additionalProperties: Forbidden: must be undefined to be structural',
    ],
    [
      { a: { type: 'object', 'x-kubernetes-embedded-resource': true } },
      '~properties[a].properties: Required value: must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields',
    ],
    [
      { a: { type: 'string', 'x-kubernetes-list-type': 'set' } },
      '~properties[a].type: Invalid value: "string": must be array if x-kubernetes-list-type is specified',
    ],
    [
      { a: { type: 'string', 'x-kubernetes-preserve-unknown-fields': false } },
      '~properties[a].x-kubernetes-preserve-unknown-fields: Invalid value: false: must be true or undefined',
    ],
    [
      { a: { type: 'integer', default: 'x' } },
      '~properties[a].default: Invalid value: "string":  in body must be of type integer: "string"',
    ],
    [
      { a: { type: 'object', properties: {}, default: { b: 1 } } },
      '~properties[a].default: Invalid value: {"b":1}: must not have unknown fields',
    ],
    [
      {
        a: {
          type: 'object',
          'x-kubernetes-embedded-resource': true,
          'x-kubernetes-preserve-unknown-fields': true,
          default: { apiVersion: 'v1', kind: 'A', metadata: { finalizers: 5 } },
        },
      },
      '~properties[a].default.metadata: Invalid value: {"finalizers":5}: json: cannot unmarshal number into Go struct field ObjectMeta.finalizers of type []string',
    ],
    [
      { a: { type: 'string', pattern: '(?=x)' } },
      '~properties[a].pattern: Invalid value: "(?=x)": must be a valid regular expression, but isn\'t: error parsing regexp: invalid or unsupported Perl syntax: `(?=`',
    ],
    [
      { a: { type: 'string', 'x-kubernetes-validations': [{ rule: ' ' }] } },
      '~properties[a].x-kubernetes-validations[0].rule: Required value: rule is not specified',
    ],
    [
      { a: { type: 'string', 'x-kubernetes-validations': [{ rule: 'true', fieldPath: ' ' }] } },
      '~properties[a].x-kubernetes-validations[0].fieldPath: Invalid value: " ": must be non-empty if specified',
    ],
    [
      { a: { type: 'string', 'x-kubernetes-validations': [{ rule: 'true', fieldPath: '.b\n' }] } },
      '~properties[a].x-kubernetes-validations[0].fieldPath: Invalid value: ".b\\n": must not contain line breaks',
    ],
  ])('rejects the property %j', (properties: JsonObject, problem) => {
    expect(specErrors(properties)).toContain(problem);
  });

  it.each<[string, JsonObject, string]>([
    ['name', { type: 'string', default: '.' }, `metadata.name: Invalid value: ".": may not be '.'`],
    [
      'labels',
      { type: 'object', additionalProperties: { type: 'integer' }, default: { a: 5 } },
      'metadata: Invalid value: {"labels":{"a":5}}: json: cannot unmarshal number into Go struct field ObjectMeta.labels of type string',
    ],
    [
      'finalizers',
      { type: 'integer', default: 5 },
      'metadata: Invalid value: {"finalizers":5}: json: cannot unmarshal number into Go struct field ObjectMeta.finalizers of type []string',
    ],
  ])(
    'rejects an invalid default for metadata.%s of an embedded resource',
    (property, node, why) => {
      const a = embedded({ type: 'object', properties: { [property]: node } });
      const defaultJson = JSON.stringify(node['default']);
      expect(specErrors({ a })).toEqual([
        `~properties[a].properties[metadata].properties[${property}].default: Invalid value: ${defaultJson}: must result in valid metadata: ${why}`,
      ]);
    },
  );

  it('allows unknown fields in the default metadata of an embedded resource', () => {
    const metadata = { type: 'object', default: { name: 'Bar', unknown: 'unknown' } };
    expect(specErrors({ a: embedded(metadata) })).toEqual([]);
  });

  it('requires list map keys to be required or defaulted properties', () => {
    const list = {
      type: 'array',
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['a', 'b'],
      items: { type: 'object', properties: { a: { type: 'string' } } },
    };
    expect(specErrors({ list })).toEqual([
      '~properties[list].items.properties[a].default: Required value: this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property',
      '~properties[list].x-kubernetes-list-map-keys: Invalid value: ["a","b"]: entries must all be names of item properties',
    ]);
  });

  it('accepts the two allowed anyOf patterns for int-or-string', () => {
    const port = {
      'x-kubernetes-int-or-string': true,
      anyOf: [{ type: 'integer' }, { type: 'string' }],
      pattern: '^x',
    };
    const also = { 'x-kubernetes-int-or-string': true, allOf: [{ anyOf: port.anyOf }] };
    expect(specErrors({ port, also })).toEqual([]);
  });

  it('allows constraints on metadata only for name and generateName', () => {
    expect(
      schemaErrors({
        properties: { metadata: { type: 'object', properties: { labels: { type: 'object' } } } },
      }),
    ).toEqual([
      'spec.validation.openAPIV3Schema.properties[metadata]: Forbidden: must not specify anything other than name and generateName, but metadata is implicitly specified',
    ]);
    const name = { type: 'string', maxLength: 5 };
    expect(
      schemaErrors({ properties: { metadata: { type: 'object', properties: { name } } } }),
    ).toEqual([]);
  });

  it('rejects invalid printer columns, subresources and selectable fields', () => {
    expect(
      schemaErrors(specOf({ a: { type: 'object' } }), {
        additionalPrinterColumns: [{ name: 'A', type: 'text', jsonPath: 'spec' }],
        subresources: { scale: { specReplicasPath: '.status.a', statusReplicasPath: '' } },
        selectableFields: [{ jsonPath: '.spec.a' }, { jsonPath: '.spec.b' }],
      }),
    ).toEqual([
      'spec.subresources.scale.specReplicasPath: Invalid value: ".status.a": should be a json path under .spec',
      'spec.subresources.scale.statusReplicasPath: Required value',
      'spec.additionalPrinterColumns[0].type: Invalid value: "text": must be one of boolean,date,integer,number,string',
      'spec.additionalPrinterColumns[0].JSONPath: Invalid value: "spec": must be a simple json path starting with .',
      'spec.selectableFields[0].jsonPath: Invalid value: ".spec.a": must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed.',
      'spec.selectableFields[1].jsonPath: Invalid value: ".spec.b": is an invalid path: does not refer to a valid field',
    ]);
  });

  it('rejects an invalid conversion webhook', () => {
    const webhook = { conversionReviewVersions: ['v7'], clientConfig: { url: 'http://x/?a=b' } };
    expect(problems(crd([{}], {}, { conversion: { strategy: 'Webhook', webhook } }))).toEqual([
      `spec.conversion.webhookClientConfig.url: Invalid value: "http": 'https' is the only allowed URL scheme; desired format: https://host[/path]`,
      'spec.conversion.webhookClientConfig.url: Invalid value: "a=b": query parameters are not permitted in the URL',
      'spec.conversion.conversionReviewVersions: Invalid value: ["v7"]: must include at least one of v1, v1beta1',
    ]);
  });

  it('warns about unrecognized formats, unless the old CRD had them', () => {
    const schema = specOf({
      a: { type: 'string', format: 'foo' },
      b: { type: 'string', format: 'date' },
    });
    const object = defaulted(crd([{ schema }]));
    expect(schemaWarnings(object, undefined, defaultRelease)).toEqual([
      'unrecognized format "foo"',
    ]);
    expect(schemaWarnings(object, object, defaultRelease)).toEqual([]);
  });

  it('requires the api-approved annotation in a protected group', () => {
    const object = defaulted(crd([{}], {}, { group: 'x.k8s.io' }));
    object.metadata.name = 'widgets.x.k8s.io';
    const found = (): string[] =>
      (customResourceDefinition.validateCreate?.(object) ?? []).map(
        ({ field, message }) => `${field}: ${message}`,
      );
    const field = 'metadata.annotations[api-approved.kubernetes.io]';
    const requirement =
      'protected groups must have approval annotation "api-approved.kubernetes.io"';
    const see = 'see https://github.com/kubernetes/enhancements/pull/1111';
    expect(found()).toEqual([`${field}: Required value: ${requirement}, ${see}`]);
    object.metadata.annotations = { 'api-approved.kubernetes.io': 'yes' };
    expect(found()).toEqual([
      `${field}: Invalid value: "yes": ${requirement} with either a URL or a reason starting with "unapproved", ${see}`,
    ]);
    object.metadata.annotations = { 'api-approved.kubernetes.io': 'https://github.com/x/y/pull/1' };
    expect(found()).toEqual([]);
  });
});
