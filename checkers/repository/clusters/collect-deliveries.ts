// Finds the Flux and Argo CD objects among a project's manifests, and renders what each one
// delivers: the manifests or the Helm release that its controller would apply. That is recursive.
// For example, a Flux Kustomization may deliver a HelmRelease, which delivers a chart. Nothing is
// applied yet. To "follow" an object is to try to render it, which may fail.
//
// Each delivered manifest is added to `context.manifests`, where later objects find it.
import { getObject, getObjects } from '../../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { inParallel } from '../../../runtime/concurrency/in-parallel.ts';
import { groupKindOf, isKind } from '../../group-kind.ts';
import { describeObject } from '../../report.ts';
import type { Tree } from '../kustomize/tree.ts';
import { digestOf } from '../model/render-cache.ts';
import { argoApplication, argoApplicationSet } from '../argo/argo-application.ts';
import { fluxHelmRelease } from '../flux/flux-helm-release.ts';
import { fluxKustomization } from '../flux/flux-kustomization.ts';
import { fluxResourceSet } from '../flux/flux-resource-set.ts';
import {
  ancestryOf,
  maxParallelDeliveries,
  type Delivery,
  type DeliveryContent,
  type DeliveryContext,
  type FluxRelease,
  type GitOpsKind,
} from '../model/delivery.ts';
import { findFluxInstallation } from '../flux/flux-installation.ts';
import { NotRendered } from '../model/not-rendered.ts';
import { dependenciesOf, targetOf } from '../flux/flux-references.ts';
import type { RenderedManifest } from '../model/rendering.ts';

const maxNesting = 16;
const maxDeliveries = 5000;

const gitOpsKinds = [
  fluxKustomization,
  fluxHelmRelease,
  fluxResourceSet,
  argoApplication,
  argoApplicationSet,
];

export const gitOpsKindOf = (object: KubeObject): GitOpsKind | undefined =>
  gitOpsKinds.find((kind) => isKind(kind, groupKindOf(object)));

export interface CollectOptions {
  /** The index in `context.manifests` of the project's first manifest. */
  readonly firstIndex: number;
  /** The digests of a delivery take time, and serve only to compare two versions. */
  readonly omitsDigests?: boolean;
  /** Whether an object is not rendered, and gets an empty delivery. */
  readonly isLeftOut?: (found: Found) => boolean;
  /** Is called with each tree of an object before it is built. @throws NotRendered to prevent that. */
  readonly requireBuildable?: (tree: Tree, found: Found) => void;
  /** Is called before a rendering is used. @throws NotRendered to reject it. */
  readonly verify?: (key: string, content: DeliveryContent) => void;
  /** Resolves to the objects of a HelmRelease. Without it, they are not known. */
  readonly previewRelease?: (release: FluxRelease) => Promise<readonly RenderedManifest[]>;
  /** Is called with each outcome, before the objects that it delivers are rendered. */
  readonly onDelivery?: (delivery: Delivery, preview: readonly RenderedManifest[]) => void;
}

export interface Found extends Pick<
  Delivery,
  'key' | 'object' | 'kind' | 'parent' | 'declared' | 'manifest'
> {
  /** The number of rendered objects when its last attempt failed. */
  failedAtCount?: number;
}

const noContent: DeliveryContent = { locations: [], manifests: [], errors: [] };

/** Resolves to the outcome for each object. A parent comes before the objects that it delivers. */
export async function collectDeliveries(
  context: DeliveryContext,
  options: CollectOptions,
): Promise<Delivery[]> {
  const { manifests: known } = context;
  const found = new Map<string, Found>();
  const outcomes = new Map<string, Delivery>();
  const discover = (manifests: readonly KubeObject[], parent?: Delivery): void => {
    for (const manifest of manifests) {
      const kind = gitOpsKindOf(manifest);
      if (kind === undefined) continue;
      const { namespace, name = '' } = manifest.metadata;
      const object = { apiVersion: manifest.apiVersion, kind: manifest.kind, namespace, name };
      const key = describeObject(object);
      if (!found.has(key)) requireWithinLimits(key, parent, found.size);
      // A Kustomization may deliver a patched version of an object that is not yet rendered.
      found.set(key, {
        key,
        object,
        kind,
        parent,
        declared: manifest,
        ...found.get(key),
        manifest,
      });
    }
  };
  discover(known.listManifests(options.firstIndex));
  let renderedCount = 0;
  for (;;) {
    // An object may need a source or values that a later one delivers, so it is tried again.
    const open = [...found.values()].filter(({ key, failedAtCount }) =>
      failedAtCount === undefined ? !outcomes.has(key) : failedAtCount < renderedCount,
    );
    const batch = chooseBatch(open, context);
    if (batch.length === 0) return [...found.keys()].flatMap((key) => outcomes.get(key) ?? []);
    const countBefore = renderedCount;
    // An earlier batch may have delivered Flux itself.
    const flux = findFluxInstallation(known.listCurrentManifests());
    for (const [item, delivery] of await renderAll(batch, { ...context, flux }, options)) {
      const plain = toOutcome(item, delivery, context);
      const outcome = options.omitsDigests === true ? plain : withDigests(plain, context);
      outcomes.set(item.key, outcome);
      options.onDelivery?.(
        outcome,
        delivery instanceof NotRendered ? [] : (delivery.preview ?? []),
      );
      const current = found.get(item.key) ?? item;
      if (delivery instanceof NotRendered) current.failedAtCount = countBefore;
      else {
        delete current.failedAtCount;
        if (outcome.objects.length > 0) renderedCount += 1;
      }
      discover(outcome.objects, outcome);
    }
  }
}

