// The rules on a change. Each compares the cluster before an upgrade or a restart with that after it.
import {
  getInt,
  getObject,
  getObjects,
  getString,
  getStringMap,
} from '../../../apiserver/apimachinery/field-accessors.js';
import {
  controllerOf,
  isPodFinished,
  isTerminating,
  type Pod,
} from '../../../apiserver/kinds/objects.js';
import { containersOf } from '../../../simulation/behaviors/plan.js';
import { claimNamesOf } from '../../../simulation/kubelet/attachment.js';
import { pluralize } from '../../report.js';
import { nameOf, type AnyObject, type Entry, type History } from '../history.js';
import type { TryProblem } from '../problem.js';
import type { Outcome } from '../trial.js';
import type { TryChanges } from '../types.js';
import { labelOf, livePods, podOf } from './subject.js';
import { formatLabels } from './suggest.js';

const isLive = (entry: Entry | undefined): entry is Entry =>
  entry !== undefined && !entry.isGone && !isTerminating(entry.object);

const rootOfPod = (history: History, { metadata }: Pod): Entry | undefined =>
  history.rootOf(history.get(metadata.uid));

const runningPods = (history: History): Pod[] =>
  livePods(history).filter((pod) => !isPodFinished(pod));

export function describeChanges(before: History, after: History): TryChanges {
  const replaced = runningPods(before)
    .filter(({ metadata }) => !isLive(after.get(metadata.uid)))
    .map((pod) => rootOfPod(after, pod));
  const deleted = before.installed.filter(({ type, isHook, object: { metadata } }) => {
    const current = after.named(type, metadata.namespace, metadata.name).at(-1);
    return !isHook && current?.deletedAtMs !== undefined;
  });
  return {
    restarted: [...new Set(replaced.filter(isLive))].map(nameOf),
    deleted: deleted.map(nameOf),
  };
}

/** Returns the UIDs of the Pods that are ready endpoints. */
const readyPodsOf = (endpoints: AnyObject): string[] => [
  ...new Set(
    getObjects(endpoints, 'subsets')
      .flatMap((subset) => getObjects(subset, 'addresses'))
      .flatMap((address) => getString(address, 'targetRef', 'uid') || []),
  ),
];

export function* checkOutages(
  before: History,
  after: History,
  sinceMs: number,
  during: 'upgrade' | 'restart',
): Iterable<TryProblem> {
  for (const { object: old } of before.list('Endpoints').filter(isLive)) {
    const { namespace, name, uid } = old.metadata;
    const [oldService, service] = [before, after].map((it) =>
      it.named('Service', namespace, name).at(-1),
    );
    const pods = readyPodsOf(old);
    const hasFallen = after
      .get(uid)
      ?.writes.some((it) => it.request.endedAtMs > sinceMs && readyPodsOf(it.object).length === 0);
    if (pods.length === 0 || hasFallen !== true || !isLive(service)) continue;
    const [from, to] = [oldService, service].map((it) =>
      formatLabels(getStringMap(it?.object, 'spec', 'selector')),
    );
    const workloads = [...new Set(pods.flatMap((pod) => after.rootOf(after.get(pod)) ?? []))];
    const labels = workloads.map(({ object }) => labelOf(object)).join(' and ');
    yield {
      rule: 'service-outage',
      object: nameOf(service),
      message: `it falls from ${pluralize(pods.length, 'ready endpoint')} to none while Pods are replaced`,
      advice:
        from === to
          ? `; the rollout of ${labels} must keep a Pod ready: use RollingUpdate with a lower maxUnavailable`
          : `; its selector changes from ${from ?? ''} to ${to ?? ''}: select only labels that stay the same`,
      cause: {
        type: 'outage',
        podCount: pods.length,
        hasNewSelector: from !== to,
        isJointRestart: during === 'restart' && workloads.length > 1,
      },
    };
  }
}

export function* checkDataLoss(before: History, after: History): Iterable<TryProblem> {
  const rule = 'data-lost';
  const keep = 'keep its name, or annotate it with helm.sh/resource-policy: keep';
  for (const crd of before.list('CustomResourceDefinition').filter(isLive)) {
    if (isLive(after.get(crd.object.metadata.uid))) continue;
    const message = 'the upgrade deletes this CRD, and with it every object of its kind';
    yield { rule, object: nameOf(crd), message, advice: `; ${keep}` };
  }
  const claimKeys = (pod: Pod): string[] =>
    claimNamesOf(pod).map((name) => `${pod.metadata.namespace ?? ''}/${name}`);
  const templates = after.installed.flatMap((entry) => podOf(entry) ?? []);
  const used = new Set([...livePods(after), ...templates].flatMap(claimKeys));
  const oldUsers = new Map(
    runningPods(before).flatMap((pod) => claimKeys(pod).map((key) => [key, pod])),
  );
  for (const claim of before.list('PersistentVolumeClaim').filter(isLive)) {
    const { namespace = '', name, uid } = claim.object.metadata;
    // The claim of an ephemeral volume is meant to end with its Pod.
    if (controllerOf(claim.object)?.kind === 'Pod') continue;
    const oldUser = oldUsers.get(`${namespace}/${name}`);
    const [from, to] = [before, after].map((history) => oldUser && rootOfPod(history, oldUser));
    const isScaledDown =
      isLive(to) &&
      getInt(to.object, 'spec', 'replicas') < getInt(from?.object, 'spec', 'replicas');
    const problem = {
      rule,
      object: nameOf(claim),
      cause: { type: 'claim-released', isScaledDown },
    } as const;
    if (!isLive(after.get(uid)))
      yield {
        ...problem,
        message: 'the upgrade deletes this claim, and with it the data',
        advice: `; ${keep}`,
      };
    else if (from !== undefined && !used.has(`${namespace}/${name}`)) {
      const message = `${labelOf(from.object)} used this claim, and after the upgrade nothing does`;
      yield {
        ...problem,
        message,
        advice: '; the data is left behind: keep the names of the workload and its claims',
      };
    }
  }
}

