// The longest lists that fit in a request must be processed in linear time. A quadratic algorithm
// would take minutes for each case.
import { maxFieldErrors } from '../../../apiserver/apimachinery/validation/field-error.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { validateObjectMetaUpdate } from '../../../apiserver/apimachinery/validation/object-meta.ts';
import { parseLabelSelector } from '../../../apiserver/apimachinery/selectors/label-selector.ts';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.ts';
import { keywordErrors } from '../../../apiserver/schema/structural/structural-keywords.ts';
import { computeQosClass } from '../../../apiserver/kinds/core/pod/pod-resources.ts';
import { populateConditionTimestamps } from '../../../apiserver/kinds/certificates/certificate-signing-request.ts';
import { serviceAllocations } from '../../../apiserver/kinds/core/service/allocation.ts';
import { kinds } from '../../support/objects/kinds.ts';
import { contextOf } from './support.ts';

const many = 200_000;
const makeStrings = (count = many): string[] =>
  Array.from({ length: count }, (_, index) => `t${index}`);
const object = (kind: string, more: JsonObject): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'a' },
  ...more,
});

describe('a list of 200,000 items is processed in linear time', () => {
  it('finding a duplicate among StorageClass topology values', () => {
    const matchLabelExpressions = [{ key: 'zone', values: [...makeStrings(), 't7'] }];
    const allowedTopologies = [{ matchLabelExpressions }];
    const found = kinds['storageclasses.storage.k8s.io']?.validate?.(
      object('StorageClass', { provisioner: 'a.b', allowedTopologies }),
    );
    expect(found?.map(({ field }) => field)).toEqual([
      `allowedTopologies[0].matchLabelExpressions[0].values[${many}]`,
    ]);
  });

  it('comparing the finalizers of a terminating object', () => {
    const meta = {
      name: 'a',
      finalizers: makeStrings(),
      deletionTimestamp: '2026-01-01T00:00:00Z',
    };
    expect(validateObjectMetaUpdate({ ...meta, finalizers: makeStrings() }, meta)).toEqual([]);
  });

  it('comparing matchLabelKeys with selector expressions', () => {
    const matchLabelKeys = [...makeStrings(), 'x0'];
    const matchExpressions = makeStrings().map((_, n) => ({ key: `x${n}`, operator: 'Exists' }));
    const spread = {
      maxSkew: 1,
      topologyKey: 'zone',
      whenUnsatisfiable: 'DoNotSchedule',
      labelSelector: { matchExpressions: [...matchExpressions, matchExpressions[0] ?? {}] },
      matchLabelKeys,
    };
    const found = kinds['pods']?.validate?.(
      object('Pod', { spec: { topologySpreadConstraints: [spread] } }),
    );
    expect(found?.map(({ field }) => field)).toContain(
      `spec.topologySpreadConstraints[0][${many}]`,
    );
  });

  it('rejecting invalid host:port pairs, up to the error limit', () => {
    const quobyte = { volume: 'v', registry: ','.repeat(many) };
    const found = kinds['pods']?.validate?.(
      object('Pod', { spec: { volumes: [{ name: 'v', quobyte }] } }),
    );
    expect(found?.map(({ field }) => field)).toContain('spec.volumes[0].quobyte.registry');
    expect(found?.length).toBe(maxFieldErrors + 1);
  });

  it('checking list map keys against schema properties', () => {
    const keys = makeStrings(50_000);
    const properties = Object.fromEntries(keys.map((key) => [key, { type: 'string' } as const]));
    const list: SchemaNode = {
      type: 'array',
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': keys,
      items: { type: 'object', required: keys, properties },
    };
    expect(keywordErrors({ type: 'object', properties: { list } }, '')).toEqual([]);
  });
});

