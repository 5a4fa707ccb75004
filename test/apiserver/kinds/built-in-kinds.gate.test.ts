import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { cloneJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { Json, JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.ts';
import { builtInResources } from '../../../apiserver/kinds/built-in-resources.ts';
import { maxWarnings } from '../../../apiserver/kinds/core/pod/port-warnings.ts';
import { schedulingWarnings } from '../../../apiserver/kinds/core/pod/scheduling-warnings.ts';
import { defaultRelease } from '../../../apiserver/releases/release.ts';
import { certificateRequest } from '../../support/certificates/certificate-request.ts';
import { kinds } from '../../support/objects/kinds.ts';
import { clusterCases } from './cluster-rules.ts';
import { namespacedCases } from './namespaced-rules.ts';
import {
  contextOf,
  created,
  createErrors,
  expectErrors,
  nginxPod,
  objectOf,
  set,
  strategyOf,
  updateErrors,
} from './support.ts';

const cases = [...namespacedCases, ...clusterCases];
describe.each(cases.map((entry) => [entry.strategy, entry] as const))('%s', (name, entry) => {
  const strategy = strategyOf(name);

  it('accept a valid object and fill in their defaults', () => {
    expect(createErrors(strategy, entry.valid)).toEqual([]);
    expect(created(strategy, entry.valid)).toMatchObject(entry.becomes ?? {});
  });

  it('reject invalid objects', () => {
    for (const [changes, errors] of entry.refused)
      expectErrors(strategy, entry.valid, changes, errors);
  });

  for (const [path, value, error] of entry.fixed ?? [])
    it(`reject a change to ${path}`, () => {
      const errors = updateErrors(strategy, created(strategy, entry.valid), (next) => {
        set(next, path, value);
      });
      expect(errors).toEqual([error]);
    });
});

it('a CertificateSigningRequest records the requester, overriding the user in its spec', () => {
  const request = objectOf('CertificateSigningRequest', 'c', {
    spec: {
      username: 'root',
      groups: ['system:masters'],
      signerName: 'kubernetes.io/kube-apiserver-client',
      usages: ['client auth'],
      request: certificateRequest('eve', 'g').request,
    },
  });
  const csrs = strategyOf('certificatesigningrequests.certificates.k8s.io');
  expect(createErrors(csrs, request)).toEqual([]);
  csrs.prepareForCreate?.(request, {
    ...contextOf(),
    requester: { name: 'eve', uid: '7', groups: ['g'], extra: {} },
  });
  expect(request['spec']).toMatchObject({ username: 'eve', uid: '7', groups: ['g'] });
});

// A validator for a misspelled field would never fail. To catch that, every kind validates proxy
// objects that record reads of fields that are not in the schema.
describe('fields that validators read', () => {
  /** Expected unknown fields: these types share a validator with a type that has the field. */
  const shared = [
    'HorizontalPodAutoscalerSpec.behavior',
    'HorizontalPodAutoscalerSpec.metrics',
    'HorizontalPodAutoscalerStatus.conditions',
    'JobStatus.collisionCount',
    'PodDisruptionBudgetStatus.collisionCount',
    'ReplicaSetStatus.collisionCount',
    'ReplicationControllerStatus.collisionCount',
    'ReplicationControllerStatus.terminatingReplicas',
    'Role.aggregationRule',
    'VolumeDevice.mountPath',
    'VolumeMount.devicePath',
  ];

  const file = new URL('../../../schemas/kubernetes-types.json', import.meta.url);
  const { definitions } = JSON.parse(readFileSync(file, 'utf8')) as {
    definitions: Record<string, SchemaNode>;
  };
  const maxDepth = 14;
  const sampleStrings = ['a', 'Local', 'ClientIP', 'Indexed', 'LoadBalancer'];

  /** Generates pseudo-random objects of a type, with about half of the fields set. */
  class ObjectGenerator {
    readonly unknown = new Set<string>();
    /** Maps the probe key of each type to a function that records a field of that type. */
    readonly probes: Record<string, (field: string) => void> = {};
    #state = 7;

    #below(limit: number): number {
      this.#state = (this.#state * 1_103_515_245 + 12_345) % 2 ** 31;
      return Math.floor((this.#state / 2 ** 31) * limit);
    }

    make(node: SchemaNode, type: string, depth = 0): Json {
      if (node.$ref !== undefined) {
        const name = node.$ref.split('/').pop() ?? '';
        if (name.endsWith('Quantity') || name.endsWith('IntOrString')) return '1';
        return this.make(definitions[name] ?? {}, name, depth);
      }
      if (node.enum !== undefined) return node.enum[this.#below(node.enum.length)] as Json;
      switch (node.type) {
        case 'boolean':
          return this.#below(2) === 0;
        case 'integer':
        case 'number':
          return 1 + this.#below(3);
        case 'array':
          return depth > maxDepth ? [] : [this.make(node.items ?? {}, type, depth + 1)];
        case 'object':
          return this.#object(node.properties ?? {}, type, depth);
        default:
          return sampleStrings[this.#below(sampleStrings.length)] ?? '';
      }
    }

    #object(properties: Record<string, SchemaNode>, type: string, depth: number): JsonObject {
      const object: JsonObject = {};
      for (const [field, node] of Object.entries(properties))
        if (depth < 2 || (depth < maxDepth && this.#below(2) === 0))
          object[field] = this.make(node, type, depth + 1);
      if (Object.keys(properties).length === 0) return object;
      const name = type.split('.').pop() ?? '';
      const probe = `probe:${type}`;
      const known = new Set([...Object.keys(properties), 'toJSON', probe]);
      const record = (field: string): void => {
        if (!known.has(field)) this.unknown.add(`${name}.${field}`);
      };
      this.probes[probe] = record;
      object[probe] = undefined;
      return new Proxy(object, {
        get: (target, field) => {
          if (typeof field === 'string' && !(field in target)) record(field);
          return Reflect.get(target, field) as unknown;
        },
      });
    }
  }

  it('no validator reads a field that is not in the schema', () => {
    const generator = new ObjectGenerator();
    // Validator tables look an object's keys up in a Map of their fields. The probe key reveals it.
    const get = Reflect.get(Map.prototype, 'get') as (key: unknown) => unknown;
    Map.prototype.get = function (this: Map<string, unknown>, key: unknown) {
      if (typeof key === 'string' && key.startsWith('probe:'))
        for (const field of this.keys()) generator.probes[key]?.(field);
      return get.call(this, key);
    };
    try {
      for (const { schema, strategy } of builtInResources(kinds))
        for (let run = 0; run < 10; run++) {
          // Safe because the objects are generated from the schema of a kind.
          const [object, old] = [1, 2].map(() => generator.make({ $ref: schema }, '')) as [
            KubeObject,
            KubeObject,
          ];
          strategy.validate?.(object);
          strategy.validateCreate?.(object);
          strategy.validateUpdate?.(object, old);
          strategy.validateStatusUpdate?.(object, old);
        }
    } finally {
      Map.prototype.get = get;
    }
    expect([...generator.unknown].sort()).toEqual(shared);
  });
});

describe('malformed input', () => {
  const names = Object.keys(kinds);
  const samples = [nginxPod, ...[...namespacedCases, ...clusterCases].map((entry) => entry.valid)];
  const junkValues: Json[] = [
    null,
    0,
    -1,
    '',
    'x',
    true,
    [],
    {},
    [null],
    [[]],
    { a: null },
    1e300,
    '1Gi',
    'None',
  ];

  /** Replaces a value somewhere in the object. */
  function mutate(value: Json | undefined, path: number[], junk: Json): Json | undefined {
    const [step, ...rest] = path;
    if (step === undefined || typeof value !== 'object' || value === null) return junk;
    const keys = Object.keys(value);
    const key = keys[step % Math.max(keys.length, 1)];
    if (key === undefined) return junk;
    const copy = cloneJson(value) as JsonObject;
    copy[key] = mutate(copy[key], rest, junk);
    return copy;
  }

  it('strategies do not throw on malformed input', async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom(...names),
        fc.constantFrom(...samples),
        fc.array(fc.nat(12), { minLength: 1, maxLength: 7 }),
        fc.constantFrom(...junkValues),
        async (name, sample, path, junk) => {
          const strategy = strategyOf(name);
          const broken = {
            ...(mutate(sample, path, junk) as JsonObject),
            metadata: { ...sample.metadata },
          };
          const object = broken as unknown as KubeObject;
          const old = cloneJson(object);
          strategy.applyDefaults?.(object);
          strategy.prepareForCreate?.(object, contextOf());
          const errors = [
            ...(strategy.validate?.(object) ?? []),
            ...(strategy.validateCreate?.(object) ?? []),
          ];
          try {
            await strategy.allocate?.(object, undefined, contextOf());
          } catch (error) {
            expect(error).toBeInstanceOf(ApiError);
          }
          strategy.allocations?.(object);
          strategy.warnings?.(object, undefined, defaultRelease);
          strategy.prepareForUpdate?.(object, old, contextOf());
          errors.push(...(strategy.validateUpdate?.(object, old) ?? []));
          errors.push(...(strategy.validateStatusUpdate?.(object, old) ?? []));
          strategy.graceSeconds?.(object, undefined);
          for (const error of errors) expect(typeof error.message).toBe('string');
        },
      ),
      { numRuns: 3000 },
    );
  });
});

// A request body can hold half a million `{}` items, so their number is limited before defaulting.
describe('empty list items', () => {
  const items = (count: number): JsonObject[] => Array.from({ length: count }, () => ({}));

  const withDefaults = (kind: string, plural: string, spec: JsonObject) => () => {
    strategyOf(plural).applyDefaults?.(objectOf(kind, 'a', { spec }));
  };

  describe('rejects objects that would exceed the storage limit after defaulting', () => {
    it('too many containers', () => {
      const spec = (count: number) => ({ initContainers: items(count) });
      expect(withDefaults('Pod', 'pods', spec(10_000))).not.toThrow();
      expect(withDefaults('Pod', 'pods', spec(10_001))).toThrow('too large');
      const template = { spec: spec(10_001) };
      expect(withDefaults('Deployment', 'deployments.apps', { template })).toThrow('too large');
    });

    it('too many volumeClaimTemplates in a StatefulSet', () => {
      const spec = { volumeClaimTemplates: items(10_001) };
      expect(withDefaults('StatefulSet', 'statefulsets.apps', spec)).toThrow('too large');
    });

    it('too many names in a ResourceList', () => {
      const overhead = Object.fromEntries(items(50_001).map((_, at) => [`a/${at}`, '1']));
      expect(withDefaults('Pod', 'pods', { overhead })).toThrow('too large');
    });
  });

  it('limits the number of warnings for unnamed imagePullSecrets', () => {
    const warnings = schedulingWarnings({ imagePullSecrets: items(10_000) }, 'spec');
    expect(warnings.length).toBeLessThanOrEqual(2 * maxWarnings);
    expect(warnings).toContain('spec.imagePullSecrets[0].name: invalid empty name ""');
  });
});
