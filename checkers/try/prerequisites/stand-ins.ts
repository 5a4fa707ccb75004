// Creates stand-ins: substitutes for the CRDs, Namespaces, classes and Nodes that a project expects
// to find in the user's real cluster. For example, a chart with a ServiceMonitor gets a generated
// CRD that accepts any content, so that the installation can go on. Each stand-in is reported to
// the trial.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { getBool, getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { isCrd, isNamespace } from '../../../client/apply/apply-order.ts';
import { sleep } from '../../../runtime/time/clock.ts';
import { keepProcessAlive } from '../../../runtime/process/keep-process-alive.ts';
import { groupKindOf, isKind, type GroupKind } from '../../group-kind.ts';
import {
  findUnknownKinds,
  standInAnnotation,
  standInCrd,
  type UnknownKind,
} from '../../live/unknown-kinds.ts';
import { capabilitiesOfCrd, formatApi, isCustomApi } from '../../repository/helm/api-versions.ts';
import { unknownKindRule } from '../rules/installation/cluster-apis.ts';
import { missingNamespaceRule } from '../rules/installation/missing-objects.ts';
import { unknownValue } from '../rules/shared/absence.ts';
import { correctTypo } from '../../suggest-name.ts';
import { isStub } from '../snapshot/snapshot.ts';
import type { Trial } from '../trial/trial.ts';
import { servedCapabilities } from './capabilities.ts';
import { provideAddresses } from './provide-addresses.ts';
import { provideClasses } from './provide-classes.ts';
import { provideDevices } from './provide-devices.ts';
import { provideNodes } from './provide-nodes.ts';

/** Resolves to true if it has added a CRD or a Namespace, so that a failed step is worth repeating. */
export const provideStandIns = (trial: Trial, objects: readonly KubeObject[]): Promise<boolean> =>
  trial.runExclusively(() => addStandIns(trial, objects));

async function addStandIns(trial: Trial, objects: readonly KubeObject[]): Promise<boolean> {
  const { cluster, settings } = trial;
  // `findUnknownKinds` skips every API group that is served. Stand-ins are hidden from it, or one for
  // ServiceMonitor would keep it from finding a later PodMonitor, which has the same group.
  const realResources = cluster.resources().filter((it) => !hasStandInCrd(trial, it));
  let hasAdded = await provideNamespaces(trial, objects);
  // Classes, such as a StorageClass, and Nodes are added only for the project itself, not for the
  // manifests of -f, which describe the user's cluster. With --simulation-strict, the user has
  // asked that missing objects block Pods, so none are added.
  const hasProjectStarted = trial.projectStartMs > 0;
  if (hasProjectStarted && settings.simulationStrict !== true) {
    await provideClasses(trial, objects);
    await provideNodes(trial, objects);
    await provideDevices(trial, objects);
    await provideAddresses(trial, objects);
  }
  if (trial.hasStartedUpgrade) await withdrawStandIns(trial, objects);
  for (const unknownKind of findUnknownKinds(objects, realResources)) {
    if (await provideCrd(trial, unknownKind, objects)) hasAdded = true;
  }
  return hasAdded;
}

const withdrawnKinds = ['PersistentVolume', 'PersistentVolumeClaim', 'ServiceAccount'];

/**
 * Removes the stand-in or stub of each object that the new version defines. Helm would refuse to
 * adopt it, and the spec of a volume or a claim is immutable.
 */
async function withdrawStandIns(trial: Trial, objects: readonly KubeObject[]): Promise<void> {
  const { client } = trial;
  for (const object of objects.filter(({ kind }) => withdrawnKinds.includes(kind))) {
    const { namespace, name } = trial.nameOfManifest(object);
    const ref = { apiVersion: 'v1', kind: object.kind, metadata: { namespace, name } };
    try {
      const stored = await client.get<KubeObject>(ref);
      const isStandIn = stored.metadata.annotations?.[standInAnnotation] !== undefined;
      if (!isStandIn && !isStub(stored)) continue;
      await client.delete(ref);
      await client.patch(ref, { metadata: { finalizers: null } });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
    }
  }
}

