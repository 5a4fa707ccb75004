// Finds the Flux and Argo CD objects among a project's manifests, and renders what each one
// delivers: the manifests or the Helm release that its controller would apply. That is recursive.
// For example, a Flux Kustomization may deliver a HelmRelease, which delivers a chart. follow.ts
// applies the results.
//
// The manifests are read from `trial.origins`, which lists every manifest of the run in order.
import { getObject, getObjects } from '../../../apiserver/apimachinery/field-accessors.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { groupKindOf, isKind } from '../../recorder.js';
import { describeObject, type ObjectName } from '../../report.js';
import { argoApplication, argoApplicationSet } from './argo-application.js';
import type { Delivery, GitOpsContext, GitOpsKind } from './delivery.js';
import { NotRendered } from './not-rendered.js';
import { fluxHelmRelease } from './flux-helm-release.js';
import { fluxKustomization } from './flux-kustomization.js';
import { targetOf } from './flux-sources.js';

const kinds = [fluxKustomization, fluxHelmRelease, argoApplication, argoApplicationSet];

export const gitOpsKindOf = (object: KubeObject): GitOpsKind | undefined =>
  kinds.find((kind) => isKind(kind, groupKindOf(object)));

/** The result of following one Flux or Argo CD object. */
export interface FollowedObject extends Delivery {
  readonly object: ObjectName;
  readonly targetNamespace: string;
  /** The fields of its `spec` that have no effect here. */
  readonly unusedFields: readonly string[];
}

export class Collector {
  /** By the object's kind, namespace and name. A retry replaces the earlier outcome. */
  readonly #outcomes = new Map<string, FollowedObject>();
  /** The objects that are loaded or being loaded. Skipping them breaks dependency cycles. */
  readonly #visited = new Set<string>();
  readonly #context: GitOpsContext;
  readonly #start: number;

  /** `start` is the index in `trial.origins` of the project's first manifest. */
  constructor(context: GitOpsContext, start: number) {
    this.#context = context;
    this.#start = start;
  }

  get outcomes(): FollowedObject[] {
    return [...this.#outcomes.values()];
  }

  /** Resolves to the deliveries that are new since the last call, each after its dependencies. */
  async collect(): Promise<FollowedObject[]> {
    const found: FollowedObject[] = [];
    let count: number;
    // An object may need a source or values that a later one delivers, so it is tried again.
    do {
      count = found.length;
      const failed = new Set<string>();
      await this.#visitAll(this.#start, found, failed);
      for (const label of failed) this.#visited.delete(label);
    } while (found.length > count);
    return found;
  }

  async #visitAll(start: number, found: FollowedObject[], failed: Set<string>): Promise<void> {
    for (const object of this.#context.trial.origins.listManifests(start))
      await this.#visit(object, found, failed);
  }

  async #visit(object: KubeObject, found: FollowedObject[], failed: Set<string>): Promise<void> {
    const reader = gitOpsKindOf(object);
    if (reader === undefined) return;
    const { trial } = this.#context;
    const { namespace, name = '' } = object.metadata;
    const objectName = { apiVersion: object.apiVersion, kind: object.kind, namespace, name };
    const label = describeObject(objectName);
    if (this.#visited.has(label)) return;
    this.#visited.add(label);
    for (const reference of getObjects(object, 'spec', 'dependsOn')) {
      const target = targetOf(reference, object);
      // An object that only an old version has does not count.
      const dependency = trial.origins
        .listManifests(this.#start)
        .find(
          ({ kind, metadata }) =>
            kind === object.kind &&
            metadata.name === target.name &&
            metadata.namespace === target.namespace,
        );
      if (dependency !== undefined) await this.#visit(dependency, found, failed);
    }

    // A Kustomization may have delivered a patched version of the object in the meantime.
    const latest = trial.origins.findManifest(objectName) ?? object;
    const delivery = await reader.load(latest, this.#context).catch((error: unknown): Delivery => {
      if (!(error instanceof NotRendered)) throw error;
      failed.add(label);
      return { locations: [], manifests: [], errors: [], omissions: [error] };
    });
    const fields =
      delivery.locations.length === 0 ? [] : Object.keys(getObject(latest, 'spec') ?? {});
    const outcome = {
      ...delivery,
      object: objectName,
      targetNamespace: reader.targetNamespaceOf(latest),
      unusedFields: fields.filter((field) => !reader.knownFields.includes(field)),
    };
    this.#outcomes.set(label, outcome);
    if (failed.has(label)) return;
    found.push(outcome);
    const firstDelivered = trial.origins.count;
    for (const { object: manifest, position } of delivery.manifests)
      trial.origins.add(manifest, position, trial.settings.namespace);
    await this.#visitAll(firstDelivered, found, failed);
  }
}
