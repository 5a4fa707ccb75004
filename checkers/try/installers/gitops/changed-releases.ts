// Decides which HelmReleases --only-changed leaves out, by comparing the deliveries of two versions.
// In doubt, a release counts as changed.
import { getString } from '../../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type Json,
  type KubeObject,
} from '../../../../apiserver/apimachinery/kube-object.ts';
import { stringifyYaml } from '../../../../apiserver/apimachinery/yaml/writer.ts';
import { isCrd, isNamespace } from '../../../../client/apply/apply-order.ts';
import { append, closureOf } from '../../../../runtime/collections/collections.ts';
import { groupKindOf, isKind } from '../../../group-kind.ts';
import { podSpecOfManifest } from '../../snapshot/pods.ts';
import type { Trial } from '../../trial/trial.ts';
import { digestOf } from '../../../repository/model/render-cache.ts';
import { fluxHelmRelease } from '../../../repository/flux/flux-helm-release.ts';
import { fluxKustomization } from '../../../repository/flux/flux-kustomization.ts';
import { recordPulledCharts } from '../helm.ts';
import { applyEntrypoint, gitOpsContextOf, type ProjectVersion } from './follow.ts';
import { ancestryOf, type Delivery } from '../../../repository/model/delivery.ts';
import {
  collectDeliveries,
  gitOpsKindOf,
} from '../../../repository/clusters/collect-deliveries.ts';
import { definedKindOf, DeliveryGraph } from './reconcile/delivery-graph.ts';
import { previewRelease } from './reconcile/releases.ts';
import { isFluxSource } from '../../../repository/flux/flux-sources.ts';
import type { GitOpsContext } from './trial-context.ts';

/** One version of a project, with its deliveries, of which none has been applied. */
export interface Survey {
  readonly context: GitOpsContext;
  readonly projectObjects: readonly KubeObject[];
  readonly deliveries: readonly Delivery[];
}

export async function survey(version: ProjectVersion, trial: Trial): Promise<Survey> {
  const entrypoint = await applyEntrypoint(version.project.install, version, trial);
  const { firstIndex, objects: projectObjects } = entrypoint;
  const context = gitOpsContextOf(entrypoint);
  const deliveries = await collectDeliveries(context, {
    firstIndex,
    onDelivery: (it) => {
      recordPulledCharts(trial, it.pulledCharts ?? []);
    },
  });
  return { context, projectObjects, deliveries };
}

const isRelease = ({ kind }: Delivery): boolean => kind === fluxHelmRelease;

interface Declaration {
  /** The manifest, and the deliveries that own it. */
  readonly text: string;
  /** It is undefined for a cluster-scoped object. */
  readonly namespace: string | undefined;
  readonly deliveryKey: string | undefined;
  readonly object: KubeObject;
  /** Whether only the old version has the object. */
  readonly isRemoved?: boolean;
}

/** Without its CRD, a custom resource is taken to be cluster-scoped if its manifest or kind suggests it. */
function namespaceOf(object: KubeObject, crds: readonly KubeObject[], trial: Trial) {
  const kind = groupKindOf(object);
  const crd = crds.find((it) => isKind(definedKindOf(it), kind));
  const isServed = trial.cluster.resources().some((it) => isKind(it, kind));
  const isClusterScoped = crd
    ? getString(crd, 'spec', 'scope') === 'Cluster'
    : !isServed && (!object.metadata.namespace || /^Cluster[A-Z]|Class$/.test(kind.kind));
  return isClusterScoped ? undefined : trial.nameOfManifest(object).namespace;
}

function declare(
  objects: readonly { readonly object: KubeObject; readonly delivery?: Delivery }[],
  trial: Trial,
): Map<string, Declaration> {
  const crds = objects.map(({ object }) => object).filter(isCrd);
  return new Map(
    objects.map(({ object, delivery }) => {
      const namespace = namespaceOf(object, crds, trial);
      const key = JSON.stringify([groupKindOf(object), namespace, object.metadata.name]);
      const text = stringifyYaml([ancestryOf(delivery), object]);
      return [key, { text, namespace, deliveryKey: delivery?.key, object }];
    }),
  );
}

