// Two rules for an upgrade that changes a value that a Pod depends on. Their messages never show
// values.
// https://helm.sh/docs/howto/charts_tips_and_tricks/#automatically-roll-deployments
import { getString, getStringMap } from '../../../../apiserver/apimachinery/field-accessors.ts';
import { claimNamesOf } from '../../../../simulation/kubelet/attachment.ts';
import { knownProjects } from '../../../live/known-projects.ts';
import { describeObject } from '../../../report.ts';
import { runningPods } from '../../snapshot/pods.ts';
import { readinessOf } from '../../snapshot/readiness.ts';
import {
  isLive,
  isReleaseRecord,
  labelOf,
  listObjects,
  nameOf,
  type AnyObject,
  type Entry,
  type Snapshot,
} from '../../snapshot/snapshot.ts';
import type { Moments } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';
import { configUsesOf, dataOf, type ConfigUse } from '../shared/config-uses.ts';

interface SecretFacts {
  /** Whether a second, identical upgrade has changed the value again. */
  readonly isRandom: boolean;
  /** Whether the values are certificates or salted hashes. */
  readonly isReissuable: boolean;
  /** Whether a Pod still runs with the old value. Otherwise only its volume may hold that value. */
  readonly isStale: boolean;
}

export const secretReplacedRule: Rule<SecretFacts> = {
  name: 'secret-replaced',
  severity: 'warning',
  summary: 'An upgrade replaces the value of a Secret while a Pod or its volume keeps the old one.',
  example: '`randAlphaNum` gives a database a new password at each upgrade.',
  fix: 'Reuse the value with `lookup`.',
  checks: { repeatedUpgrade: checkReplacedSecrets },
  assumptions: [
    {
      name: 'change-is-intended',
      summary:
        'You meant to change a Secret. frontdesk repeats the upgrade, and a Secret that changes again stays a warning.',
      explain: ({ isRandom }) => !isRandom && 'you meant to change it',
    },
    {
      name: 'value-is-reissued',
      summary:
        'The chart issues a new certificate, or salts a hash again on purpose, and no Pod keeps the old one.',
      explain: ({ isReissuable, isStale }) =>
        isReissuable && !isStale && 'the chart issues a new certificate or salt on purpose',
    },
  ],
};

interface StaleFacts {
  readonly workload: AnyObject;
  readonly config: AnyObject;
}

export const staleConfigRule: Rule<StaleFacts> = {
  name: 'stale-config',
  severity: 'warning',
  summary: 'Pods keep an old value of a ConfigMap or Secret, because nothing restarts them.',
  example: 'A ConfigMap changes, and Pods keep the old variable or `subPath` file.',
  fix: 'Put its checksum in the Pod template.',
  checks: { repeatedUpgrade: checkStaleConfig },
  assumptions: [
    {
      name: 'restarted-later',
      summary:
        'Reloader or Wave restarts the Pods, or you do, as the strategy `OnDelete` requires.',
      explain: explainLaterRestart,
    },
  ],
};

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

/** Returns undefined if the object is new or gone. The checks of references cover the latter. */
function findChange(
  { kind, name, keys }: ConfigUse,
  namespace: string | undefined,
  { before, after, afterRepeat }: Moments['repeatedUpgrade'],
): ConfigChange | undefined {
  const oldConfig = before.latest(kind, namespace, name);
  const config = after.snapshot.latest(kind, namespace, name);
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

/** A change of a ConfigMap or Secret, as it affects one running Pod. */
interface AffectedUse extends ConfigChange {
  readonly workload: Entry;
  /** Whether the Pod still runs with the old value. */
  readonly isStale: boolean;
  readonly hasPersistentVolume: boolean;
}

function* findAffectedUses(upgrade: Moments['repeatedUpgrade']): Iterable<AffectedUse> {
  const { before, after } = upgrade;
  for (const pod of runningPods(after.snapshot)) {
    const workload = after.snapshot.ownerOf(pod);
    if (workload === undefined) continue;
    const isOldPod = before.get(pod.metadata.uid) !== undefined;
    // Another rule reports the old Pods of a rollout that has not finished.
    const isRollingOut = readinessOf(workload, after)?.ready === false;
    const hasPersistentVolume = claimNamesOf(pod).length > 0;
    for (const use of configUsesOf(pod)) {
      const change = findChange(use, pod.metadata.namespace, upgrade);
      if (change === undefined || change.changedKeys.length === 0) continue;
      // An environment variable, for example, is read only once, when the container starts.
      const isStale = isOldPod && !isRollingOut && use.isReadOnce;
      yield { ...change, workload, isStale, hasPersistentVolume };
    }
  }
}

export function* checkReplacedSecrets(
  upgrade: Moments['repeatedUpgrade'],
): Iterable<Problem<SecretFacts>> {
  for (const use of findAffectedUses(upgrade)) {
    const { config, replacedKeys, workload, isRandom, isStale } = use;
    // A database stores its first password on its volume, so even a new Pod expects the old one.
    if (replacedKeys.length === 0 || (!isStale && !use.hasPersistentVolume)) continue;
    const isReissuable = replacedKeys.every((key) =>
      reissuableValue.test(atob(getString(config.object, 'data', key))),
    );
    const dependence = isStale ? 'keeps the old value' : 'has a persistent volume';
    yield {
      object: nameOf(config),
      message: `the upgrade replaces ${replacedKeys.join(', ')}, used by ${labelOf(workload.object)}, which ${dependence}`,
      advice: '; it changes although no input does: reuse the existing value with `lookup`',
      group: `${describeObject(nameOf(config))} has new values for ${replacedKeys.join(', ')}`,
      isRandom,
      isReissuable,
      isStale,
    };
  }
}

function* checkStaleConfig(upgrade: Moments['repeatedUpgrade']): Iterable<Problem<StaleFacts>> {
  for (const { config, changedKeys, workload, isStale, isRandom } of findAffectedUses(upgrade)) {
    // The fix for a random value is not a restart, but to stop regenerating it.
    if (!isStale || isRandom) continue;
    const { kind, namespace, name } = nameOf(config);
    yield {
      object: nameOf(workload),
      target: { kind, namespace, name },
      message: `its Pods keep the old ${changedKeys.join(', ')} of ${kind} ${name}, because nothing restarts them`,
      advice: '; put a checksum of it in an annotation of the Pod template',
      workload: workload.object,
      config: config.object,
    };
  }
}

function explainLaterRestart({ workload, config }: StaleFacts): string | false {
  if (getString(workload, 'spec', 'updateStrategy', 'type') === 'OnDelete')
    return 'you delete them yourself, as the strategy OnDelete requires';
  const annotations = {
    ...getStringMap(workload, 'spec', 'template', 'metadata', 'annotations'),
    ...workload.metadata.annotations,
  };
  const isRestarted = knownProjects.some((it) => it.restartsWorkload?.(annotations, config));
  return isRestarted && 'Reloader or Wave restarts them, as an annotation asks';
}

/**
 * Returns a line for the report's "Not checked" section, with the Secrets whose values an upgrade
 * has replaced although no Pod here depends on the old ones. Secrets with a problem in `reported`
 * are left out.
 */
export function describeUncheckedSecrets(
  before: Snapshot,
  after: Snapshot,
  reported: readonly Problem[],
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
