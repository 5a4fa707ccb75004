// Two rules for what `helm rollback` does not restore. Hooks are not part of a release, so a hook
// that an upgrade has replaced stays as it is. One rule reads that from the annotations, and the
// other compares the cluster after the phase `rollback` with the old version.
// https://helm.sh/docs/topics/charts_hooks/#hook-resources-are-not-managed-with-corresponding-releases
import { keyFor } from '../../../../apiserver/apimachinery/object-key.ts';
import { claimNamesOf } from '../../../../simulation/kubelet/attachment.ts';
import { hookEventsOf, latestRevisionOf, releaseOf } from '../../snapshot/helm.ts';
import { isLive, nameOf, type Entry } from '../../snapshot/snapshot.ts';
import { Subject } from '../../snapshot/subject.ts';
import type { Moments } from '../moments.ts';
import type { Problem, Rule, RuleAssumption } from '../rule.ts';
import { configUsesOf, dataOf, type ConfigUse } from '../shared/config-uses.ts';

interface Facts {
  /** Whether the object is a hook's Secret. It often holds credentials, which should stay current. */
  readonly isHookSecret: boolean;
}

const newSecretStillFits: RuleAssumption<Facts> = {
  name: 'new-secret-still-fits',
  summary: "After a rollback, the old version works with the new values of a hook's Secret.",
  explain: ({ isHookSecret }) => isHookSecret && 'the old version works with the new values',
};

interface HookFacts extends Facts {
  /** Whether the hook's name seems to change with each version, so that the old hook stays. */
  readonly isNameVersioned: boolean;
}

export const usesHookConfigRule: Rule<HookFacts> = {
  name: 'uses-hook-config',
  severity: 'warning',
  summary:
    "A workload uses a hook's ConfigMap or Secret, which a rollback leaves at the new version.",
  example: 'A Deployment shares a `pre-install,pre-upgrade` ConfigMap with a migration Job.',
  fix: 'Give the workload an ordinary copy, or add the event `pre-rollback`.',
  checks: { object: checkHookConfigs },
  assumptions: [
    {
      name: 'hook-name-changes',
      summary:
        "A hook whose name has a version, a hash or the release's revision gets a new name whenever its values change.",
      explain: ({ isNameVersioned }) =>
        isNameVersioned && 'new values get a new name, so the old object stays',
    },
    newSecretStillFits,
  ],
};

export const notRolledBackRule: Rule<Facts> = {
  name: 'not-rolled-back',
  severity: 'error',
  summary: 'After a rollback, something that a workload uses is not as in the old version.',
  example: "A hook's ConfigMap keeps its new values, or a deleted claim comes back empty.",
  fix: 'Make it an ordinary object of the release, and keep its name.',
  checks: { rollback: checkRollback },
  assumptions: [newSecretStillFits],
};

/** Whether the object will start Pods after a rollback. A Job has already run. */
const keepsStartingPods = ({ entry, pod }: Subject): boolean =>
  pod !== undefined && !entry.isHook && entry.type !== 'Job';

/** Whether a name has a version such as `1.4.0` or `1-4-0`, a hash, or the release's revision. */
function isVersioned(name: string, { entry, snapshot }: Subject): boolean {
  const revision = String(latestRevisionOf(releaseOf(entry) ?? '', snapshot));
  const isHash = (part: string): boolean => /^[\da-f]{6,}$/.test(part) && /\d/.test(part);
  return (
    /\d[.-]\d+[.-]\d/.test(name) || name.split('-').some((it) => it === revision || isHash(it))
  );
}

function* checkHookConfigs(subject: Subject): Iterable<Problem<HookFacts>> {
  const { snapshot, namespace, pod } = subject;
  if (pod === undefined || !keepsStartingPods(subject)) return;
  for (const { kind, name, isReadOnce } of configUsesOf(pod)) {
    const config = snapshot.latest(kind, namespace, name);
    const events = hookEventsOf(config);
    const isUpgraded = events.includes('pre-upgrade') || events.includes('post-upgrade');
    if (!isLive(config) || !isUpgraded || events.includes('pre-rollback')) continue;
    // A post-rollback hook runs after the old Pods have started, so it restores only mounted files.
    const isRestoredLate = events.includes('post-rollback');
    if (isRestoredLate && !isReadOnce) continue;
    const effect = isRestoredLate
      ? 'restores that only after the Pods have read it'
      : 'leaves that at the new version';
    yield {
      target: { kind, namespace, name },
      message: `it uses ${kind} ${name}, which is a hook, so helm rollback ${effect}`,
      advice: '; give the workload an ordinary copy, or add pre-rollback to helm.sh/hook',
      group: `${kind} ${keyFor(namespace, name)} is a hook`,
      isHookSecret: kind === 'Secret',
      isNameVersioned: isVersioned(name, subject),
    };
  }
}

function* checkRollback({ old, after }: Moments['rollback']): Iterable<Problem<Facts>> {
  for (const workload of old.installed) {
    const subject = new Subject(old, workload);
    const { pod, namespace } = subject;
    if (pod === undefined || !keepsStartingPods(subject)) continue;
    const claims = claimNamesOf(pod).map((name) => ({
      kind: 'PersistentVolumeClaim',
      name,
      keys: [],
    }));
    for (const { kind, name, keys } of [...configUsesOf(pod), ...claims]) {
      const original = old.latest(kind, namespace, name);
      if (!isLive(original)) continue;
      const current = after.latest(kind, namespace, name);
      const difference = describeChange(original, current, keys);
      if (difference === undefined) continue;
      const isHook = isLive(current) && current.isHook;
      yield {
        object: nameOf(workload),
        target: { kind, namespace, name },
        message: `after the rollback, its ${kind} ${name} ${difference}`,
        advice: isHook ? '; it is a hook, and Helm restores only the objects of the release' : '',
        group: `${kind} ${keyFor(namespace, name)} is not rolled back`,
        isHookSecret: isHook && kind === 'Secret',
      };
    }
  }
}

/** Names only the keys that the workload reads, and never their values. */
function describeChange(
  original: Entry,
  current: Entry | undefined,
  keys: ConfigUse['keys'],
): string | undefined {
  if (!isLive(current)) return 'is missing';
  if (original.type === 'PersistentVolumeClaim')
    return current.object.metadata.uid === original.object.metadata.uid
      ? undefined
      : 'is a new one, without the data';
  const [oldData, data] = [dataOf(original.object), dataOf(current.object)];
  const readKeys = keys === 'all' ? Object.keys({ ...oldData, ...data }) : keys;
  const changedKeys = readKeys.filter((key) => oldData[key] !== data[key]);
  return changedKeys.length === 0
    ? undefined
    : `differs from the old version in ${changedKeys.join(', ')}`;
}