/** Returns both versions of each object that was added, removed or changed. */
function compare(a: ReadonlyMap<string, Declaration>, b: ReadonlyMap<string, Declaration>) {
  const differing = (from: typeof a, other: typeof a): Declaration[] =>
    [...from].flatMap(([key, it]) =>
      other.get(key)?.text === it.text ? [] : { ...it, isRemoved: !b.has(key) },
    );
  return [...differing(a, b), ...differing(b, a)];
}

/** Returns the objects outside charts, apart from the HelmReleases. */
function listManifests({ projectObjects, deliveries, context }: Survey) {
  const all = [
    ...projectObjects.map((object) => ({ object })),
    ...deliveries.flatMap((delivery) =>
      delivery.manifests.map(({ object }) => ({ object, delivery })),
    ),
  ];
  return declare(
    all.filter(({ object }) => gitOpsKindOf(object) !== fluxHelmRelease),
    context.trial,
  );
}

/** The fields of a Pod's spec, at any depth, that name another object of its namespace. */
const referenceField =
  /^(claimName|configMap(Key)?Ref|configMap|imagePullSecrets|secret(Key)?Ref|secret|serviceAccount(Name)?)$/;

function listReferenceFields(value: Json | undefined, field = ''): Json[] {
  if (referenceField.test(field)) return [value ?? null];
  if (Array.isArray(value)) return value.flatMap((item) => listReferenceFields(item));
  if (!isJsonObject(value)) return [];
  return Object.entries(value).flatMap(([name, it]) => listReferenceFields(it, name));
}

/**
 * Returns what a chart's object means for other releases, which may use it or provide what it uses.
 * Labels and annotations are left out, because a chart puts its version into those of every object.
 */
function sharedPartOf(object: KubeObject, releaseNamespace: string): KubeObject {
  const { apiVersion, kind } = object;
  const { name = '', namespace = releaseNamespace } = object.metadata;
  const metadata = { name, namespace };
  const podSpec = podSpecOfManifest(object);
  if (podSpec === undefined) return { ...object, metadata };
  return { apiVersion, kind, metadata, references: listReferenceFields(podSpec) };
}

async function listChartObjects({ deliveries, context }: Survey, keys: ReadonlySet<string>) {
  const objects: { object: KubeObject }[] = [];
  for (const { key, release } of deliveries) {
    if (release === undefined || !keys.has(key)) continue;
    // With --base, an object that needs the CRD of another release selects that release.
    const apis =
      context.trial.settings.base === undefined
        ? []
        : release.askedApis.names.filter((api) => findProviders([api], deliveries).length > 0);
    for (const { object } of await previewRelease(release, context, apis))
      objects.push({ object: sharedPartOf(object, release.namespace) });
  }
  return declare(objects, context.trial);
}

/** Returns the keys of the releases that are new, removed or moved, or whose chart, values or options differ. */
function findChangedReleases(old: Survey, current: Survey): Set<string> {
  const digestsOf = ({ deliveries }: Survey) =>
    new Map(
      deliveries
        .filter(isRelease)
        .map((it) => [
          it.key,
          it.digest && digestOf(it.digest, it.locations[0]?.revision ?? '', ...ancestryOf(it)),
        ]),
    );
  const [before, after] = [digestsOf(old), digestsOf(current)];
  const keys = [...before.keys(), ...after.keys()];
  return new Set(
    keys.filter((key) => after.get(key) === undefined || after.get(key) !== before.get(key)),
  );
}

/** Adds the dependents of the deliveries, and then the dependencies of all of them. */
function withRelatives(keys: ReadonlySet<string>, { deliveries }: Survey): Set<Delivery> {
  const graph = new DeliveryGraph(deliveries);
  const children = new Map<Delivery | undefined, Delivery[]>();
  for (const delivery of deliveries) append(children, delivery.parent, delivery);
  // A release also depends on the releases in the Kustomizations for which its own ones wait.
  const dependenciesOf = (delivery: Delivery): Delivery[] => {
    const ancestors = closureOf([delivery], ({ parent }) => (parent ? [parent] : []));
    const direct = [...ancestors].flatMap((it) => graph.dependenciesOf(it));
    return [...closureOf(direct, (it) => children.get(it) ?? [])];
  };
  const dependents = new Map<Delivery, Delivery[]>();
  for (const delivery of deliveries)
    for (const dependency of dependenciesOf(delivery)) append(dependents, dependency, delivery);
  const changed = deliveries.filter(({ key }) => keys.has(key));
  const affected = closureOf(changed.filter(isRelease), (it) => dependents.get(it) ?? []);
  return closureOf([...changed, ...affected], dependenciesOf);
}

