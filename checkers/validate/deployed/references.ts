// Checks that the objects which a Flux delivery names, as in `dependsOn`, `sourceRef` or
// `valuesFrom`, exist in its cluster, and that its dependencies have no cycle.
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

/** Whether a text has a variable whose value is unknown or encrypted. */
const isUnknown = (text: string): boolean => hasPlaceholder(text) || hasHiddenValue(text);

const isConfigMapOrSecret = ({ kind }: Target): boolean =>
  kind === 'ConfigMap' || kind === 'Secret';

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
    !isConfigMapOrSecret(target) &&
    cluster.context.manifests.listManifestsOf(target.kind).some((it) => provenance.isAffected(it));
  return (
    provenance.isAffected(delivery.manifest) || listMissing(delivery, cluster).some(mayBeRenamed)
  );
}

/**
 * Returns the skipped trees that may define an object which these deliveries miss. They are chosen
 * by a search of their text, and must be built before the object is reported as missing.
 */
export function findSkippedSuppliers(
  { skippedTrees, ...cluster }: ClusterObjects & Pick<Cluster, 'skippedTrees'>,
  deliveries: readonly Delivery[],
): Tree[] {
  if (skippedTrees.length === 0) return [];
  const texts = new Map<string, string>();
  const missing = deliveries.flatMap((it) => listMissing(it, cluster)).map(({ target }) => target);
  return uniqueBy(missing, describeObject).flatMap((target) => {
    const definesKind = new RegExp(
      `^(?:\\{.*| *")?kind\\W+\\w*${target.kind.replaceAll(/\W/g, '')}\\b${isConfigMapOrSecret(target) ? '|^\\w+Generator:' : ''}`,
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
    // If no tree has a similar name, all that define the kind are built, because a prefix or a
    // variable may produce the name. ConfigMaps and Secrets are missing too often for that to be
    // affordable.
    return likely.length > 0 || isConfigMapOrSecret(target)
      ? likely
      : skippedTrees.filter((it) => definitionsIn(it).length > 0);
  });
}

export const checkReferences = (delivery: Delivery, cluster: Cluster): Problem[] => [
  ...listMissing(delivery, cluster).flatMap((it) => judgeMissing(it, delivery, cluster) ?? []),
  ...findCycle(delivery, cluster),
];

/** Returns the problem for a missing object, or undefined if the object probably exists anyway. */
function judgeMissing(
  reference: Reference,
  delivery: Delivery,
  cluster: Cluster,
): (Problem & WithFacts) | undefined {
  const { path, target, isOptional } = reference;
  // If the same build has the name with a generator's hash, `generated-name-not-used` reports it.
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
  if (correction === undefined && (cluster.type !== 'bootstrapped' || isOftenElsewhere))
    return undefined;
  const supplier = findSupplier(target, cluster);
  const isCertain =
    cluster.type === 'bootstrapped' && !isConfigMapOrSecret(target) && supplier === undefined;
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

/** Looks for a similar object in the cluster, and returns the field that differs, with a hint. */
function findCorrection(
  { target, path }: Reference,
  { key }: Delivery,
  cluster: Cluster,
): { field: keyof Target; hint: string } | undefined {
  const { kind, namespace, name } = target;
  const known = [...listTargets(kind, cluster), ...listMoreOftenNamed(target, cluster)].filter(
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
  // Another namespace is suggested only in a bootstrapped cluster, where all namespaces are known,
  // and not for a ConfigMap or a Secret, which tools often copy between namespaces.
  const moved =
    cluster.type === 'bootstrapped' && !isConfigMapOrSecret(target)
      ? known.find((it) => it.name === name)
      : undefined;
  if (moved !== undefined)
    return { field: 'namespace', hint: `it is in the namespace ${moved.namespace ?? ''}` };
  // Another kind is suggested only for a source. A ConfigMap and a Secret often share a name by
  // design.
  const other =
    path[1] === 'dependsOn' || isConfigMapOrSecret(target)
      ? undefined
      : sourceKinds.find((each) =>
          listTargets(each, cluster).some((it) => it.name === name && it.namespace === namespace),
        );
  return other === undefined
    ? undefined
    : { field: 'kind', hint: `did you mean the kind ${other}?` };
}

const dataUsesByCluster = new WeakMap<Cluster, Map<string, Target[]>>();

/**
 * Returns the ConfigMaps or Secrets that more deliveries name than `target`. They probably exist
 * even if the repository lacks them, so they are candidates for a "did you mean".
 */
function listMoreOftenNamed(target: Target, cluster: Cluster): Target[] {
  const uses = getOrCompute(dataUsesByCluster, cluster, () =>
    groupBy(
      cluster.deliveries
        .flatMap(listReferences)
        .map((it) => it.target)
        .filter(isConfigMapOrSecret),
      describeObject,
    ),
  );
  const ownCount = uses.get(describeObject(target))?.length ?? 0;
  return [...uses.values()]
    .flatMap((same) => (same.length > ownCount ? same.slice(0, 1) : []))
    .filter(({ kind }) => kind === target.kind);
}

/**
 * Returns the name of a delivery or an entrypoint that was not fully rendered, and may have the
 * object.
 */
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

/**
 * Whether an unrendered chart may contain Flux objects. That is assumed for a chart from Git, for
 * `flux2-sync`, and for one whose values have such objects.
 */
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
