// Predicts what would create a missing object in a real cluster. In `frontdesk try`, no container
// and no third-party controller runs, so a Secret that a Pod needs may be missing only here. There
// are three candidates:
//
//   findCreatingWorkloads  A workload of the project, such as a Job that may create Secrets.
//   predictObjects         A well-known controller, such as cert-manager for a Certificate.
//   findOperatorInput      An unknown operator, such as one that creates `db-app` for Cluster `db`.
import { getObject } from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import type { Pod } from '../../../../apiserver/kinds/objects.ts';
import type { Container } from '../../../../simulation/behaviors/container-plan.ts';
import { requiredReferences } from '../../../../simulation/kubelet/references.ts';
import { groupKindOf } from '../../../group-kind.ts';
import { knownProjects } from '../../../live/known-projects.ts';
import {
  allContainersOf,
  hasPodTemplate,
  podLabelsOfManifest,
  podOf,
  textsOf,
} from '../../snapshot/pods.ts';
import { isVisibleIn, labelOf, type AnyObject, type Entry } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Target } from '../rule.ts';
import { compareLabels, type Labels } from './labels.ts';
import { allowsVerb, rulesOf } from './permissions.ts';

/** One of the user's workloads that may create a Secret or ConfigMap. */
interface CreatingWorkload {
  readonly entry: Entry;
  /** For example, `Job create-certs`. */
  readonly label: string;
  /** The names that it may create: words in its containers' settings, and names in its RBAC rules. */
  readonly names: readonly string[];
}

/** Returns the workloads in the subject's namespace that may create objects of the target's kind. */
export function findCreatingWorkloads(subject: Subject, target: Target): CreatingWorkload[] {
  if (target.kind !== 'Secret' && target.kind !== 'ConfigMap') return [];
  const { snapshot, namespace = '' } = subject;
  // If the subject is a Helm hook, Helm waits for it, so a workload installed later comes too late.
  const startsInTime = ({ createdAtMs }: Entry): boolean =>
    !subject.entry.isHook || createdAtMs <= subject.entry.createdAtMs;
  return ['Job', 'Deployment', 'StatefulSet', 'DaemonSet', 'Pod']
    .flatMap((type) => snapshot.list(type, namespace))
    .filter((workload) => workload.isUserCreated && startsInTime(workload))
    .flatMap((workload) => asCreatingWorkload(workload, subject, target) ?? []);
}

/**
 * Returns undefined if the workload has no permission to create the target, or cannot start without
 * the target.
 */
function asCreatingWorkload(
  workload: Entry,
  { snapshot, namespace = '' }: Subject,
  target: Target,
): CreatingWorkload | undefined {
  const pod = podOf(workload);
  if (pod === undefined) return undefined;
  const plural = `${target.kind.toLowerCase()}s`;
  const rules = rulesOf(pod, namespace, snapshot);
  const containers = containersStartingWithout(pod, target);
  if (!allowsVerb(rules, 'create', plural) || containers.length === 0) return undefined;
  // The argument `--secret-name=web-tls`, for example, has the word `web-tls`.
  const words = containers.flatMap(textsOf).flatMap((text) => text.split(/[^\w.-]+/));
  // RBAC cannot limit `create` to a name, so a role names the object in its rule for another verb.
  const resourceNames = rules
    .filter(({ resources }) => resources.includes(plural))
    .flatMap((rule) => rule.resourceNames);
  return { entry: workload, label: labelOf(workload.object), names: [...words, ...resourceNames] };
}

/**
 * Returns the containers that can start while the target is missing, and so could create it. A
 * variable from the target blocks its container, and a volume blocks the whole Pod.
 */
function containersStartingWithout(pod: Pod, target: Target): Container[] {
  const uses = requiredReferences(pod).filter(
    ({ kind, name }) => kind === target.kind && name === target.name,
  );
  if (uses.some(({ volume }) => volume !== undefined)) return [];
  return allContainersOf(pod).filter(({ name }) => uses.every((use) => use.container !== name));
}

/** Each says what a well-known controller creates from which input: a Secret from a Certificate. */
const knownCreations = knownProjects.flatMap(({ creates = [] }) => creates);

/** An object that a well-known controller would create for `input`, such as a Certificate. */
interface PredictedObject {
  readonly name: string;
  readonly input: AnyObject;
  /** Empty if the keys are unknown. */
  readonly keys: readonly string[];
}