/** Returns the releases that may have a CRD for one of the APIs, each given as `GROUP/VERSION[/KIND]`. */
function findProviders(apis: readonly string[], deliveries: readonly Delivery[]): Delivery[] {
  const groups = apis.map((api) => api.replace(/\/.*/, '')).filter((group) => group.includes('.'));
  return deliveries.filter(({ release }) => groups.some((group) => release?.mayDefineGroup(group)));
}

/** Returns the APIs required by the charts that fail to render. */
async function listRequiredApis(
  { deliveries, context }: Survey,
  keys: ReadonlySet<string>,
): Promise<string[]> {
  const apis: string[] = [];
  for (const { key, release } of deliveries) {
    if (release === undefined || !keys.has(key) || release.askedApis.names.length === 0) continue;
    if ((await previewRelease(release, context)).length === 0)
      apis.push(...release.askedApis.names);
  }
  return apis;
}

/** The cluster-scoped kinds that an object of any release may need. */
const sharedKind = /Class$|^(ClusterRole|CustomResourceDefinition|PersistentVolume)$/;

/** Resolves to the keys of the releases that need not be installed. */
export async function findUnchangedReleases(old: Survey, current: Survey): Promise<Set<string>> {
  const changedKeys = findChangedReleases(old, current);
  const hasBase = current.context.trial.settings.base !== undefined;
  // A release's digest already covers the effects of its source and its Kustomization.
  const isOnlyForFlux = ({ object }: Declaration): boolean =>
    isFluxSource(object) || gitOpsKindOf(object) === fluxKustomization;
  const changedObjects = compare(listManifests(old), listManifests(current)).filter(
    (it) => !(hasBase && isOnlyForFlux(it)),
  );
  // With --base, an unchanged release is checked for what it has lost, and for the admission of its Pods.
  const affectsAll = ({ namespace, object, isRemoved = false }: Declaration): boolean =>
    namespace === undefined &&
    (!hasBase ||
      object.kind.includes('AdmissionPolicy') ||
      (isRemoved && sharedKind.test(object.kind)));
  if (changedObjects.some(affectsAll)) return new Set();
  const chartObjects = [old, current].map((it) => listChartObjects(it, changedKeys));
  const [before = new Map<string, Declaration>(), after = before] = await Promise.all(chartObjects);
  const changedChartObjects = compare(before, after);
  if (changedChartObjects.some(affectsAll)) return new Set();

  const releases = current.deliveries.filter(isRelease);
  const namespaces = new Set(
    [...changedObjects, ...changedChartObjects].map(({ namespace, object }) =>
      isNamespace(object) ? object.metadata.name : namespace,
    ),
  );
  const selected = new Set([
    ...changedKeys,
    // A changed custom resource may need the CRD of a release for which its Kustomization waits.
    ...changedObjects.flatMap(({ deliveryKey }) => deliveryKey ?? []),
    ...releases
      .filter((it) => namespaces.has(it.kind.targetNamespaceOf(it.manifest)))
      .map(({ key }) => key),
  ]);
  const needed = new Set(
    [old, current].flatMap((it) => [...withRelatives(selected, it)]).map(({ key }) => key),
  );
  if (hasBase) {
    const apis = [...changedObjects, ...changedChartObjects].map(({ object }) => object.apiVersion);
    apis.push(...(await listRequiredApis(current, changedKeys)));
    for (const { key } of findProviders(apis, releases)) needed.add(key);
  }
  return new Set(releases.map(({ key }) => key).filter((key) => !needed.has(key)));
}