export class DeliveryLimitError extends Error {
  /** The delivery that has exceeded the limit by what it delivers. */
  readonly parent: Delivery | undefined;

  constructor(message: string, parent: Delivery | undefined) {
    super(message);
    this.parent = parent;
  }
}

/** A Kustomization can deliver itself under a new name without end. */
function requireWithinLimits(key: string, parent: Delivery | undefined, count: number): void {
  if (ancestryOf(parent).length >= maxNesting)
    throw new DeliveryLimitError(
      `${key} is nested in ${maxNesting} other deliveries, which is the limit; does one deliver itself?`,
      parent,
    );
  if (count >= maxDeliveries)
    throw new DeliveryLimitError(
      `${key} exceeds the limit of ${maxDeliveries} deliveries in one project`,
      parent,
    );
}

/** Returns the objects to render next. Those that may still get an input from another one wait. */
function chooseBatch(open: readonly Found[], { manifests }: DeliveryContext): Found[] {
  const countMissingData = ({ manifest }: Found): number =>
    [
      ...getObjects(manifest, 'spec', 'valuesFrom'),
      ...getObjects(manifest, 'spec', 'postBuild', 'substituteFrom'),
    ].filter((it) => manifests.findManifest(targetOf(it, manifest)) === undefined).length;
  const untried = open.filter(({ failedAtCount }) => failedAtCount === undefined);
  const complete = untried.filter((it) => countMissingData(it) === 0);
  const candidates = [
    // The Kustomization of `flux bootstrap` may patch the objects beside it.
    complete.filter(
      ({ kind, object }) => kind === fluxKustomization && object.name === 'flux-system',
    ),
    complete,
    open.filter(({ failedAtCount }) => failedAtCount !== undefined),
  ];
  return candidates.find((it) => it.length > 0) ?? chooseIncomplete(untried, countMissingData);
}

/**
 * Each of these objects lacks a ConfigMap or a Secret, which another of them may deliver. Returns
 * those that are the least likely to be waiting for that.
 */
function chooseIncomplete(all: Found[], countMissingData: (item: Found) => number): Found[] {
  const prefer = (items: Found[], isPreferred: (item: Found) => boolean): Found[] =>
    items.some(isPreferred) ? items.filter(isPreferred) : items;
  const keys = new Set(all.map(({ key }) => key));
  const isIndependent = ({ manifest }: Found): boolean =>
    !dependenciesOf(manifest).some((it) => keys.has(describeObject(it)));
  const first = prefer(
    prefer(all, ({ kind }) => kind === fluxKustomization),
    isIndependent,
  );
  const fewest = Math.min(...first.map(countMissingData));
  return first.filter((it) => countMissingData(it) === fewest);
}

type Rendered =
  | (DeliveryContent & { readonly preview?: DeliveryContent['manifests'] })
  | NotRendered;

/** Renders in parallel. The results have the order of the batch, so that each run is the same. */
async function renderAll(
  batch: readonly Found[],
  context: DeliveryContext,
  { isLeftOut, requireBuildable, verify, previewRelease }: CollectOptions,
): Promise<Map<Found, Rendered>> {
  const results = new Map<Found, Rendered>(batch.map((item) => [item, noContent]));
  const render = async (item: Found): Promise<void> => {
    if (isLeftOut?.(item) === true) return;
    try {
      const delivery = await item.kind.load(item.manifest, {
        ...context,
        requireBuildable: (tree) => requireBuildable?.(tree, item),
      });
      verify?.(item.key, delivery);
      const { release } = delivery;
      const preview = release && previewRelease ? await previewRelease(release) : [];
      results.set(item, { ...delivery, preview });
    } catch (error) {
      if (!(error instanceof NotRendered)) throw error;
      results.set(item, error);
    }
  };
  await inParallel(batch, render, maxParallelDeliveries);
  return results;
}

/** Appends the delivered manifests to `manifests`, where other objects find them. */
function toOutcome(item: Found, rendered: Rendered, context: DeliveryContext): Delivery {
  const { manifests } = context;
  const { key, object, kind, parent, declared, manifest } = item;
  const { preview = [], ...delivery }: Exclude<Rendered, NotRendered> =
    rendered instanceof NotRendered ? { ...noContent, omissions: [rendered] } : rendered;
  const firstIndex = manifests.count;
  const namespace = delivery.release?.namespace ?? context.defaultNamespace;
  for (const it of [...delivery.manifests, ...preview])
    manifests.add(it.object, it.position, namespace);
  const objects = manifests.listManifests(firstIndex);
  context.secrets.addObjects(objects);
  const policy = kind.policyOf(manifest);
  return { ...delivery, key, object, declared, manifest, kind, policy, parent, objects };
}

function withDigests(delivery: Delivery, context: DeliveryContext): Delivery {
  const { kind, manifest, objects } = delivery;
  const content = delivery.release?.digest ?? stringifyJson([...objects]);
  const isComplete = (delivery.omissions ?? []).length === 0;
  const inputs = isComplete ? content : kind.describeRemoteInputs?.(manifest, context);
  const digest =
    inputs === undefined
      ? undefined
      : digestOf(stringifyJson(getObject(manifest, 'spec') ?? {}), inputs);
  const chartDigests = delivery.omittedCharts?.map((it) => it.digest).join();
  const omittedInputs = isComplete
    ? undefined
    : (kind.describeKnownInputs?.(manifest, context) ?? chartDigests);
  return { ...delivery, digest, omittedInputs };
}
