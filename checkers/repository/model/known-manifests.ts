// The manifests of one cluster, in which a Flux or Argo CD object finds its sources and values.
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { append } from '../../../runtime/collections/collections.ts';
import { groupKindOf } from '../../group-kind.ts';
import type { ObjectName } from '../../report.ts';
import type { Position, Target } from './rendering.ts';

/** A manifest that the project has supplied, and the file and line that it came from. */
export interface Origin {
  /** Its namespace is always filled in, even if its kind is cluster-scoped. */
  readonly manifest: KubeObject;
  readonly position: Position | undefined;
  /** True if this origin belongs to an earlier version of the project. */
  isSuperseded?: boolean;
}

export class KnownManifests {
  /** The oldest origin comes first. */
  readonly #all: Origin[] = [];
  /** The same origins in the same order, by a key such as `Deployment/web`. */
  readonly #byName = new Map<string, Origin[]>();

  readonly #byKind = new Map<string, Origin[]>();

  /** A later manifest of an object takes the place of an earlier one, as it does in the cluster. */
  add(manifest: KubeObject, position: Position | undefined, defaultNamespace = 'default'): void {
    const { name = '', namespace } = manifest.metadata;
    const metadata = { ...manifest.metadata, namespace: namespace || defaultNamespace };
    const origin = { manifest: { ...manifest, metadata }, position };
    this.#all.push(origin);
    append(this.#byKind, manifest.kind, origin);
    append(this.#byName, `${manifest.kind}/${name}`, origin);
  }

  /** The number of manifests so far. A caller notes it, to list later what a step has added. */
  get count(): number {
    return this.#all.length;
  }

  /** Returns the manifests that were added between two values of `count`. */
  listManifests(start?: number, end?: number): KubeObject[] {
    return this.#all.slice(start, end).map(({ manifest }) => manifest);
  }

  /** Like `listManifests`, for one kind of any API group. */
  listManifestsOf(kind: string): readonly KubeObject[] {
    return (this.#byKind.get(kind) ?? []).map(({ manifest }) => manifest);
  }

  /** Marks the manifests between two values of `count`. They still give the source of a finding. */
  supersede(start: number, end: number): void {
    for (const origin of this.#all.slice(start, end)) origin.isSuperseded = true;
  }

  /** Returns the manifests of `-f` and of the version that is being installed. */
  listCurrentManifests(): KubeObject[] {
    return this.#all.filter(({ isSuperseded }) => !isSuperseded).map(({ manifest }) => manifest);
  }

  /** Like `listCurrentManifests`, for one kind of any API group. */
  listCurrentManifestsOf(kind: string): KubeObject[] {
    const origins = this.#byKind.get(kind) ?? [];
    return origins.filter(({ isSuperseded }) => !isSuperseded).map(({ manifest }) => manifest);
  }

  /** Finds one of the current manifests. */
  findManifest(target: Target): KubeObject | undefined {
    const origin = this.findOrigin(target);
    return origin?.isSuperseded === true ? undefined : origin?.manifest;
  }

  /** Returns the first manifest in a namespace. */
  protected findFirstIn(namespace: string): Origin | undefined {
    return this.#all.find(({ manifest }) => manifest.metadata.namespace === namespace);
  }

  /** Returns the newest origin. A `Target` has no `apiVersion`, so it matches in any API group. */
  protected findOrigin(object: ObjectName | Target | undefined): Origin | undefined {
    if (object === undefined) return undefined;
    const isSameGroup = ({ manifest }: Origin): boolean =>
      !('apiVersion' in object) || groupKindOf(manifest).group === groupKindOf(object).group;
    const isSameNamespace = ({ manifest }: Origin): boolean =>
      object.namespace === undefined || object.namespace === manifest.metadata.namespace;
    const candidates = this.#byName.get(`${object.kind}/${object.name}`) ?? [];
    return candidates.findLast((origin) => isSameGroup(origin) && isSameNamespace(origin));
  }
}
