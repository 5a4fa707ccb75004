// Remembers the manifest and the file of each object of a run, so that a finding can name its source,
// and the manifest's `frontdesk.test/ignore` annotation can suppress the finding. For example, a
// finding about the Pod web-5d9c-x2x gets the file of the Deployment web. The manifests include
// those that the server has rejected.
//
// A problem's `object` is the one that has the problem, and its `target` is one that it refers to.
import { join } from 'node:path';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { groupKindOf } from '../../group-kind.ts';
import { findKustomizationFile } from '../../repository/kustomize/program.ts';
import type { ClusterRecorder } from '../../live/recorder.ts';
import type { ObjectName, Source } from '../../report.ts';
import { KnownManifests, type Origin } from '../../repository/model/known-manifests.ts';
import { toSource } from '../../repository/model/rendering.ts';
import { chartPathOf } from '../../repository/model/project-format.ts';
import { ignorableNames } from '../rules/all-rules.ts';
import type { RuleProblem } from '../rules/rule.ts';
import { readIgnoreAnnotation } from '../rules/shared/ignore-annotation.ts';
import type { IgnorePattern } from '../rules/shared/ignore-pattern.ts';
import { findRoot, nameOf, toEntry, type Entry } from '../snapshot/snapshot.ts';

/** Returns a project's Chart.yaml or kustomization.yaml, or else the project, if it is one file. */
export function mainFileOf(path: string | undefined): Source | undefined {
  if (path === undefined) return undefined;
  const chartFile = toSource({ file: join(chartPathOf(path), 'Chart.yaml') });
  return chartFile ?? toSource({ file: findKustomizationFile(path) ?? path });
}

export class Origins extends KnownManifests {
  readonly #recorder: ClusterRecorder;

  constructor(recorder: ClusterRecorder) {
    super();
    this.#recorder = recorder;
  }

  /**
   * Returns the file and line for a problem. A missing Namespace has no manifest, so it gets those
   * of the first object in that namespace.
   */
  sourceOf({ object, target }: Pick<RuleProblem, 'object' | 'target'>): Source | undefined {
    if (object !== undefined) return toSource(this.#findOwnOrOwnersOrigin(object)?.position);
    if (target?.kind !== 'Namespace') return toSource(this.findOrigin(target)?.position);
    return toSource(this.findFirstIn(target.name)?.position);
  }

  /** Returns the patterns in the ignore annotations of a problem's object and of its target. */
  patternsOf({ object, target }: Pick<RuleProblem, 'object' | 'target'>): IgnorePattern[] {
    const manifests = [
      object && this.findOwnOrOwnersManifest(object),
      this.findOrigin(target)?.manifest,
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
    const own = this.findOrigin(object);
    if (own !== undefined) return own;
    const owner = this.#findSelfOrOwner(object);
    return owner && this.findOrigin(nameOf(owner));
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