/** Returns what well-known controllers would create of the target's kind, in its namespace. */
export function predictObjects(subject: Subject, { kind, namespace }: Target): PredictedObject[] {
  const predicted: PredictedObject[] = [];
  for (const creation of knownCreations.filter((it) => it.kind === kind)) {
    const inputs = subject
      .list(creation.inputType)
      .filter((input) => isVisibleIn(namespace, input));
    for (const input of inputs) {
      const keys = creation.keysOf?.(input) ?? [];
      for (const name of creation.namesOf(input)) predicted.push({ name, input, keys });
    }
  }
  return predicted;
}

/** Returns the keys that a well-known controller may write to the target, if they are known. */
export const predictKeys = (subject: Subject, target: Target): string[] =>
  predictObjects(subject, target)
    .filter(({ name }) => name === target.name)
    .flatMap(({ keys }) => keys);

/** A kind that ends in one of these words describes servers that an operator runs. */
const serverKindEndings = [
  ...['Cluster', 'Database', 'DB', 'Instance', 'Server', 'SQL', 'Tenant'],
  ...knownProjects.flatMap(({ serverKinds = [] }) => serverKinds),
].map((ending) => ending.toLowerCase());
/** A spec with such a field also describes servers, unless it has a Pod template of its own. */
const serverFields = ['image', 'instances', 'replicas', 'storage'];
/** The operator of a kind such as KafkaUser writes credentials. A PushSecret only reads them. */
const credentialKind = /(Bucket|BucketClaim|Credentials?|Password|(?<!Push)Secret|User)$/;

/** Whether a custom resource asks its operator to run servers, as a RedisCluster does. */
function describesServers(resource: KubeObject): boolean {
  if (serverKindEndings.some((ending) => resource.kind.toLowerCase().endsWith(ending))) return true;
  const spec = getObject(resource, 'spec') ?? {};
  return !hasPodTemplate(resource) && serverFields.some((field) => field in spec);
}

/** Whether the operator of a custom resource is likely to create objects of the kind for it. */
function mayCreateKind(
  { type, object }: { type: string; object: KubeObject },
  kind: string,
): boolean {
  // A well-known controller creates exactly what `predictObjects` returns.
  if (knownCreations.some((it) => it.kind === kind && it.inputType === type)) return false;
  if (kind === 'Secret' || kind === 'ConfigMap')
    return describesServers(object) || credentialKind.test(object.kind);
  // The controller of a Gateway may also run a server for it, namely a proxy.
  const isPartOfServer = ['Deployment', 'Pod', 'Service', 'StatefulSet'].includes(kind);
  return isPartOfServer && (describesServers(object) || object.kind === 'Gateway');
}

/** Whether `part` is one or more whole words of the name, as `db` is of `owner.db-app`. */
function containsWords(name: string, part: string): boolean {
  const delimit = (text: string): string => `-${text.replaceAll('.', '-')}-`;
  return delimit(name).includes(delimit(part));
}

/**
 * Returns the custom resource for which an operator probably creates the target. Operators name what
 * they create after their custom resource, as in `db-app` for `db`.
 */
export function findOperatorInput(subject: Subject, target: Target): AnyObject | undefined {
  return subject
    .customResources(target.namespace)
    .filter(({ object }) => containsWords(target.name, object.metadata.name))
    .find((entry) => mayCreateKind(entry, target.kind))?.object;
}

/** Without a cluster to ask, a group with a dot counts as custom, unless it is one of Kubernetes' own. */
function classify(manifest: KubeObject): { type: string; isCustom: boolean } {
  const { group, kind } = groupKindOf(manifest);
  const isCustom = /\./.test(group) && !/^\w+(\.authorization)?\.k8s\.io$/.test(group);
  return { type: isCustom ? `${kind}.${group}` : kind, isCustom };
}

/** Whether the target would exist if the manifest were applied, by the same tests as for one that is. */
export function wouldProvideObject(manifest: KubeObject, { kind, name }: Target): boolean {
  const { type, isCustom } = classify(manifest);
  const ownName = manifest.metadata.name ?? '';
  if (ownName === name && (kind === manifest.kind || kind === type)) return true;
  const isPredicted = knownCreations.some(
    (it) => it.kind === kind && it.inputType === type && it.namesOf(manifest).includes(name),
  );
  if (isPredicted) return true;
  return (
    isCustom && containsWords(name, ownName) && mayCreateKind({ type, object: manifest }, kind)
  );
}

/** Whether Pods with the labels may exist if the manifest were applied. */
export function wouldProvidePods(manifest: KubeObject, wanted: Labels): boolean {
  const { type, isCustom } = classify(manifest);
  if (isCustom) return hasPodTemplate(manifest) || mayCreateKind({ type, object: manifest }, 'Pod');
  const labels = podLabelsOfManifest(manifest);
  return labels !== undefined && compareLabels(wanted, labels).distance === 0;
}