/** `standIns` lists the kinds with a stand-in CRD. A kind is appended again when it gains a version. */
const findStandInCrd = ({ standIns }: Trial, kind: GroupKind): UnknownKind | undefined =>
  standIns.findLast((it) => isKind(it, kind));

export const hasStandInCrd = (trial: Trial, kind: GroupKind): boolean =>
  findStandInCrd(trial, kind) !== undefined;

const fluxCrdAdvice = ' (pass the output of `flux install --export` with -f)';

/** Reports a kind without a CRD, and resolves to whether it has got a new or extended stand-in. */
async function provideCrd(
  trial: Trial,
  unknownKind: UnknownKind,
  objects: readonly KubeObject[],
): Promise<boolean> {
  const { settings } = trial;
  const { group, kind, versions } = unknownKind;
  const servedVersions = findStandInCrd(trial, unknownKind)?.versions ?? [];
  if (versions.every((version) => servedVersions.includes(version))) return false;
  const name = objects.find((it) => isKind(groupKindOf(it), unknownKind))?.metadata.name ?? '';
  const target = { kind, namespace: undefined, name };
  const message = `the kind ${kind} of ${group} has no CRD`;
  const isInApiVersions = settings.apis.some(
    (api) => api.group === group && (api.kind === undefined || api.kind === kind),
  );
  const isRequestedByUser = isInApiVersions || trial.isIgnored({ rule: unknownKindRule, target });
  // A command names an unknown kind only by failing, and it must not run a second time unasked.
  const isFromCommand = settings.command.length > 0 && trial.projectStartMs > 0;
  if (isFromCommand && !isRequestedByUser) {
    const advice = '; apply it with -f, or skip its validation with --ignore unknown-kind';
    trial.report(unknownKindRule, { target, message, advice, hasStandIn: false });
    return false;
  }
  trial.report(unknownKindRule, {
    target,
    message: `${message}, so its objects are not validated${group.endsWith('.toolkit.fluxcd.io') ? fluxCrdAdvice : ''}`,
    severity: 'warning',
    hasStandIn: true,
  });
  await installStandInCrd(trial, unknownKind);
  return true;
}

/**
 * --api-versions may name only `GROUP/VERSION`. Discovery omits a version without kinds, so such an
 * API gets this one.
 */
const defaultKind = 'Placeholder';

/**
 * Serves the APIs of --api-versions, because `helm install` reads its capabilities from discovery.
 * A CRD among the project's `objects` takes precedence.
 */
export const provideDeclaredApis = (trial: Trial, objects: readonly KubeObject[]): Promise<void> =>
  trial.runExclusively(() => addDeclaredApis(trial, objects));

async function addDeclaredApis(trial: Trial, objects: readonly KubeObject[]): Promise<void> {
  const { cluster, settings } = trial;
  const crds = objects.filter(isCrd);
  for (const api of settings.apis) {
    const available = [...servedCapabilities(trial), ...crds.flatMap(capabilitiesOfCrd)];
    if (available.includes(formatApi(api))) continue;
    const { group, version, kind = defaultKind } = api;
    const declared = { group, kind, versions: [version] };
    const isServed = cluster.resources().some((it) => isKind(it, declared));
    const isDefinedByCluster = isServed && !hasStandInCrd(trial, declared);
    const isDefinedByProject = crds.some((crd) => definesKind(crd, declared));
    const hasRealCrd = isDefinedByProject || isDefinedByCluster;
    // A stand-in cannot extend a built-in group such as `apps`, and must not replace a real CRD.
    if (isCustomApi(api) && !hasRealCrd) {
      await installStandInCrd(trial, declared);
      continue;
    }
    const reason = hasRealCrd ? 'its CRD lacks that version' : 'frontdesk does not serve it';
    const line = `the API ${formatApi(api)} of --api-versions, because ${reason}`;
    if (!trial.stepLog.notChecked.includes(line)) trial.stepLog.notChecked.push(line);
  }
}

const definesKind = (crd: KubeObject, { group, kind }: GroupKind): boolean =>
  getString(crd, 'spec', 'group') === group && getString(crd, 'spec', 'names', 'kind') === kind;

const discoveryTimeoutMs = 5000;
const discoveryPollMs = 5;

