// Checks that the objects which a Flux Kustomization or HelmRelease (a delivery) names exist in its
// cluster, and that its `dependsOn` has no cycle. For example, `dependsOn: [{name: infra-typo}]`
// gives:
//
//   Kustomization flux-system/apps needs Kustomization flux-system/infra-typo, which clusters/prod
//   does not deliver
//
// The references are `sourceRef`, `chartRef`, `dependsOn`, `valuesFrom` and `substituteFrom`. An
// object that the repository lacks may still exist in the real cluster, so the verdict depends on
// the cluster:
// - In a bootstrapped cluster, Flux manages itself from the repository, so a missing object is an
//   error. It is a warning if it is a ConfigMap, or if an unrendered part may supply it.
// - In any other cluster, there is only a warning, and only if a similar object suggests a typo.
//   That rule also applies to any Secret, optional reference or entry of `substituteFrom`.
//
// For a run on a few files, `hasAffectedReferences` decides whose references to check, and
// `findSkippedSuppliers` decides which skipped kustomizations must be built after all.
import { posix } from 'node:path';
import { getBool, getObject, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { isJsonObject, type KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { closureOf, getOrCompute, uniqueBy } from '../../../runtime/collections/collections.ts';
import { describeObject } from '../../report.ts';
import { findStrings, readText } from '../../repository/files/source-files.ts';
import { adviseOnName, generatedSuffix, targetOf } from '../../repository/flux/flux-references.ts';
import { listGeneratedArtifacts } from '../../repository/flux/flux-sources.ts';
import { findArtifactFor } from '../../repository/flux/generated-artifacts.ts';
import type { Tree } from '../../repository/kustomize/tree.ts';
import { referenceField } from '../../repository/model/delivery-fields.ts';
import type { Delivery } from '../../repository/model/delivery.ts';
import { hasHiddenValue } from '../../repository/model/hidden-values.ts';
import { MissingSource } from '../../repository/model/not-rendered.ts';
import type { Target } from '../../repository/model/rendering.ts';
import {
  findPaths,
  hasPlaceholder,
  memberAt,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.ts';
import { correctTypo } from '../../suggest-name.ts';
import type { Fact, WithFacts } from '../findings/facts.ts';
import { isUnrendered, type Cluster } from './cluster.ts';
import type { Provenance } from './provenance.ts';

interface Reference {
  /** The path of the reference in the delivery's object, such as `spec.dependsOn[0]`. */
  readonly path: FieldPath;
  /** The kind, namespace and name of the object that the reference names. */
  readonly target: Target;
  readonly isOptional: boolean;
}

/** A likely fix of a reference: the field to change, and the hint for the user. */
interface Correction {
  readonly field: keyof Target;
  readonly hint: string;
}

type ClusterObjects = Pick<Cluster, 'context' | 'impliedNames'>;

const sourceKinds = [
  'GitRepository',
  'OCIRepository',
  'HelmRepository',
  'HelmChart',
  'Bucket',
  'ExternalArtifact',
];

/**
 * `Cluster.impliedNames` lists the objects that exist without a manifest, such as
 * `flux-system/flux-system`. It gives no kinds, so each name counts for all of these.
 */
const impliedKinds = ['GitRepository', 'OCIRepository', 'Kustomization'];

/** The kinds whose controllers create objects of another kind, with the names of those objects. */
const creators = [
  {
    kind: 'ExternalSecret',
    creates: 'Secret',
    namesIn: (it: KubeObject) => [getString(it, 'spec', 'target', 'name') || it.metadata.name],
  },
  { kind: 'SealedSecret', creates: 'Secret', namesIn: (it: KubeObject) => [it.metadata.name] },
];

export const checkReferences = (delivery: Delivery, cluster: Cluster): Problem[] => [
  ...listMissing(delivery, cluster).flatMap((it) => judgeMissing(it, delivery, cluster) ?? []),
  ...findCycles(delivery, cluster),
];

/** Returns the references of a delivery that match no object of the cluster. */
function listMissing(delivery: Delivery, cluster: ClusterObjects): Reference[] {
  // An object whose name has an unknown variable, such as `db-${ENV}`, may be any target.
  const mayEqual = (existing = '', wanted = ''): boolean =>
    existing === wanted || hasUnknownVariable(existing);
  const mayBeGenerated = (target: Target): boolean =>
    target.kind === 'ExternalArtifact' &&
    findArtifactFor(target, listGeneratedArtifacts(cluster.context)) !== undefined;
  const mayExist = (target: Target): boolean =>
    cluster.context.manifests.findManifest(target) !== undefined ||
    mayBeGenerated(target) ||
    listExisting(target.kind, cluster).some(
      (it) => mayEqual(it.name, target.name) && mayEqual(it.namespace, target.namespace),
    );
  return listReferences(delivery).filter(({ target }) => !mayExist(target));
}

/**
 * Returns a delivery's references, without those whose kind or name is empty or has an unknown
 * variable. Flux does not reconcile a suspended delivery, so it has none.
 */
function listReferences({ manifest }: Delivery): Reference[] {
  const spec = getObject(manifest, 'spec');
  if (!['Kustomization', 'HelmRelease'].includes(manifest.kind) || getBool(spec, 'suspend'))
    return [];
  // A chart's values may be large and have no references, so they are not searched.
  const paths = findPaths({ ...spec, values: null }, ['spec'], (_, path) =>
    referenceField.test(path.join('.')),
  );
  return paths.flatMap((path) => {
    const value = memberAt(manifest, path);
    if (!isJsonObject(value)) return [];
    // An entry of `dependsOn` has no kind, and names an object of the delivery's own kind.
    const target = targetOf(
      isInDependsOn(path) ? { ...value, kind: manifest.kind } : value,
      manifest,
    );
    const isKnown =
      target.kind !== '' && target.name !== '' && !hasUnknownVariable(describeObject(target));
    return isKnown ? { path, target, isOptional: getBool(value, 'optional') } : [];
  });
}

/** Returns the objects of a kind that the cluster has, or that its controllers create. */
function listExisting(kind: string, { context, impliedNames }: ClusterObjects): Target[] {
  const ownManifests = { kind, namesIn: (it: KubeObject) => [it.metadata.name] };
  const origins = [ownManifests, ...creators.filter(({ creates }) => creates === kind)];
  const existing: Target[] = [];
  for (const origin of origins)
    for (const object of context.manifests.listManifestsOf(origin.kind))
      for (const name of origin.namesIn(object))
        existing.push({ kind, namespace: object.metadata.namespace, name: name ?? '' });
  if (kind === 'ExternalArtifact')
    for (const { namespace, name, failure } of listGeneratedArtifacts(context))
      if (failure === undefined) existing.push({ kind, namespace, name });
  if (impliedKinds.includes(kind))
    for (const implied of impliedNames)
      existing.push({ kind, namespace: posix.dirname(implied), name: posix.basename(implied) });
  return existing;
}

/** Whether a text has a variable whose value is unknown or encrypted. */
const hasUnknownVariable = (text: string): boolean => hasPlaceholder(text) || hasHiddenValue(text);

const isConfigMapOrSecret = ({ kind }: Target): boolean =>
  kind === 'ConfigMap' || kind === 'Secret';

const isInDependsOn = (path: FieldPath): boolean => path[1] === 'dependsOn';

/** Returns the problem for a missing object, or undefined if it should not be reported. */
function judgeMissing(
  reference: Reference,
  delivery: Delivery,
  cluster: Cluster,
): (Problem & WithFacts) | undefined {
  const { path, target, isOptional } = reference;
  if (isGeneratedWithHash(target, delivery, cluster)) return undefined;
  const correction = findCorrection(reference, delivery, cluster);
  const isBootstrapped = cluster.type === 'bootstrapped';
  // Secrets, and ConfigMaps with variables, are often created by hand or by Terraform.
  const isOftenCreatedElsewhere = target.kind === 'Secret' || path[1] === 'postBuild';
  const mustBeInRepository = isBootstrapped && !isOptional && !isOftenCreatedElsewhere;
  if (!mustBeInRepository && correction === undefined) return undefined;

  const supplier = findUnrenderedSupplier(target, cluster);
  const isError = isBootstrapped && !isConfigMapOrSecret(target) && supplier === undefined;
  // The fact `may-be-supplied` makes the finding a warning.
  const facts: Fact[] = isError ? [] : ['may-be-supplied'];
  // These facts let --ignore match the finding by a rule name of `try`: `missing-configmap`.
  if (target.kind === 'ConfigMap') facts.push('refers-to-configmap');
  if (target.kind === 'Secret') facts.push('refers-to-secret');
  // The field to correct may be absent, as `namespace` often is. The problem is then at `name`.
  const fieldToCorrect = [...path, correction?.field ?? 'name'];
  const isWritten = memberAt(delivery.manifest, fieldToCorrect) !== undefined;
  return {
    code: 'missing-reference',
    facts,
    path: isWritten ? fieldToCorrect : [...path, 'name'],
    message: `${delivery.key} needs ${describeObject(target)}, which ${cluster.name} does not deliver`,
    hint:
      correction?.hint ??
      (supplier && `${supplier} was not rendered completely, and may supply it`),
  };
}

/**
 * Whether a kustomize generator has added its hash to the target's name, as in `values-5f7h8k9m2b`
 * for `values`. Only the objects from the same build as the delivery's own object count. Such a
 * reference is reported elsewhere, as `generated-name-not-used`.
 */
function isGeneratedWithHash(target: Target, delivery: Delivery, cluster: Cluster): boolean {
  const siblings = delivery.parent?.objects ?? cluster.entry.manifests.map(({ object }) => object);
  return siblings.some(
    ({ metadata: { name = '' } }) => name !== target.name && withoutHash(name) === target.name,
  );
}

const withoutHash = (name: string): string => name.replace(generatedSuffix, '');

/** Looks for an object that differs from the missing one only in its name, namespace or kind. */
function findCorrection(
  { target, path }: Reference,
  delivery: Delivery,
  cluster: Cluster,
): Correction | undefined {
  const { kind, namespace, name } = target;
  // The delivery itself is no candidate, because it must not depend on itself.
  const candidates = [
    ...listExisting(kind, cluster),
    ...listMoreOftenNamed(target, cluster),
  ].filter((it) => describeObject(it) !== delivery.key);
  const names = candidates.filter((it) => it.namespace === namespace).map((it) => it.name);
  const advice = adviseOnName(name, names) ?? adviseOnName(name, names.map(withoutHash));
  if (advice !== undefined) return { field: 'name', hint: advice.replace(/^; /, '') };

  // A ConfigMap or a Secret of the same name is no sign of a mistake. Tools often copy them between
  // namespaces, and a ConfigMap and a Secret often share a name by design.
  if (isConfigMapOrSecret(target)) return undefined;

  // Only in a bootstrapped cluster is it known that the named namespace lacks the object.
  const inOtherNamespace =
    cluster.type === 'bootstrapped' ? candidates.find((it) => it.name === name) : undefined;
  if (inOtherNamespace !== undefined)
    return {
      field: 'namespace',
      hint: `it is in the namespace ${inOtherNamespace.namespace ?? ''}`,
    };

  // An entry of `dependsOn` has no `kind` to correct.
  if (isInDependsOn(path)) return undefined;
  const otherKind = sourceKinds.find((sourceKind) =>
    listExisting(sourceKind, cluster).some((it) => it.name === name && it.namespace === namespace),
  );
  if (otherKind === undefined) return undefined;
  return { field: 'kind', hint: `did you mean the kind ${otherKind}?` };
}

/**
 * For each cluster, the references to ConfigMaps and Secrets, grouped by the object that they name.
 */
const dataUsesByCluster = new WeakMap<Cluster, Map<string, Target[]>>();

/**
 * Returns the ConfigMaps or Secrets that the cluster's deliveries name more often than `target`.
 * They probably exist even if the repository lacks them. So if ten deliveries name
 * `cluster-secrets`, a single `cluster-secrts` gets a "did you mean".
 */
function listMoreOftenNamed(target: Target, cluster: Cluster): Target[] {
  const usesByObject = getOrCompute(dataUsesByCluster, cluster, () => {
    const targets = cluster.deliveries.flatMap(listReferences).map((it) => it.target);
    return Map.groupBy(targets.filter(isConfigMapOrSecret), describeObject);
  });
  const ownCount = usesByObject.get(describeObject(target))?.length ?? 0;
  return [...usesByObject.values()]
    .flatMap((uses) => (uses.length > ownCount ? uses.slice(0, 1) : []))
    .filter(({ kind }) => kind === target.kind);
}

/**
 * Returns the name of a part of the cluster that was not fully rendered, and so may contain the
 * missing object. That is the cluster's entrypoint, such as `clusters/prod`, or one of its
 * deliveries.
 */
function findUnrenderedSupplier({ kind }: Target, cluster: Cluster): string | undefined {
  const { entry, deliveries } = cluster;
  if (entry.remoteBases !== undefined || entry.errors.length > 0) return cluster.name;
  return deliveries.find((delivery) => maySupply(delivery, kind))?.key;
}

/** Whether a delivery may apply an object of a kind that its rendering does not show. */
function maySupply(delivery: Delivery, kind: string): boolean {
  const { manifest, errors, remoteBases, omissions = [] } = delivery;
  // An object with templates, such as a ResourceSet of the Flux Operator, may create the missing
  // object from a template, or may create a Kustomization that applies it.
  const templates = delivery.kind.templatesOf?.(manifest) ?? [];
  if (templates.length > 0)
    return templates.some((it) => [kind, 'Kustomization'].includes(getString(it, 'kind')));
  // A delivery whose own source is missing applies nothing in the real cluster either.
  const hasUnknownContent =
    isUnrendered(delivery) && !omissions.some((it) => it instanceof MissingSource);
  if (manifest.kind === 'HelmRelease') return hasUnknownContent && mayHaveFluxObjects(manifest);
  return hasUnknownContent || errors.length > 0 || remoteBases !== undefined;
}

/**
 * Whether the chart of a HelmRelease may contain Flux objects. Few charts do, so it is assumed only
 * for a chart from Git, for the chart `flux2-sync`, and for a release with Flux objects in its
 * values.
 */
function mayHaveFluxObjects(release: KubeObject): boolean {
  const chart = getObject(release, 'spec', 'chart', 'spec');
  const isFluxApiVersion = (key: string, text: string): boolean =>
    key === 'apiVersion' && text.includes('.toolkit.fluxcd.io/');
  return (
    getString(chart, 'sourceRef', 'kind') === 'GitRepository' ||
    getString(chart, 'chart') === 'flux2-sync' ||
    findStrings(getObject(release, 'spec', 'values'), isFluxApiVersion).length > 0
  );
}

/**
 * Reports each entry of `dependsOn` that leads back to the delivery, directly or through others.
 */
function findCycles(delivery: Delivery, { deliveries }: Cluster): Problem[] {
  const dependenciesOf = (key: string): string[] =>
    deliveries.find((it) => it.key === key)?.policy.dependencies.map(describeObject) ?? [];
  return dependenciesOf(delivery.key).flatMap((dependency, index): Problem | [] => {
    if (!closureOf([dependency], dependenciesOf).has(delivery.key)) return [];
    const reason =
      dependency === delivery.key
        ? 'it waits for itself'
        : `it and ${dependency} wait for each other`;
    return {
      code: 'invalid-value',
      path: ['spec', 'dependsOn', index, 'name'],
      message: `${delivery.key} never starts, because ${reason}`,
    };
  });
}

/**
 * Whether a run must check the references of a delivery. That is so if a selected file affects the
 * delivery, or may have renamed one of its missing targets. For example, a renamed HelmRepository
 * breaks a HelmRelease whose own file is not selected.
 */
export function hasAffectedReferences(
  delivery: Delivery,
  cluster: ClusterObjects,
  provenance: Provenance,
): boolean {
  // The former names are unknown, so any affected object of the target's kind counts as renamed.
  // A renamed ConfigMap or Secret is not detected here.
  const isKindAffected = (kind: string): boolean =>
    cluster.context.manifests.listManifestsOf(kind).some((it) => provenance.isAffected(it));
  const mayBeRenamed = ({ target }: Reference): boolean =>
    !isConfigMapOrSecret(target) &&
    (isKindAffected(target.kind) ||
      (target.kind === 'ExternalArtifact' && isKindAffected('ArtifactGenerator')));
  return (
    provenance.isAffected(delivery.manifest) || listMissing(delivery, cluster).some(mayBeRenamed)
  );
}

/**
 * Returns the skipped trees that may define a missing target of these deliveries. The caller must
 * build those trees before it reports the target as missing. The search reads only the text of
 * their files, and prefers a file with both the target's kind and a similar name.
 */
export function findSkippedSuppliers(
  { skippedTrees, ...cluster }: ClusterObjects & Pick<Cluster, 'skippedTrees'>,
  deliveries: readonly Delivery[],
): Tree[] {
  if (skippedTrees.length === 0) return [];
  const textsByFile = new Map<string, string>();
  const missing = deliveries.flatMap((it) => listMissing(it, cluster)).map(({ target }) => target);
  return uniqueBy(missing, describeObject).flatMap((target) => {
    const kindPattern = createKindPattern(target);
    const listTextsWithKind = ({ roles }: Tree): string[] =>
      [...roles.keys()]
        .map((file) => getOrCompute(textsByFile, file, () => readText(file)))
        .filter((text) => kindPattern.test(text));
    const hasSimilarName = (text: string): boolean =>
      text.includes(target.name) ||
      correctTypo(target.name, text.match(/(?<=\bname: )[\w.-]+/g) ?? []) !== undefined;
    const likelyTrees = skippedTrees.filter((tree) => listTextsWithKind(tree).some(hasSimilarName));
    // A `namePrefix` or a variable may produce the name. So if no name is similar, each tree with
    // the kind is returned, unless the kind is ConfigMap or Secret.
    return likelyTrees.length > 0 || isConfigMapOrSecret(target)
      ? likelyTrees
      : skippedTrees.filter((tree) => listTextsWithKind(tree).length > 0);
  });
}

/**
 * Returns a pattern for a YAML or JSON text that may define an object of the target's kind. A
 * longer kind with the same ending matches too, such as `SealedSecret` for `Secret`. For a
 * ConfigMap or a Secret, so does a kustomize generator.
 */
function createKindPattern(target: Target): RegExp {
  // This matches an unindented `kind: X` in YAML, and `"kind": "X"` in JSON, either on its own line
  // or on a line that starts with `{`.
  const kindField = `^(?:\\{.*| *")?kind\\W+\\w*${target.kind.replaceAll(/\W/g, '')}\\b`;
  const generatorField = '^\\w+Generator:';
  return new RegExp(
    isConfigMapOrSecret(target) ? `${kindField}|${generatorField}` : kindField,
    'm',
  );
}
