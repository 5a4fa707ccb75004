// Checks that the error response stays small and is produced in about one traversal, however many
// errors an object has.
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.ts';
import { validateCustomResource } from '../../../apiserver/schema/structural/validate-custom-resource.ts';
import { invalidObject } from '../../../apiserver/apimachinery/validation/field-error.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';

const maxResponseBytes = 512 * 1024;
const many = 20_000;
const numbered = (prefix: string): JsonObject =>
  Object.fromEntries(Array.from({ length: many }, (_, index) => [`${prefix}${index}`, '-']));

let fixture: RestFixture;
beforeAll(async () => {
  fixture = await new RestFixture().open();
});
afterAll(() => fixture.close());

const createErrorJson = async (resource: string, body: JsonObject): Promise<string> =>
  JSON.stringify((await fixture.refusal('create', { resource, body })).toStatus());

describe('the error response for an object', () => {
  const configMap = { apiVersion: 'v1', kind: 'ConfigMap' };
  const controller = { apiVersion: 'v1', kind: 'Pod', name: 'a', controller: true };
  // Equal references would be merged into one.
  const controllers = Array.from({ length: 5_000 }, (_, uid) => ({ ...controller, uid: `${uid}` }));
  it.each<[string, JsonObject]>([
    ['wrong labels', { metadata: { name: 'a', labels: numbered('-') } }],
    ['wrong annotations', { metadata: { name: 'a', annotations: numbered('-') } }],
    ['wrong finalizers', { metadata: { name: 'a', finalizers: Object.keys(numbered('-')) } }],
    ['two controllers', { metadata: { name: 'a', ownerReferences: controllers } }],
    ['wrong keys', { metadata: { name: 'a' }, data: numbered('?') }],
    ['a name of a megabyte', { metadata: { name: '?'.repeat(1_000_000) } }],
  ])('with %s is small', async (_what, body) => {
    const response = await createErrorJson('configmaps', { ...configMap, ...body });
    expect(response.includes('is invalid')).toBe(true);
    expect(response.length).toBeLessThan(maxResponseBytes);
  });

  it('with 10,000 empty containers is small and is not a server error', async () => {
    const containers = Array.from({ length: 10_000 }, () => ({}));
    const response = await createErrorJson('pods', {
      metadata: { name: 'a' },
      spec: { containers },
    });
    expect(response).toContain('spec.containers[0].name: Required value');
    expect(response.length).toBeLessThan(maxResponseBytes);
  });

  const values = Array.from({ length: 20_000 }, (_, index) => `value-${index}`);
  const validationErrorJson = (value: JsonObject, schema: SchemaNode): string =>
    JSON.stringify(
      invalidObject(
        { group: '', kind: 'A' },
        'a',
        validateCustomResource(value, schema),
      ).toStatus(),
    );

  it('with 20,000 items outside a 20,000-value enum is small', () => {
    const items: SchemaNode = { type: 'string', enum: values };
    const schema: SchemaNode = { type: 'object', properties: { a: { type: 'array', items } } };
    expect(validateCustomResource({ a: [...values] }, schema)).toEqual([]);
    const response = validationErrorJson({ a: values.map((text) => `${text}?`) }, schema);
    expect(response).toContain('supported values: \\"value-0\\", \\"value-1\\"');
    expect(response).toContain('the others are not listed');
    expect(response.length).toBeLessThan(maxResponseBytes);
  });

  it('with 20,000 duplicates in a set is small', () => {
    const list: SchemaNode = {
      type: 'array',
      items: { type: 'string' },
      'x-kubernetes-list-type': 'set',
    };
    const response = validationErrorJson(
      { a: Array<string>(20_000).fill('x') },
      { properties: { a: list } },
    );
    expect(response).toContain('Duplicate value');
    expect(response.length).toBeLessThan(maxResponseBytes);
  });
});

describe('a schema with thousands of branches', () => {
  it('is validated only until the per-object cost budget is exhausted', () => {
    const names = Array.from({ length: 2_000 }, (_, index) => `member-${index}`);
    const anyOf = names.map(() => ({ required: names }));
    const schema: SchemaNode = {
      type: 'object',
      properties: { a: { type: 'array', items: { type: 'object', anyOf } } },
    };
    const errors = validateCustomResource({ a: Array.from({ length: 2_000 }, () => ({})) }, schema);
    expect(errors.at(-1)?.message).toContain('running out of cost budget');
  });
});