/** These cases use fewer items because each item takes more work. */
describe('a list of 50,000 items is processed in linear time', () => {
  const fifty = makeStrings(50_000);
  const context = contextOf();

  it('matching AppArmor annotations with containers', () => {
    const prefix = 'container.apparmor.security.beta.kubernetes.io/';
    const annotations = Object.fromEntries(fifty.map((name) => [prefix + name, 'unconfined']));
    const containers = fifty.map((name) => ({ name, image: 'a' }));
    const pod = object('Pod', { metadata: { name: 'a', annotations }, spec: { containers } });
    const found = kinds['pods']?.validate?.(pod) ?? [];
    expect(found.filter(({ message }) => message.includes('container not found'))).toEqual([]);
  });

  it('finding a duplicate among CSINode topology keys', () => {
    const drivers = [{ name: 'a.b', nodeID: 'a', topologyKeys: [...fifty, 't7'] }];
    const node = object('CSINode', { spec: { drivers } });
    expect(kinds['csinodes.storage.k8s.io']?.validate?.(node)).toHaveLength(1);
  });

  it('carrying over the fields of Pod and CSR conditions', () => {
    const oldFields = { status: 'True', observedGeneration: 3, lastTransitionTime: 'then' };
    const old = object('Pod', {
      status: { conditions: fifty.map((type) => ({ type, ...oldFields })) },
    });
    const conditions = fifty.map((type): JsonObject => ({ type, status: 'True' }));
    const next = object('Pod', { status: { conditions } });
    kinds['pods']?.prepareForStatusUpdate?.(next, old, context);
    populateConditionTimestamps(next, old, context.now);
    expect(conditions.at(-1)).toMatchObject(oldFields);
  });

  it('preserving the node ports of a Service', () => {
    const portsWith = (more: (index: number) => JsonObject): JsonObject[] =>
      fifty.map((name, index) => ({ name, port: 1, ...more(index) }));
    const old = portsWith((index) => ({ nodePort: index + 1 }));
    const ports = portsWith(() => ({}));
    const serviceOf = (its: JsonObject[]) =>
      object('Service', { spec: { type: 'NodePort', ports: its } });
    kinds['services']?.prepareForUpdate?.(serviceOf(ports), serviceOf(old), context);
    expect(ports.at(-1)).toMatchObject({ nodePort: 50_000 });
  });

  it('printing the first three address and port combinations of Endpoints', () => {
    const subsets = [
      { addresses: fifty.map((ip) => ({ ip })), ports: fifty.map((_, port) => ({ port })) },
    ];
    const cells = (kinds['endpoints']?.columns ?? []).map(({ cell }) =>
      cell(object('Endpoints', { subsets })),
    );
    expect(cells).toContain('t0:0,t1:0,t2:0 + 2499999997 more...');
  });
});

describe('a Pod with 40,000 resource names', () => {
  const pod = (prefix: string): KubeObject => {
    const limits = Object.fromEntries(makeStrings(40_000).map((name) => [prefix + name, '1']));
    return object('Pod', { spec: { containers: [{ name: 'a', resources: { limits } }] } });
  };
  const errorsIn = (prefix: string) =>
    (kinds['pods']?.validate?.(pod(prefix)) ?? []).filter(({ field }) =>
      field.includes('.limits['),
    );

  it('is accepted if they are valid, and otherwise rejected up to the error limit', () => {
    expect(errorsIn('example.com/')).toEqual([]);
    const count = errorsIn('').length;
    expect(count).toBeGreaterThan(0);
    expect(count).toBeLessThanOrEqual(maxFieldErrors + 1);
  });

  it('gets its QoS class without enumerating them', () => {
    let walks = 0;
    const ownKeys = (target: JsonObject): (string | symbol)[] => {
      walks++;
      return Reflect.ownKeys(target);
    };
    const limits = new Proxy<JsonObject>({ cpu: '1', memory: '1Gi' }, { ownKeys });
    const resources = { limits, requests: limits };
    expect(computeQosClass({ containers: [{ name: 'a', resources }] })).toBe('Guaranteed');
    expect(walks).toBe(0);
  });
});

describe('a Service with 2,000 node ports', () => {
  it('reads each port only a few times to compute its allocations', () => {
    let reads = 0;
    const ports = Array.from({ length: 2_000 }, (_, index) => ({
      get nodePort() {
        reads++;
        return 30_000 + index;
      },
    }));
    const claims = serviceAllocations(object('Service', { spec: { type: 'NodePort', ports } }));
    expect(claims).toHaveLength(2_000);
    expect(claims[1_999]?.conflictError.field).toBe('spec.ports[1999].nodePort');
    expect(reads).toBeLessThan(10 * ports.length);
  });
});

describe('a selector with thousands of values', () => {
  it('matches labels by set lookup', () => {
    const selector = parseLabelSelector(`a in (${makeStrings(9_000).join(',')})`);
    const matching = makeStrings().filter((a) => selector.matches({ a }));
    expect(matching).toHaveLength(9_000);
  });
});
