// The scheduler's totals per Node, updated one Pod at a time so that scheduling scans no Pods. They
// include Pods whose binding is still in flight.
import { controllerOf, type Pod } from '../../apiserver/kinds/objects.ts';
import { containersOf } from '../behaviors/plan.ts';
import { reservedRequestsOf, type Amounts } from '../resources.ts';

export type Counts = Map<string, number>;

export function increment(counts: Counts, key: string, by: number): void {
  const count = (counts.get(key) ?? 0) + by;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}

export interface NodeLoad {
  /** The sum of the requests, including `pods`. */
  readonly requested: Counts;
  /** The number of Pods by the UID of their controller. */
  readonly replicas: Counts;
  /** Host ports, as `protocol/port` and as `protocol/port/address`. */
  readonly ports: Counts;
}

export interface Placement {
  readonly pod: Pod;
  readonly nodeName: string;
  readonly requests: Amounts;
}

export const hostPortsOf = (pod: Pod): { readonly port: string; readonly address: string }[] =>
  containersOf(pod)
    .flatMap(([{ ports = [] }, role]) => (role === 'init' ? [] : ports))
    .filter(({ hostPort = 0 }) => hostPort > 0)
    .map(({ protocol = 'TCP', hostPort = 0, hostIP = '0.0.0.0' }) => ({
      port: `${protocol}/${hostPort}`,
      address: hostIP,
    }));

interface Counter {
  readonly matches: (pod: Pod) => boolean;
  readonly byNode: Counts;
}

/** Each counter costs a match per placement, so only the recently used ones are kept. */
const maxCounters = 64;

export class Placements {
  /** The Pods whose required anti-affinity can keep other Pods away. */
  readonly withAntiAffinity = new Set<Placement>();
  readonly #byUid = new Map<string, Placement>();
  readonly #loads = new Map<string, NodeLoad>();
  readonly #counters = new Map<string, Counter>();

  /** Records that a Pod is on a Node, in place of any earlier record of it. */
  place(pod: Pod, nodeName: string): void {
    const { uid, generation } = pod.metadata;
    const old = this.#byUid.get(uid);
    // Only a change to the spec, which increments the generation, starts a resize.
    const requests = old !== undefined && generation === 1 ? old.requests : reservedRequestsOf(pod);
    this.release(pod);
    const placement = { pod, nodeName, requests };
    this.#byUid.set(uid, placement);
    if (pod.spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution)
      this.withAntiAffinity.add(placement);
    this.#count(placement, 1);
  }

  /** Returns true if the Pod had a placement. */
  release({ metadata: { uid } }: Pod): boolean {
    const placement = this.#byUid.get(uid);
    if (placement === undefined) return false;
    this.#byUid.delete(uid);
    this.withAntiAffinity.delete(placement);
    this.#count(placement, -1);
    return true;
  }

  loadOf(nodeName: string): NodeLoad {
    let load = this.#loads.get(nodeName);
    if (load === undefined)
      this.#loads.set(
        nodeName,
        (load = { requested: new Map(), replicas: new Map(), ports: new Map() }),
      );
    return load;
  }

  /** Counts the matching Pods on each Node. `id` must identify what `matches` selects. */
  countByNode(id: string, matches: (pod: Pod) => boolean): ReadonlyMap<string, number> {
    let counter = this.#counters.get(id);
    if (counter === undefined) {
      counter = { matches, byNode: new Map() };
      for (const { pod, nodeName } of this.#byUid.values())
        if (matches(pod)) increment(counter.byNode, nodeName, 1);
    }
    // Reinsertion keeps the map in least recently used order.
    this.#counters.delete(id);
    this.#counters.set(id, counter);
    const [oldest = ''] = this.#counters.keys();
    if (this.#counters.size > maxCounters) this.#counters.delete(oldest);
    return counter.byNode;
  }

  /** Must be called when a namespace changes, because `matches` may depend on its labels. */
  clearCounters(): void {
    this.#counters.clear();
  }

  #count({ pod, nodeName, requests }: Placement, sign: 1 | -1): void {
    const { requested, replicas, ports } = this.loadOf(nodeName);
    increment(requested, 'pods', sign);
    for (const [name, amount] of requests) increment(requested, name, sign * amount);
    increment(replicas, controllerOf(pod)?.uid ?? '', sign);
    for (const { port, address } of hostPortsOf(pod)) {
      increment(ports, port, sign);
      increment(ports, `${port}/${address}`, sign);
    }
    for (const { matches, byNode } of this.#counters.values())
      if (matches(pod)) increment(byNode, nodeName, sign);
  }
}
