// Remembers the manifest and the file of each object of a run, so that a finding can name its source,
// and the manifest's `frontdesk.test/ignore` annotation can suppress the finding. For example, a
// finding about the Pod web-5d9c-x2x gets the file of the Deployment web. The manifests include
// those that the server has rejected.
//
// A problem's `object` is the one that has the problem, and its `target` is one that it refers to.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { FilePosition } from '../../../apiserver/apimachinery/manifest-reader.js';
import { append } from '../../append.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { findKustomizationFile } from '../../repository/kustomize/program.js';
import { groupKindOf, type ClusterRecorder } from '../../live/recorder.js';
import type { ObjectName, Source } from '../../report.js';
import { portablePath } from '../../repository/root.js';
import { chartPathOf } from '../input/sources.js';
import { ignorableNames } from '../rules/all-rules.js';
import type { RuleProblem, Target } from '../rules/rule.js';
import { readIgnoreAnnotation } from '../rules/shared/ignore-annotation.js';
import type { IgnorePattern } from '../rules/shared/ignore-pattern.js';
import { findRoot, nameOf, toEntry, type Entry } from '../snapshot/snapshot.js';

/** `template` is set if the position only declares the pulled chart that has this template. */
export type Position = FilePosition & Pick<Source, 'template'>;

/** Returns nothing for an input that the user cannot open later: standard input, a pipe or a URL. */
export function toSource(position: Position | undefined): Source | undefined {
  if (position === undefined) return undefined;
  const { file, line, template } = position;
  if (!fallBackOnError(false, () => statSync(file).isFile())) return undefined;
  return {
    file: portablePath('.', file),
    ...(line !== undefined && { line }),
    ...(template !== undefined && { template }),
  };
}

/** Returns a project's Chart.yaml or kustomization.yaml, or else the project, if it is one file. */
export function mainFileOf(path: string | undefined): Source | undefined {
  if (path === undefined) return undefined;
  const chartFile = toSource({ file: join(chartPathOf(path), 'Chart.yaml') });
  return chartFile ?? toSource({ file: findKustomizationFile(path) ?? path });
}

/** A manifest that the project has supplied, and the file and line that it came from. */
interface Origin {
  /** Its namespace is always filled in, even if its kind is cluster-scoped. */
  readonly manifest: KubeObject;
  readonly position: Position | undefined;
  /** True if this origin belongs to an earlier version of the project. */
  isSuperseded?: boolean;
}

export class Origins {
  readonly #recorder: ClusterRecorder;
  /** The oldest origin comes first. */
  readonly #all: Origin[] = [];
  /** The same origins in the same order, by a key such as `Deployment/web`. */
  readonly #byName = new Map<string, Origin[]>();

  constructor(recorder: ClusterRecorder) {
    this.#recorder = recorder;
  }

  /** A later manifest of an object takes the place of an earlier one, as it does in the cluster. */
  add(manifest: KubeObject, position: Position | undefined, defaultNamespace = 'default'): void {
    const { name = '', namespace } = manifest.metadata;
    const metadata = { ...manifest.metadata, namespace: namespace || defaultNamespace };
    const origin = { manifest: { ...manifest, metadata }, position };
    this.#all.push(origin);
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

  /** Marks the manifests between two values of `count`. They still give the source of a finding. */
  supersede(start: number, end: number): void {
    for (const origin of this.#all.slice(start, end)) origin.isSuperseded = true;
  }

  /** Returns the manifests of `-f` and of the version that is being installed. */
  listCurrentManifests(): KubeObject[] {
    return this.#all.filter(({ isSuperseded }) => !isSuperseded).map(({ manifest }) => manifest);
  }

  /** Finds one of the current manifests. */
  findManifest(target: Target): KubeObject | undefined {
    const origin = this.#findOrigin(target);
    return origin?.isSuperseded === true ? undefined : origin?.manifest;
  }

  /**
   * Returns the file and line for a problem. A missing Namespace has no manifest, so it gets those
   * of the first object in that namespace.
   */
  sourceOf({ object, target }: Pick<RuleProblem, 'object' | 'target'>): Source | undefined {
    if (object !== undefined) return toSource(this.#findOwnOrOwnersOrigin(object)?.position);
    if (target?.kind !== 'Namespace') return toSource(this.#findOrigin(target)?.position);
    const first = this.#all.find(({ manifest }) => manifest.metadata.namespace === target.name);
    return toSource(first?.position);
  }

  /** Returns the patterns in the ignore annotations of a problem's object and of its target. */
  patternsOf({ object, target }: Pick<RuleProblem, 'object' | 'target'>): IgnorePattern[] {
    const manifests = [
      object && this.findOwnOrOwnersManifest(object),
      this.#findOrigin(target)?.manifest,
    ];
    return manifests.flatMap((manifest) => readIgnoreAnnotation(manifest, ignorableNames).patterns);
  }

  /**
   * Returns the manifest of the object or of its owner, or else the stored object. The manifest
   * comes first, because the server may have rejected it.
   */
  findOwnOrOwnersManifest(object: ObjectName): KubeObject | undefined {
    return this.#findOwnOrOwnersOrigin(object)?.manifest ?? this.#findSelfOrOwner(object)?.object;
  }

  #findOwnOrOwnersOrigin(object: ObjectName): Origin | undefined {
    const own = this.#findOrigin(object);
    if (own !== undefined) return own;
    const owner = this.#findSelfOrOwner(object);
    return owner && this.#findOrigin(nameOf(owner));
  }

  /** Returns the newest origin. A `Target` has no `apiVersion`, so it matches in any API group. */
  #findOrigin(object: ObjectName | Target | undefined): Origin | undefined {
    if (object === undefined) return undefined;
    const isSameGroup = ({ manifest }: Origin): boolean =>
      !('apiVersion' in object) || groupKindOf(manifest).group === groupKindOf(object).group;
    const isSameNamespace = ({ manifest }: Origin): boolean =>
      object.namespace === undefined || object.namespace === manifest.metadata.namespace;
    const candidates = this.#byName.get(`${object.kind}/${object.name}`) ?? [];
    return candidates.findLast((origin) => isSameGroup(origin) && isSameNamespace(origin));
  }

  /** Returns the user's object that is or controls this one, such as the Deployment of a Pod. */
  #findSelfOrOwner(object: ObjectName): Entry | undefined {
    const entryByUid = (uid: string): Entry | undefined => {
      const record = this.#recorder.get(uid);
      return record && toEntry(record);
    };
    const record = this.#recorder.named(groupKindOf(object), object.namespace, object.name).at(-1);
    return findRoot(record && toEntry(record), entryByUid);
  }
}