interface ConfigUse {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  /** Undefined if the Pod uses all keys. */
  readonly key: string | undefined;
  /** Whether the container gets the value only when it starts: as a variable, or through `subPath`. */
  readonly isReadOnce: boolean;
}

function* configUsesOf(pod: Pod): Iterable<ConfigUse> {
  for (const [{ env = [], envFrom = [], volumeMounts = [] }] of containersOf(pod)) {
    const sources = [
      ...env.map(({ valueFrom }) => ({
        configMap: valueFrom?.configMapKeyRef,
        secret: valueFrom?.secretKeyRef,
        subPath: undefined,
      })),
      ...envFrom.map((it) => ({
        configMap: it.configMapRef,
        secret: it.secretRef,
        subPath: undefined,
      })),
      ...volumeMounts.flatMap(({ name, subPath = '' }) => {
        const volume = pod.spec.volumes?.find((it) => it.name === name);
        return (volume?.projected?.sources ?? [volume]).map((it) => ({
          configMap: it?.configMap,
          secret: it?.secret,
          subPath,
        }));
      }),
    ];
    for (const { configMap, secret, subPath } of sources) {
      const source = configMap ?? secret;
      if (source === undefined) continue;
      const use = {
        kind: configMap ? 'ConfigMap' : 'Secret',
        name: getString(source, 'name') || getString(source, 'secretName'),
        isReadOnce: subPath !== '',
      } as const;
      const items = getObjects(source, 'items');
      if (items.length === 0)
        yield { ...use, key: subPath || getString(source, 'key') || undefined };
      for (const item of items)
        if (!subPath || `${getString(item, 'path')}/`.startsWith(`${subPath}/`))
          yield { ...use, key: getString(item, 'key') };
    }
  }
}

/** A certificate or its key, or a bcrypt hash, whose salt is random. */
const reissuable = /-----BEGIN |\$2[aby]\$\d\d\$/;

const dataOf = (entry: Entry | undefined) => ({
  ...getObject(entry?.object, 'data'),
  ...getObject(entry?.object, 'binaryData'),
});

/**
 * Finds Secrets that an upgrade replaces, and Pods that keep an old value. `again` is the cluster
 * after a second, identical upgrade. The messages name keys, and never values.
 */
export function* checkConfigChanges(
  before: History,
  { history: after, readiness }: Outcome,
  again = after,
): Iterable<TryProblem> {
  for (const pod of runningPods(after)) {
    const { namespace, uid } = pod.metadata;
    const root = rootOfPod(after, pod);
    if (root === undefined) continue;
    // The old Pods of a rollout that has not finished are reported by another rule.
    const isOld =
      before.get(uid) !== undefined && readiness.get(root.object.metadata.uid)?.ready !== false;
    for (const { kind, name, key, isReadOnce } of configUsesOf(pod)) {
      const [old, current, last] = [before, after, again].map((it) =>
        it.named(kind, namespace, name).at(-1),
      );
      if (!isLive(old) || !isLive(current)) continue;
      const [from, to, next] = [dataOf(old), dataOf(current), dataOf(last)];
      const changed = Object.keys({ ...from, ...to }).filter(
        (it) => (key ?? it) === it && from[it] !== to[it],
      );
      const replaced = changed.filter((it) => kind === 'Secret' && it in from && it in to);
      const isRandom = replaced.some((it) => to[it] !== next[it]);
      const isStale = isOld && isReadOnce && changed.length > 0;
      if (replaced.length > 0 && (isStale || claimNamesOf(pod).length > 0)) {
        const isReissuable = replaced.every((it) => reissuable.test(atob(getString(to, it))));
        const user = `${labelOf(root.object)}, which ${isStale ? 'keeps the old value' : 'has a persistent volume'}`;
        yield {
          rule: 'secret-replaced',
          object: nameOf(current),
          message: `the upgrade replaces ${replaced.join(', ')}, used by ${user}`,
          advice: '; it changes although no input does: reuse the existing value with `lookup`',
          cause: { type: 'secret-replaced', isRandom, isReissuable, isStale },
        };
      }
      if (!isStale || isRandom) continue;
      yield {
        rule: 'stale-config',
        object: nameOf(root),
        target: { kind, namespace, name },
        message: `its Pods keep the old ${changed.join(', ')} of ${kind} ${name}, because nothing restarts them`,
        advice: '; put a checksum of it in an annotation of the Pod template',
        cause: { type: 'stale-config', workload: root.object, config: current.object },
      };
    }
  }
}