/** Creates or extends the kind's CRD, and waits until the cluster serves all its versions. */
async function installStandInCrd(trial: Trial, wanted: UnknownKind): Promise<void> {
  const { client, standIns } = trial;
  const standIn = mergeWithEarlierStandIn(trial, wanted);
  standIns.push(standIn);
  try {
    await client.apply(standInCrd(standIn), { fieldManager: 'frontdesk', force: true });
  } catch (error) {
    // No CRD can have this group, kind or version. Applying the object then fails, and is reported.
    if (error instanceof ApiError) return;
    throw error;
  }
  await waitUntilServed(trial, standIn, standInCrd(standIn));
}

/** Waits until the cluster serves each version of a CRD, which it never does if the names conflict. */
export async function waitUntilServed(
  { cluster, clock }: Trial,
  kind: GroupKind,
  crd: KubeObject,
): Promise<void> {
  const versions = getObjects(crd, 'spec', 'versions').filter((it) => getBool(it, 'served'));
  const isServed = ({ name }: JsonObject): boolean =>
    cluster.resources().some((it) => isKind(it, kind) && it.version === name);
  const deadlineMs = clock.monotonic() + discoveryTimeoutMs;
  while (!versions.every(isServed) && clock.monotonic() < deadlineMs)
    await keepProcessAlive(sleep(clock, discoveryPollMs));
}

/** A CRD's scope is immutable, so an earlier stand-in is kept, and only gains the new versions. */
function mergeWithEarlierStandIn(trial: Trial, wanted: UnknownKind): UnknownKind {
  const earlier = findStandInCrd(trial, wanted);
  if (earlier === undefined) return wanted;
  return { ...earlier, versions: [...new Set([...earlier.versions, ...wanted.versions])] };
}

function isClusterScoped(object: KubeObject, all: readonly KubeObject[], trial: Trial): boolean {
  const groupKind = groupKindOf(object);
  const served = trial.cluster.resources().find((resource) => isKind(resource, groupKind));
  if (served !== undefined) return served.scope === 'Cluster';
  return all.some(
    (crd) =>
      isCrd(crd) && definesKind(crd, groupKind) && getString(crd, 'spec', 'scope') === 'Cluster',
  );
}

/** Creates each Namespace that the objects use but do not define. Resolves to whether it added any. */
async function provideNamespaces(trial: Trial, objects: readonly KubeObject[]): Promise<boolean> {
  const kind = { apiVersion: 'v1', kind: 'Namespace' };
  const { items: stored } = await trial.client.list(kind);
  const known = [...stored, ...objects.filter(isNamespace)].map(
    ({ metadata }) => metadata.name ?? '',
  );
  let hasAdded = false;
  // The namespace in the manifest of a cluster-scoped object has no effect.
  const namespaced = objects.filter((object) => !isClusterScoped(object, objects, trial));
  for (const name of new Set(namespaced.map(({ metadata }) => metadata.namespace))) {
    if (typeof name !== 'string' || name === '' || known.includes(name)) continue;
    // The user's cluster would not have a Namespace that Flux or Argo CD has just pruned.
    const hasExisted = trial.cluster.recorder.named(groupKindOf(kind), undefined, name).length > 0;
    if (hasExisted && trial.gitOps.hasDeliveries) continue;
    const created = await trial.client
      .create({ ...kind, metadata: { name } })
      .catch(() => undefined);
    // If the name is invalid, applying the objects in that namespace fails too, and is reported.
    if (created === undefined) continue;
    const target = { kind: 'Namespace', namespace: undefined, name };
    // The manifests of -f are applied before the project, which may well create the namespace.
    const isForCluster = trial.projectStartMs === 0;
    const message = isForCluster
      ? `the manifests of -f have objects in the namespace "${name}", but do not create it`
      : `the project has objects in the namespace "${name}", but does not create it`;
    // A likely typo of a known Namespace gets a "did you mean". Otherwise, the problem is a note.
    const diagnosis = unknownValue(correctTypo(name, known));
    trial.report(missingNamespaceRule, { target, message, ...diagnosis });
    hasAdded = true;
  }
  return hasAdded;
}
