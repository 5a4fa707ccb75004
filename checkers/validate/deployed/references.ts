// Checks the references of a delivery against its cluster.
import { posix } from 'node:path';
import {
  getBool,
  getObject,
  getObjects,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.js';
import { isJsonObject, type KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { closureOf, getOrCompute, groupBy, uniqueBy } from '../../../runtime/collections.js';
import { describeObject } from '../../report.js';
import { findStrings, readText } from '../../repository/files/source-files.js';
import { adviseOnName, generatedSuffix, targetOf } from '../../repository/flux/flux-sources.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import { referenceField } from '../../repository/model/delivery-fields.js';
import type { Delivery } from '../../repository/model/delivery.js';
import { hasHiddenValue } from '../../repository/model/hidden-values.js';
import { MissingSource } from '../../repository/model/not-rendered.js';
import type { Target } from '../../repository/model/rendering.js';
import {
  findPaths,
  hasPlaceholder,
  memberAt,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.js';
import { correctTypo } from '../../suggest-name.js';
import type { Fact, WithFacts } from '../findings/facts.js';
import { isUnrendered, type Cluster } from './cluster.js';
import type { Provenance } from './provenance.js';

interface Reference {
  readonly path: FieldPath;
  readonly target: Target;
  readonly isOptional: boolean;
}

function listReferences({ manifest }: Delivery): Reference[] {
  const spec = getObject(manifest, 'spec');
  if (!['Kustomization', 'HelmRelease'].includes(manifest.kind) || getBool(spec, 'suspend'))
    return [];
  const paths = findPaths({ ...spec, values: null }, ['spec'], (_, it) =>
    referenceField.test(it.join('.')),
  );
  return paths.flatMap((path) => {
    const value = memberAt(manifest, path);
    if (!isJsonObject(value)) return [];
    const target = targetOf(
      path[1] === 'dependsOn' ? { ...value, kind: manifest.kind } : value,
      manifest,
    );
    const isKnown = target.kind !== '' && target.name !== '' && !isUnknown(describeObject(target));
    return isKnown ? { path, target, isOptional: getBool(value, 'optional') } : [];
  });
}

const isUnknown = (text: string): boolean => hasPlaceholder(text) || hasHiddenValue(text);

const isData = ({ kind }: Target): boolean => kind === 'ConfigMap' || kind === 'Secret';

const sourceKinds = [
  'GitRepository',
  'OCIRepository',
  'HelmRepository',
  'HelmChart',
  'Bucket',
  'ExternalArtifact',
];

/** The kinds whose controllers create objects of another kind, and the names that they give those. */
const creators = [
  {
    kind: 'ExternalSecret',
    creates: 'Secret',
    namesIn: (it: KubeObject) => [getString(it, 'spec', 'target', 'name') || it.metadata.name],
  },
  { kind: 'SealedSecret', creates: 'Secret', namesIn: (it: KubeObject) => [it.metadata.name] },
  {
    kind: 'ArtifactGenerator',
    creates: 'ExternalArtifact',
    namesIn: (it: KubeObject) =>
      getObjects(it, 'spec', 'artifacts').map((each) => getString(each, 'name')),
  },
];

type ClusterObjects = Pick<Cluster, 'context' | 'impliedNames'>;

/** Returns the objects of a kind that the cluster has, or that its controllers create. */
function listTargets(
  kind: string,
  { context: { manifests }, impliedNames }: ClusterObjects,
): Target[] {
  const own = { kind, namesIn: (it: KubeObject) => [it.metadata.name] };
  const found = [own, ...creators.filter(({ creates }) => creates === kind)].flatMap((creator) =>
    manifests
      .listManifestsOf(creator.kind)
      .flatMap((object) =>
        creator
          .namesIn(object)
          .map((name = '') => ({ kind, namespace: object.metadata.namespace, name })),
      ),
  );
  const implied = ['GitRepository', 'OCIRepository', 'Kustomization'].includes(kind)
    ? impliedNames
    : [];
  return [
    ...found,
    ...implied.map((it) => ({ kind, namespace: posix.dirname(it), name: posix.basename(it) })),
  ];
}

function listMissing(delivery: Delivery, cluster: ClusterObjects): Reference[] {
  const mayEqual = (known = '', wanted = ''): boolean => known === wanted || isUnknown(known);
  return listReferences(delivery).filter(
    ({ target }) =>
      cluster.context.manifests.findManifest(target) === undefined &&
      !listTargets(target.kind, cluster).some(
        (it) => mayEqual(it.name, target.name) && mayEqual(it.namespace, target.namespace),
      ),
  );
}

/** Whether a selected file affects the delivery, or may have renamed an object that it needs. */
export function hasAffectedReferences(
  delivery: Delivery,
  cluster: ClusterObjects,
  provenance: Provenance,
): boolean {
  const mayBeRenamed = ({ target }: Reference): boolean =>
    !isData(target) &&
    cluster.context.manifests.listManifestsOf(target.kind).some((it) => provenance.isAffected(it));
  return (
    provenance.isAffected(delivery.manifest) || listMissing(delivery, cluster).some(mayBeRenamed)
  );
}

/** Returns the unbuilt trees that must be built before the references of these deliveries are judged. */
export function findSkippedSuppliers(
  { skippedTrees, ...cluster }: ClusterObjects & Pick<Cluster, 'skippedTrees'>,
  deliveries: readonly Delivery[],
): Tree[] {
  if (skippedTrees.length === 0) return [];
  const texts = new Map<string, string>();
  const missing = deliveries.flatMap((it) => listMissing(it, cluster)).map(({ target }) => target);
  return uniqueBy(missing, describeObject).flatMap((target) => {
    const definesKind = new RegExp(
      `^(?:\\{.*| *")?kind\\W+\\w*${target.kind.replaceAll(/\W/g, '')}\\b${isData(target) ? '|^\\w+Generator:' : ''}`,
      'm',
    );
    const definitionsIn = ({ roles }: Tree): string[] =>
      [...roles.keys()]
        .map((file) => getOrCompute(texts, file, () => readText(file)))
        .filter((it) => definesKind.test(it));
    const hasSimilarName = (text: string): boolean =>
      text.includes(target.name) ||
      correctTypo(target.name, text.match(/(?<=\bname: )[\w.-]+/g) ?? []) !== undefined;
    const likely = skippedTrees.filter((it) => definitionsIn(it).some(hasSimilarName));
    // A prefix or a variable may give an object its name. Missing data is too common to look that far.
    return likely.length > 0 || isData(target)
      ? likely
      : skippedTrees.filter((it) => definitionsIn(it).length > 0);
  });
}

export const checkReferences = (delivery: Delivery, cluster: Cluster): Problem[] => [
  ...listMissing(delivery, cluster).flatMap((it) => judgeMissing(it, delivery, cluster) ?? []),
  ...findCycle(delivery, cluster),
];

function judgeMissing(
  reference: Reference,
  delivery: Delivery,
  cluster: Cluster,
): (Problem & WithFacts) | undefined {
  const { path, target, isOptional } = reference;
  // `generated-name-not-used` reports a missing hash within one build.
  const siblings = delivery.parent?.objects ?? cluster.entry.manifests.map(({ object }) => object);
  if (
    siblings.some(
      ({ metadata: { name = '' } }) =>
        name !== target.name && name.replace(generatedSuffix, '') === target.name,
    )
  )
    return undefined;

  const correction = findCorrection(reference, delivery, cluster);
  // Secrets and variables are often created by hand, or by Terraform.
  const isOftenElsewhere = isOptional || target.kind === 'Secret' || path[1] === 'postBuild';
  if (correction === undefined && (cluster.type !== 'whole' || isOftenElsewhere)) return undefined;
  const supplier = findSupplier(target, cluster);
  const isCertain = cluster.type === 'whole' && !isData(target) && supplier === undefined;
  const facts: Fact[] = isCertain ? [] : ['may-be-supplied'];
  if (target.kind === 'ConfigMap') facts.push('refers-to-configmap');
  if (target.kind === 'Secret') facts.push('refers-to-secret');
  const field = [...path, correction?.field ?? 'name'];
  return {
    code: 'missing-reference',
    facts,
    path: memberAt(delivery.manifest, field) === undefined ? [...path, 'name'] : field,
    message: `${delivery.key} needs ${describeObject(target)}, which ${cluster.name} does not deliver`,
    hint:
      correction?.hint ??
      (supplier && `${supplier} was not rendered completely, and may supply it`),
  };
}

/** Returns the part of a reference that differs from an object which the cluster has. */
function findCorrection(
  { target, path }: Reference,
  { key }: Delivery,
  cluster: Cluster,
): { field: keyof Target; hint: string } | undefined {
  const { kind, namespace, name } = target;
  const known = [...listTargets(kind, cluster), ...listPopularData(target, cluster)].filter(
    (it) => describeObject(it) !== key,
  );
  const names = known.filter((it) => it.namespace === namespace).map((it) => it.name);
  const advice =
    adviseOnName(name, names) ??
    adviseOnName(
      name,
      names.map((it) => it.replace(generatedSuffix, '')),
    );
  if (advice !== undefined) return { field: 'name', hint: advice.replace(/^; /, '') };
  // An unknown overlay may set the namespaces of a partial cluster, and data is often replicated.
  const moved =
    cluster.type === 'whole' && !isData(target) ? known.find((it) => it.name === name) : undefined;
  if (moved !== undefined)
    return { field: 'namespace', hint: `it is in the namespace ${moved.namespace ?? ''}` };
  // A ConfigMap and a Secret often share their name.
  const other =
    path[1] === 'dependsOn' || isData(target)
      ? undefined
      : sourceKinds.find((each) =>
          listTargets(each, cluster).some((it) => it.name === name && it.namespace === namespace),
        );
  return other === undefined
    ? undefined
    : { field: 'kind', hint: `did you mean the kind ${other}?` };
}

const dataUsesByCluster = new WeakMap<Cluster, Map<string, Target[]>>();

/** A ConfigMap or a Secret that more deliveries name than this one probably exists. */
function listPopularData(target: Target, cluster: Cluster): Target[] {
  const uses = getOrCompute(dataUsesByCluster, cluster, () =>
    groupBy(
      cluster.deliveries
        .flatMap(listReferences)
        .map((it) => it.target)
        .filter(isData),
      describeObject,
    ),
  );
  const ownCount = uses.get(describeObject(target))?.length ?? 0;
  return [...uses.values()]
    .flatMap((same) => (same.length > ownCount ? same.slice(0, 1) : []))
    .filter(({ kind }) => kind === target.kind);
}

/** Names what may have the object. */
function findSupplier({ kind }: Target, { deliveries, entry, name }: Cluster): string | undefined {
  if (entry.remoteBases !== undefined || entry.errors.length > 0) return name;
  return deliveries.find((delivery) => {
    const { manifest, errors, remoteBases, omissions = [] } = delivery;
    const templates = delivery.kind.templatesOf?.(manifest) ?? [];
    if (templates.length > 0)
      return templates.some((it) => [kind, 'Kustomization'].includes(getString(it, 'kind')));
    if (manifest.kind === 'HelmRelease') return isUnrendered(delivery) && mayChartSupply(delivery);
    // A delivery whose own source is missing supplies nothing.
    return (
      errors.length > 0 ||
      remoteBases !== undefined ||
      (isUnrendered(delivery) && !omissions.some((it) => it instanceof MissingSource))
    );
  })?.key;
}

/** A published chart hardly ever has objects of Flux, unless its name or its values say so. */
function mayChartSupply({ manifest, omissions = [] }: Delivery): boolean {
  if (omissions.some((it) => it instanceof MissingSource)) return false;
  const chart = getObject(manifest, 'spec', 'chart', 'spec');
  return (
    getString(chart, 'sourceRef', 'kind') === 'GitRepository' ||
    getString(chart, 'chart') === 'flux2-sync' ||
    findStrings(
      getObject(manifest, 'spec', 'values'),
      (key, text) => key === 'apiVersion' && text.includes('.toolkit.fluxcd.io/'),
    ).length > 0
  );
}

function findCycle(delivery: Delivery, { deliveries }: Cluster): Problem[] {
  const dependenciesOf = (key: string): string[] =>
    deliveries.find((it) => it.key === key)?.policy.dependencies.map(describeObject) ?? [];
  return dependenciesOf(delivery.key).flatMap((key, index): Problem[] =>
    closureOf([key], dependenciesOf).has(delivery.key)
      ? [
          {
            code: 'invalid-value',
            path: ['spec', 'dependsOn', index, 'name'],
            message: `${delivery.key} never starts, because it ${key === delivery.key ? 'waits for itself' : `and ${key} wait for each other`}`,
          },
        ]
      : [],
  );
}
