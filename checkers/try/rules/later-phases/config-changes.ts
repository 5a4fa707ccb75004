// Two rules of `frontdesk try`, for an upgrade that changes a value that a Pod depends on:
//
//   stale-config     A Pod reads the value only at its start, and nothing restarts the Pod.
//   secret-replaced  A Secret gets a new value, such as a password from `randAlphaNum`, while a
//                    Pod keeps the old one or has stored it on a volume.
//
// They compare snapshots of the cluster (`Snapshot`) before and after the upgrade. A problem's
// `cause` holds the facts from which ../assumptions.ts may reduce it to a note. Messages never show
// values.
// https://helm.sh/docs/howto/charts_tips_and_tricks/#automatically-roll-deployments
import { getString } from '../../../../apiserver/apimachinery/field-accessors.js';
import { claimNamesOf } from '../../../../simulation/kubelet/attachment.js';
import { describeObject } from '../../../report.js';
import { runningPods } from '../../snapshot/pods.js';
import {
  isLive,
  isReleaseRecord,
  labelOf,
  listObjects,
  nameOf,
  type Entry,
  type Snapshot,
} from '../../snapshot/snapshot.js';
import type { ClusterState } from '../../trial/trial.js';
import type { RuleProblem } from '../rule.js';
import { configUsesOf, dataOf, type ConfigUse } from '../shared/config-uses.js';

/**
 * Matches the values that a chart may regenerate without harm: a PEM certificate or key, and a
 * bcrypt hash such as `$2a$10$…`, whose salt is random.
 */
const reissuableValue = /-----BEGIN |\$2[aby]\$\d\d\$/;

/** An upgrade's effect on the keys of a ConfigMap or Secret that one container reads. */
interface ConfigChange {
  readonly config: Entry;
  /** The keys that were added, removed or given another value. */
  readonly changedKeys: readonly string[];
  /** The keys of a Secret that were given another value. */
  readonly replacedKeys: readonly string[];
  /** Whether a second, identical upgrade has replaced one of them again. */
  readonly isRandom: boolean;
}

interface Snapshots {
  readonly before: Snapshot;
  readonly after: Snapshot;
  /** After a second, identical upgrade. It is the same as `after` if there was none. */
  readonly afterRepeat: Snapshot;
}

/** Returns undefined if the object is new or gone. The checks of references cover the latter. */
function findChange(
  { kind, name, keys }: ConfigUse,
  namespace: string | undefined,
  { before, after, afterRepeat }: Snapshots,
): ConfigChange | undefined {
  const oldConfig = before.latest(kind, namespace, name);
  const config = after.latest(kind, namespace, name);
  if (!isLive(oldConfig) || !isLive(config)) return undefined;
  const oldData = dataOf(oldConfig.object);
  const newData = dataOf(config.object);
  const repeatedData = dataOf(afterRepeat.latest(kind, namespace, name)?.object);
  const readKeys = keys === 'all' ? Object.keys({ ...oldData, ...newData }) : keys;
  const changedKeys = readKeys.filter((key) => oldData[key] !== newData[key]);
  const replacedKeys =
    kind === 'Secret' ? changedKeys.filter((key) => key in oldData && key in newData) : [];
  const isRandom = replacedKeys.some((key) => newData[key] !== repeatedData[key]);
  return { config, changedKeys, replacedKeys, isRandom };
}

/**
 * `isStale` is true if a Pod still runs with the old value, and false if the only concern is that
 * its volume may hold that value.
 */
function secretReplaced(
  change: ConfigChange,
  workload: Entry,
  { isStale }: { readonly isStale: boolean },
): RuleProblem {
  const { config, replacedKeys, isRandom } = change;
  const isReissuable = replacedKeys.every((key) =>
    reissuableValue.test(atob(getString(config.object, 'data', key))),
  );
  const dependence = isStale ? 'keeps the old value' : 'has a persistent volume';
  return {
    rule: 'secret-replaced',
    object: nameOf(config),
    message: `the upgrade replaces ${replacedKeys.join(', ')}, used by ${labelOf(workload.object)}, which ${dependence}`,
    advice: '; it changes although no input does: reuse the existing value with `lookup`',
    group: `${describeObject(nameOf(config))} has new values for ${replacedKeys.join(', ')}`,
    cause: { type: 'secret-replaced', isRandom, isReissuable, isStale },
  };
}

function staleConfig({ config, changedKeys }: ConfigChange, workload: Entry): RuleProblem {
  const { kind, namespace, name } = nameOf(config);
  return {
    rule: 'stale-config',
    object: nameOf(workload),
    target: { kind, namespace, name },
    message: `its Pods keep the old ${changedKeys.join(', ')} of ${kind} ${name}, because nothing restarts them`,
    advice: '; put a checksum of it in an annotation of the Pod template',
    cause: { type: 'stale-config', workload: workload.object, config: config.object },
  };
}

/** `afterRepeat` is the cluster after a second, identical upgrade, if there was one. */
export function* checkConfigChanges(
  before: Snapshot,
  { snapshot: after, readiness }: ClusterState,
  afterRepeat = after,
): Iterable<RuleProblem> {
  for (const pod of runningPods(after)) {
    const workload = after.ownerOf(pod);
    if (workload === undefined) continue;
    const isOldPod = before.get(pod.metadata.uid) !== undefined;
    // Another rule reports the old Pods of a rollout that has not finished.
    const isRollingOut = readiness.get(workload.object.metadata.uid)?.ready === false;
    // A database stores its first password on its volume, so even a new Pod expects the old one.
    const hasPersistentVolume = claimNamesOf(pod).length > 0;
    for (const use of configUsesOf(pod)) {
      const change = findChange(use, pod.metadata.namespace, { before, after, afterRepeat });
      if (change === undefined || change.changedKeys.length === 0) continue;
      // An environment variable, for example, is read only once, when the container starts.
      const isStale = isOldPod && !isRollingOut && use.isReadOnce;
      if (change.replacedKeys.length > 0 && (isStale || hasPersistentVolume))
        yield secretReplaced(change, workload, { isStale });
      // `stale-config` advises a restart, but the fix for a random value is to stop regenerating it.
      if (isStale && !change.isRandom) yield staleConfig(change, workload);
    }
  }
}

/**
 * Returns a line for the report's "Not checked" section, with the Secrets whose values an upgrade
 * has replaced although no Pod here depends on the old ones. Secrets with a problem in `reported`
 * are left out.
 */
export function describeUncheckedSecrets(
  before: Snapshot,
  after: Snapshot,
  reported: readonly RuleProblem[],
): string[] {
  const reportedNames = reported.map(({ object }) => describeObject(object));
  const replaced = after.installed.filter((entry) => {
    const { namespace, name } = entry.object.metadata;
    if (entry.type !== 'Secret' || isReleaseRecord(entry.object)) return false;
    if (reportedNames.includes(describeObject(nameOf(entry)))) return false;
    const oldData = dataOf(before.latest('Secret', namespace, name)?.object);
    const newData = dataOf(entry.object);
    return Object.keys(oldData).some((key) => key in newData && newData[key] !== oldData[key]);
  });
  if (replaced.length === 0) return [];
  return [
    `whether anything outside the Pods needs the values that the upgrade replaced in ${listObjects(replaced)}`,
  ];
}
