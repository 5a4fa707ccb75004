// Works out which deliveries must come before which. A delivery follows the one that has its Flux or
// Argo CD object, and starts only when those of its `dependsOn` are ready.
// https://fluxcd.io/flux/components/kustomize/kustomizations/#dependencies
import { getString } from '../../../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { isCrd, isNamespace } from '../../../../../client/apply/apply-order.ts';
import { append, closureOf, getOrCompute } from '../../../../../runtime/collections/collections.ts';
import { groupKindOf, type GroupKind } from '../../../../group-kind.ts';
import { describeObject } from '../../../../report.ts';
import type { Target } from '../../../rules/rule.ts';
import type { Delivery } from '../../../../repository/model/delivery.ts';

/** A CRD or a Namespace that one delivery needs, and another one has. */
export interface Need {
  readonly provider: Delivery;
  readonly definition: KubeObject;
}

export const definedKindOf = (crd: KubeObject): GroupKind => ({
  group: getString(crd, 'spec', 'group'),
  kind: getString(crd, 'spec', 'names', 'kind'),
});

export const namespaceObject = (name: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name },
});

export const targetOfObject = ({ kind, metadata }: KubeObject): Target => ({
  kind,
  namespace: metadata.namespace,
  name: metadata.name ?? '',
});

const keyOfKind = ({ group, kind }: GroupKind): string => `${group}/${kind}`;

/** The key of a kind has a slash, which that of a Namespace cannot have. */
const keyOfDefinition = (object: KubeObject): string =>
  isCrd(object) ? keyOfKind(definedKindOf(object)) : (object.metadata.name ?? '');

export class DeliveryGraph {
  readonly all: readonly Delivery[];
  readonly #byTarget: ReadonlyMap<string, Delivery>;
  readonly #definitions = new Map<string, Need[]>();
  readonly #needs = new Map<Delivery, Need[][]>();
  readonly #awaited = new Map<Delivery, Delivery[]>();
  readonly #predecessors = new Map<Delivery, Set<Delivery>>();

  constructor(all: readonly Delivery[]) {
    this.all = all;
    this.#byTarget = new Map(all.map((it) => [describeObject(it.object), it]));
    const define = (provider: Delivery, definition: KubeObject): void => {
      append(this.#definitions, keyOfDefinition(definition), { provider, definition });
    };
    for (const provider of all)
      for (const object of provider.objects)
        if (isCrd(object) || isNamespace(object)) define(provider, object);
    // A Namespace's own manifest comes first, because it may have labels such as those of Pod Security.
    for (const provider of all) {
      const name = provider.createdNamespace;
      if (name !== undefined && !this.#definitions.has(name))
        define(provider, namespaceObject(name));
    }
  }

  /** An object that the project lacks is left out, because the user's cluster may have it. */
  #find(targets: readonly Target[]): Delivery[] {
    return targets.flatMap((target) => this.#byTarget.get(describeObject(target)) ?? []);
  }

  dependenciesOf(delivery: Delivery): Delivery[] {
    return this.#find(delivery.policy.dependencies);
  }

  /** Returns the objects that must be healthy before the delivery is ready. */
  healthChecksOf({ policy: { awaited, ignoresJobs }, objects }: Delivery): readonly Target[] {
    if (awaited !== 'all') return awaited;
    return objects.filter(({ kind }) => ignoresJobs !== true || kind !== 'Job').map(targetOfObject);
  }

  /** Returns the delivery's dependencies, and the deliveries for whose health those wait. */
  awaitedBy(delivery: Delivery): readonly Delivery[] {
    // Helm does not wait for the Flux objects in a chart.
    const next = (it: Delivery) => (it.release ? [] : this.#find(this.healthChecksOf(it)));
    return this.#awaited.getOrInsertComputed(delivery, () => [
      ...closureOf(this.dependenciesOf(delivery), next),
    ]);
  }

  /** Whether `first` must be applied before `second`. In a cycle, a delivery precedes itself. */
  precedes(first: Delivery, second: Delivery): boolean {
    const before = (it: Delivery) => [...this.awaitedBy(it), ...(it.parent ? [it.parent] : [])];
    const predecessors = getOrCompute(this.#predecessors, second, () =>
      closureOf(before(second), before),
    );
    return predecessors.has(first);
  }

  /** Returns each group of deliveries that wait for one another. */
  findCycles(): Delivery[][] {
    const cycles: Delivery[][] = [];
    for (const delivery of this.all) {
      if (!this.precedes(delivery, delivery)) continue;
      const cycle = cycles.find(
        ([first]) => first && this.precedes(first, delivery) && this.precedes(delivery, first),
      );
      if (cycle === undefined) cycles.push([delivery]);
      else cycle.push(delivery);
    }
    return cycles;
  }

  /** Returns, for each CRD and Namespace that the delivery needs from others, those that have it. */
  needsOf(delivery: Delivery): Need[][] {
    return getOrCompute(this.#needs, delivery, () => this.#findNeeds(delivery));
  }

  #findNeeds(delivery: Delivery): Need[][] {
    const keys = new Set([
      ...delivery.objects.map((it) => keyOfKind(groupKindOf(it))),
      ...delivery.objects.map(({ metadata }) => metadata.namespace ?? ''),
      delivery.release?.namespace ?? '',
    ]);
    return [...keys]
      .map((key) => this.#definitions.get(key) ?? [])
      .filter((needs) => needs.length > 0 && needs.every(({ provider }) => provider !== delivery));
  }
}
