// Tests objects near the request size limit. Each test takes under a second, but would take minutes
// if the work were quadratic in the number of fields.
import { runToCompletion } from '../../../../runtime/scheduler/incremental.ts';
import type {
  Json,
  JsonObject,
  KubeObject,
  ManagedFieldsEntry,
} from '../../../../apiserver/apimachinery/kube-object.ts';
import { anything } from '../../../../apiserver/apimachinery/compiled-type.ts';
import { podType } from '../kubernetes-types.ts';
import { configMap, deployment, catchApiError, Script } from '../script.ts';
import { compareValues } from '../../../../apiserver/patch/managed-fields/compare-values.ts';
import { childElements } from '../../../../apiserver/patch/managed-fields/field-set.ts';
import { recordUpdate } from '../../../../apiserver/patch/managed-fields/update.ts';

const count = 20_000;
const makeFields = (value: string, length = count): Record<string, string> =>
  Object.fromEntries(Array.from({ length }, (_, index) => [`key-${index}`, value]));

/** Nests `value` under `depth` fields named `d`. */
function nest(value: Json, depth: number): JsonObject {
  let outer: JsonObject = { d: value };
  for (let level = 1; level < depth; level++) outer = { d: outer };
  return outer;
}

it('a comparison does not overflow the stack at twice the nesting limit', () => {
  let node = compareValues(anything, nest({ x: 1 }, 2_000), nest({ x: 2 }, 2_000)).modified;
  for (let level = 0; level < 2_000; level++) node = node['f:d'];
  expect(childElements(node)).toEqual(['f:x']);
});

describe('ownership of an object with 20,000 fields', () => {
  it('moves to the manager that changes all of them', () => {
    const script = new Script()
      .create('a', configMap(makeFields('1')))
      .update('b', (object) => Object.assign(object, { data: makeFields('2') }));
    expect(script.owners()['a Update']).toEqual(['.data']);
    expect(script.owners()['b Update']).toHaveLength(count);
  });

  it('costs no more for deeply nested fields', () => {
    const before = nest(makeFields('1'), 900);
    const { modified } = compareValues(anything, before, nest(makeFields('2'), 900));
    let node = modified;
    for (let level = 0; level < 900; level++) node = node['f:d'] ?? {};
    expect(childElements(node)).toHaveLength(count);
  });

  it('reports the first 1,000 conflicts and the total count', () => {
    const script = new Script().create('a', configMap(makeFields('1')));
    const error = catchApiError(() => script.apply('b', configMap(makeFields('2'))));
    expect(error.details?.causes).toHaveLength(1_000);
    expect(error.message).toMatch(
      /^Apply failed with 20000 conflicts: conflicts with "a" using v1:\n- /,
    );
    expect(error.message).toMatch(/\n- \.data\.key-\d+\nthe others are not listed$/);
  });
});

describe('the ownership of 30,000 new items', () => {
  const spec = {
    containers: [
      {
        name: 'a',
        ports: Array.from({ length: 30_000 }, (_, at) => ({ containerPort: 30_000 - at })),
      },
    ],
  };
  const entry: ManagedFieldsEntry = {
    manager: 'a',
    operation: 'Update',
    apiVersion: 'v1',
    fieldsType: 'FieldsV1',
    fieldsV1: { 'f:metadata': { 'f:labels': {} } },
  };
  const pod: KubeObject = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' } };
  const bare: KubeObject = { ...pod, metadata: { name: 'a', managedFields: [entry] } };

  it.each([
    ['on create', undefined],
    ['on update', bare],
  ])('is sorted by port: %s', (_, live) => {
    const updated: KubeObject = { ...structuredClone(live ?? pod), spec };
    const input = { live, updated, type: podType, manager: 'b', now: '' };
    runToCompletion(recordUpdate(input));
    const fields = updated.metadata.managedFields?.at(-1)?.fieldsV1;
    const isFirst = String.raw`"f:ports":{".":{},"k:{\"containerPort\":1,\"protocol\":\"TCP\"}"`;
    expect(JSON.stringify(fields)).toContain(isFirst);
    expect(JSON.stringify(fields).match(/"k:\{[^}]*containerPort/g)).toHaveLength(30_000);
  });
});

it('reports the first 1,000 errors for a configuration with 20,000 undeclared fields', () => {
  const error = catchApiError(() => new Script().apply('a', deployment(makeFields('1'))));
  expect(error.message.split('\n')).toHaveLength(1_001);
  expect(error.message).toContain('.spec.key-0: field not declared in schema');
});

describe('an object with thousands of managers', () => {
  const managersCount = 8_000;
  const entries = (operation: 'Apply' | 'Update'): ManagedFieldsEntry[] =>
    Object.keys(makeFields('', managersCount)).map((name) => ({
      manager: name,
      operation,
      apiVersion: 'v1',
      fieldsType: 'FieldsV1',
      fieldsV1: { 'f:data': { [`f:${name}`]: {} } },
    }));
  const managed = (operation: 'Apply' | 'Update'): Script =>
    new Script()
      .create('a', configMap(makeFields('1', managersCount)))
      .update('a', ({ metadata }) => {
        metadata.managedFields = entries(operation);
        metadata.labels = { x: 'y' };
      });

  it('keeps at most ten Update managers', () => {
    const owners = managed('Update').owners();
    expect(Object.keys(owners)).toHaveLength(10);
    expect(owners['ancient-changes Update']).toHaveLength(managersCount - 8);
  });

  it('removes deleted fields from every manager', () => {
    const script = managed('Apply').update('b', (object) => Object.assign(object, { data: {} }));
    expect(Object.keys(script.owners())).toEqual(['a Update']);
  });
});
