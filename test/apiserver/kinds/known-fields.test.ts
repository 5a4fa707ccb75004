// A validator for a misspelled field would never fail. To catch that, every kind validates proxy
// objects that record reads of fields that are not in the schema.
import { readFileSync } from 'node:fs';
import { expect, it } from '@jest/globals';
import { builtInResources } from '../../../apiserver/kinds/built-in-resources.js';
import type { Json, JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.js';
import { kinds } from '../../support/kinds.js';

/** Expected unknown fields: these types share a validator with a type that has the field. */
const shared = [
  'HorizontalPodAutoscalerSpec.behavior',
  'HorizontalPodAutoscalerSpec.metrics',
  'JobStatus.collisionCount',
  'PodDisruptionBudgetStatus.collisionCount',
  'ReplicaSetStatus.collisionCount',
  'ReplicationControllerStatus.collisionCount',
  'ReplicationControllerStatus.terminatingReplicas',
  'Role.aggregationRule',
  'VolumeDevice.mountPath',
  'VolumeMount.devicePath',
];

const file = new URL('../../../../schemas/kubernetes-types.json', import.meta.url);
const { definitions } = JSON.parse(readFileSync(file, 'utf8')) as {
  definitions: Record<string, SchemaNode>;
};
const maxDepth = 14;
const sampleStrings = ['a', 'Local', 'ClientIP', 'Indexed', 'LoadBalancer'];

/** Generates pseudo-random objects of a type, with about half of the fields set. */
class ObjectGenerator {
  readonly unknown = new Set<string>();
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
    const known = new Set<string | symbol>([...Object.keys(properties), 'toJSON']);
    return new Proxy(object, {
      get: (target, field) => {
        if (typeof field === 'string' && !known.has(field) && !(field in target))
          this.unknown.add(`${type.split('.').pop() ?? ''}.${field}`);
        return Reflect.get(target, field) as unknown;
      },
    });
  }
}

it('no validator reads a field that is not in the schema', () => {
  const generator = new ObjectGenerator();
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
  expect([...generator.unknown].sort()).toEqual(shared);
});
