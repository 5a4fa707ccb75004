// Lists as long as a body allows are checked in one pass. Compared each with each, one of these takes minutes.
import { describe, expect, it } from '@jest/globals';
import { violationsMax } from '../../../apiserver/apimachinery/validation/field-error.js';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { validateObjectMetaUpdate } from '../../../apiserver/apimachinery/validation/object-meta.js';
import { parseLabelSelector } from '../../../apiserver/apimachinery/selectors/label-selector.js';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.js';
import { keywordErrors } from '../../../apiserver/schema/structural/structural-keywords.js';
import { qosClassOf } from '../../../apiserver/kinds/core/pod/pod-resources.js';
import { stampConditions } from '../../../apiserver/kinds/certificates/certificate-signing-request.js';
import { claimsOf } from '../../../apiserver/kinds/core/service/allocation.js';
import { kinds } from '../../support/kinds.js';
import { contextOf } from './support.js';

const many = 200_000;
const texts = (count = many): string[] => Array.from({ length: count }, (_, index) => `t${index}`);
const object = (kind: string, more: JsonObject): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'a' },
  ...more,
});

describe('a list of 200,000', () => {
  it('values of a storage class, all different but one, has one duplicate', () => {
    const matchLabelExpressions = [{ key: 'zone', values: [...texts(), 't7'] }];
    const allowedTopologies = [{ matchLabelExpressions }];
    const found = kinds['storageclasses.storage.k8s.io']?.validate?.(
      object('StorageClass', { provisioner: 'a.b', allowedTopologies }),
    );
    expect(found?.map(({ field }) => field)).toEqual([
      `allowedTopologies[0].matchLabelExpressions[0].values[${many}]`,
    ]);
  });

  it('finalizers may stay on an object that is being deleted', () => {
    const meta = { name: 'a', finalizers: texts(), deletionTimestamp: '2026-01-01T00:00:00Z' };
    expect(validateObjectMetaUpdate({ ...meta, finalizers: texts() }, meta)).toEqual([]);
  });

  it('keys whose labels a pod is spread by are compared with as many expressions', () => {
    const matchLabelKeys = [...texts(), 'x0'];
    const matchExpressions = texts().map((_, n) => ({ key: `x${n}`, operator: 'Exists' }));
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
      `spec.topologySpreadConstraints[0].matchLabelKeys[${many}]`,
    );
  });

  it('host:port pairs that are none is refused with no more errors than anybody reads', () => {
    const quobyte = { volume: 'v', registry: ','.repeat(many) };
    const found = kinds['pods']?.validate?.(
      object('Pod', { spec: { volumes: [{ name: 'v', quobyte }] } }),
    );
    expect(found?.map(({ field }) => field)).toContain('spec.volumes[0].quobyte.registry');
    expect(found?.length).toBe(violationsMax + 1);
  });

  it('keys of a list in a schema are all properties', () => {
    const keys = texts(50_000);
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

/** Compared each with each, these take minutes, too; fewer do since more has to be looked at of each. */
describe('a list of 50,000', () => {
  const fifty = texts(50_000);
  const context = contextOf();

  it('containers has as many annotations that name them', () => {
    const prefix = 'container.apparmor.security.beta.kubernetes.io/';
    const annotations = Object.fromEntries(fifty.map((name) => [prefix + name, 'unconfined']));
    const containers = fifty.map((name) => ({ name, image: 'a' }));
    const pod = object('Pod', { metadata: { name: 'a', annotations }, spec: { containers } });
    const found = kinds['pods']?.validate?.(pod) ?? [];
    expect(found.filter(({ message }) => message.includes('container not found'))).toEqual([]);
  });

  it('topology keys of a driver, one of them twice, has one duplicate', () => {
    const drivers = [{ name: 'a.b', nodeID: 'a', topologyKeys: [...fifty, 't7'] }];
    const node = object('CSINode', { spec: { drivers } });
    expect(kinds['csinodes.storage.k8s.io']?.validate?.(node)).toHaveLength(1);
  });

  it('conditions of a pod, or of a request for a certificate, keeps what was said before', () => {
    const said = { status: 'True', observedGeneration: 3, lastTransitionTime: 'then' };
    const old = object('Pod', {
      status: { conditions: fifty.map((type) => ({ type, ...said })) },
    });
    const conditions = fifty.map((type): JsonObject => ({ type, status: 'True' }));
    const next = object('Pod', { status: { conditions } });
    kinds['pods']?.prepareForStatusUpdate?.(next, old, context);
    stampConditions(next, old, context.now);
    expect(conditions.at(-1)).toMatchObject(said);
  });

  it('ports of a service has the node ports it had', () => {
    const portsWith = (more: (index: number) => JsonObject): JsonObject[] =>
      fifty.map((name, index) => ({ name, port: 1, ...more(index) }));
    const old = portsWith((index) => ({ nodePort: index + 1 }));
    const ports = portsWith(() => ({}));
    const serviceOf = (its: JsonObject[]) =>
      object('Service', { spec: { type: 'NodePort', ports: its } });
    kinds['services']?.prepareForUpdate?.(serviceOf(ports), serviceOf(old), context);
    expect(ports.at(-1)).toMatchObject({ nodePort: 50_000 });
  });

  it('addresses with as many ports is shown by three of them', () => {
    const subsets = [
      { addresses: fifty.map((ip) => ({ ip })), ports: fifty.map((_, port) => ({ port })) },
    ];
    const cells = (kinds['endpoints']?.columns ?? []).map(({ cell }) =>
      cell(object('Endpoints', { subsets }), 0),
    );
    expect(cells).toContain('t0:0,t1:0,t2:0 + 2499999997 more...');
  });
});

describe('a pod with resources of 40,000 names', () => {
  const pod = (prefix: string): KubeObject => {
    const limits = Object.fromEntries(texts(40_000).map((name) => [prefix + name, '1']));
    return object('Pod', { spec: { containers: [{ name: 'a', resources: { limits } }] } });
  };
  const errorsIn = (prefix: string) =>
    (kinds['pods']?.validate?.(pod(prefix)) ?? []).filter(({ field }) =>
      field.includes('.limits['),
    );

  it('is fine when they are, and refused for the first of them when they are not', () => {
    expect(errorsIn('example.com/')).toEqual([]);
    const count = errorsIn('').length;
    expect(count).toBeGreaterThan(0);
    expect(count).toBeLessThanOrEqual(violationsMax + 1);
  });

  it('has its class of service from two of them', () => {
    let walks = 0;
    const ownKeys = (target: JsonObject): (string | symbol)[] => {
      walks++;
      return Reflect.ownKeys(target);
    };
    const limits = new Proxy<JsonObject>({ cpu: '1', memory: '1Gi' }, { ownKeys });
    const resources = { limits, requests: limits };
    expect(qosClassOf({ containers: [{ name: 'a', resources }] })).toBe('Guaranteed');
    expect(walks).toBe(0);
  });
});

describe('a service of 2,000 node ports', () => {
  it('looks at each port a few times for their claims', () => {
    let looks = 0;
    const ports = Array.from({ length: 2_000 }, (_, index) => ({
      get nodePort() {
        looks++;
        return 30_000 + index;
      },
    }));
    const claims = claimsOf(object('Service', { spec: { type: 'NodePort', ports } }));
    expect(claims).toHaveLength(2_000);
    expect(claims[1_999]?.taken.field).toBe('spec.ports[1999].nodePort');
    expect(looks).toBeLessThan(10 * ports.length);
  });
});

describe('a selector of thousands of values', () => {
  it('looks each label up', () => {
    const selector = parseLabelSelector(`a in (${texts(9_000).join(',')})`);
    const matching = texts().filter((a) => selector.matches({ a }));
    expect(matching).toHaveLength(9_000);
  });
});
