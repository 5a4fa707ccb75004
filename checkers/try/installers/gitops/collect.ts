// Finds the Flux and Argo CD objects among a project's manifests, and renders what each one
// delivers: the manifests or the Helm release that its controller would apply. That is recursive.
// For example, a Flux Kustomization may deliver a HelmRelease, which delivers a chart. follow.ts
// applies the results. To "follow" an object is to try to render it, which may fail.
//
// The manifests are read from `trial.origins`, which lists every manifest of the run in order.
import { getObject, getObjects } from '../../../../apiserver/apimachinery/field-accessors.js';
import type { KubeObject } from '../../../../apiserver/apimachinery/kube-object.js';
import { groupKindOf, isKind } from '../../../recorder.js';
import { describeObject, type ObjectName } from '../../../report.js';
import { argoApplication, argoApplicationSet } from './argo-application.js';
import type { Delivery, GitOpsContext, GitOpsKind } from './delivery.js';
import { fluxHelmRelease } from './flux-helm-release.js';
import { fluxKustomization } from './flux-kustomization.js';
import { targetOf } from './flux-sources.js';
import { NotRendered } from './not-rendered.js';

const gitOpsKinds = [fluxKustomization, fluxHelmRelease, argoApplication, argoApplicationSet];

export const gitOpsKindOf = (object: KubeObject): GitOpsKind | undefined =>
  gitOpsKinds.find((kind) => isKind(kind, groupKindOf(object)));

/** The outcome for one Flux or Argo CD object: what it delivers, or why it was not rendered. */
export interface FollowedObject extends Delivery {
  readonly object: ObjectName;
  readonly targetNamespace: string;
  /** The fields of its `spec` that have no effect here. */
  readonly unusedFields: readonly string[];
}

/** The results of one pass over the project's manifests. */
interface Pass {
  readonly rendered: FollowedObject[];
  /** The keys of the objects that could not be rendered, which the next pass tries again. */
  readonly failedKeys: Set<string>;
}

export class Collector {
  /** A key has the object's kind, namespace and name. A retry replaces the earlier outcome. */
  readonly #outcomes = new Map<string, FollowedObject>();
  /**
   * The objects that `#visit` skips: those that are rendered, those that have failed in the current
   * pass, and those whose visit is under way, which breaks dependency cycles.
   */
  readonly #visitedKeys = new Set<string>();
  readonly #context: GitOpsContext;
  readonly #projectStartIndex: number;

  /** `projectStartIndex` is the index in `trial.origins` of the project's first manifest. */
  constructor(context: GitOpsContext, projectStartIndex: number) {
    this.#context = context;
    this.#projectStartIndex = projectStartIndex;
  }

  get outcomes(): FollowedObject[] {
    return [...this.#outcomes.values()];
  }

  /** Renders the objects not yet rendered, and returns them, each after its dependencies. */
  async collect(): Promise<FollowedObject[]> {
    const rendered: FollowedObject[] = [];
    // An object may need a source or values that a later one delivers, so the passes repeat until
    // one renders nothing new.
    for (;;) {
      const pass: Pass = { rendered: [], failedKeys: new Set() };
      await this.#visitFrom(this.#projectStartIndex, pass);
      // Forgetting the failed objects lets the next pass, or the next call, try them again.
      for (const key of pass.failedKeys) this.#visitedKeys.delete(key);
      if (pass.rendered.length === 0) return rendered;
      rendered.push(...pass.rendered);
    }
  }

  async #visitFrom(firstIndex: number, pass: Pass): Promise<void> {
    for (const object of this.#context.trial.origins.listManifests(firstIndex))
      await this.#visit(object, pass);
  }

  /** Renders the object's dependencies, then the object, and then the objects that it delivers. */
  async #visit(object: KubeObject, pass: Pass): Promise<void> {
    const gitOpsKind = gitOpsKindOf(object);
    if (gitOpsKind === undefined) return;
    const { trial } = this.#context;
    const { namespace, name = '' } = object.metadata;
    const objectName = { apiVersion: object.apiVersion, kind: object.kind, namespace, name };
    const key = describeObject(objectName);
    if (this.#visitedKeys.has(key)) return;
    this.#visitedKeys.add(key);
    await this.#visitDependencies(object, pass);

    // A Kustomization may have delivered a patched version of the object in the meantime.
    const latest = trial.origins.findManifest(objectName) ?? object;
    const { delivery, hasFailed } = await this.#render(latest, gitOpsKind);
    // `locations` are the paths in the repository that were rendered.
    const hasRenderedSource = delivery.locations.length > 0;
    const outcome = {
      ...delivery,
      object: objectName,
      targetNamespace: gitOpsKind.targetNamespaceOf(latest),
      unusedFields: hasRenderedSource ? listUnusedFields(latest, gitOpsKind) : [],
    };
    this.#outcomes.set(key, outcome);
    if (hasFailed) {
      pass.failedKeys.add(key);
      return;
    }
    pass.rendered.push(outcome);
    await this.#visitDelivered(delivery, pass);
  }

  /** An object that cannot be rendered gets an empty delivery, with the reason in `omissions`. */
  #render(
    object: KubeObject,
    gitOpsKind: GitOpsKind,
  ): Promise<{ delivery: Delivery; hasFailed: boolean }> {
    return gitOpsKind
      .load(object, this.#context)
      .then((delivery) => ({ delivery, hasFailed: false }))
      .catch((error: unknown) => {
        if (!(error instanceof NotRendered)) throw error;
        const delivery = { locations: [], manifests: [], errors: [], omissions: [error] };
        return { delivery, hasFailed: true };
      });
  }

  /** Appends the delivered manifests to `trial.origins`, and visits them in turn. */
  async #visitDelivered(delivery: Delivery, pass: Pass): Promise<void> {
    const { trial } = this.#context;
    const firstDeliveredIndex = trial.origins.count;
    for (const { object: manifest, position } of delivery.manifests)
      trial.origins.add(manifest, position, trial.settings.namespace);
    await this.#visitFrom(firstDeliveredIndex, pass);
  }

  /** Flux's `dependsOn` names objects of the same kind. */
  async #visitDependencies(object: KubeObject, pass: Pass): Promise<void> {
    for (const reference of getObjects(object, 'spec', 'dependsOn')) {
      const { name, namespace } = targetOf(reference, object);
      // Earlier manifests are left out, because they may belong to the project's old version.
      const manifests = this.#context.trial.origins.listManifests(this.#projectStartIndex);
      const dependency = manifests.find(
        ({ kind, metadata }) =>
          kind === object.kind && metadata.name === name && metadata.namespace === namespace,
      );
      if (dependency !== undefined) await this.#visit(dependency, pass);
    }
  }
}

const listUnusedFields = (object: KubeObject, { knownFields }: GitOpsKind): string[] =>
  Object.keys(getObject(object, 'spec') ?? {}).filter((field) => !knownFields.includes(field));
