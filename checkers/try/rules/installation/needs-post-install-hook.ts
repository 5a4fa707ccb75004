// A workload needs an object that exists only after a post-install hook. With `--wait`, which is
// the default of Flux, Helm runs those hooks only once the workloads are ready, so each waits for
// the other. `try` runs Helm without `--wait`, and finds this from the references.
// https://helm.sh/docs/topics/charts_hooks/#hooks-and-the-release-lifecycle
import { getOptionalInt } from '../../../../apiserver/apimachinery/field-accessors.ts';
import { hookEventsOf, releaseOf } from '../../snapshot/helm.ts';
import { labelOf, type Entry } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem, Rule } from '../rule.ts';
import { findCreatingWorkloads, predictObjects } from '../shared/creators.ts';
import { isNeededByPod, resolveReferences, type ResolvedReference } from '../shared/references.ts';

export const needsPostInstallHookRule: Rule = {
  name: 'needs-post-install-hook',
  severity: 'warning',
  summary: '`helm install --wait` hangs, because a Pod needs what a post-install hook creates.',
  example:
    'A Deployment mounts a Secret, and that Secret or its Certificate is a post-install hook.',
  fix: 'Make it a pre-install hook, or an ordinary object.',
  checks: { object: checkWorkload },
};

function* checkWorkload(subject: Subject): Iterable<Problem> {
  if (!isAwaitedByHelm(subject)) return;
  const flags = subject.entry.type === 'Job' ? '--wait --wait-for-jobs' : '--wait';
  for (const reference of resolveReferences(subject).filter(isNeededByPod)) {
    const origins = findOrigins(reference);
    const [hook] = origins;
    if (hook === undefined || !origins.every(runsOnlyAfterInstallation)) continue;
    const { target, found } = reference;
    const needed = `${target.kind} ${target.name}`;
    const origin =
      found === undefined
        ? `comes from the post-install hook ${labelOf(hook.object)}`
        : 'is a post-install hook';
    yield {
      target,
      message: `its Pods need ${needed}, which ${origin}, so helm install ${flags} hangs, as does Flux by default`,
      advice:
        '; Helm runs that hook only once the Pods are ready: make it a pre-install hook, or an ordinary object',
      group: `${needed} in ${subject.namespace ?? ''} comes from a post-install hook`,
    };
  }
}

/** Helm waits for the Pods of a release's workloads. It waits for a Job with --wait-for-jobs, as Flux does. */
function isAwaitedByHelm({ entry, object, pod }: Subject): boolean {
  const hasPods =
    pod !== undefined &&
    entry.type !== 'CronJob' &&
    getOptionalInt(object, 'spec', 'replicas') !== 0;
  return hasPods && releaseOf(entry) !== undefined;
}

/** Returns the target as it was first created, or else the objects that would cause its creation. */
function findOrigins({ subject, target, found }: ResolvedReference): (Entry | undefined)[] {
  const { snapshot } = subject;
  if (found !== undefined)
    return snapshot.named(target.kind, target.namespace, target.name).slice(0, 1);
  const controllerInputs = predictObjects(subject, target)
    .filter(({ name }) => name === target.name)
    .map(({ input }) => snapshot.get(input.metadata.uid));
  const workloads = findCreatingWorkloads(subject, target).filter(({ names }) =>
    names.includes(target.name),
  );
  return [...controllerInputs, ...workloads.map(({ entry }) => entry)];
}

function runsOnlyAfterInstallation(entry: Entry | undefined): boolean {
  const events = hookEventsOf(entry);
  return events.includes('post-install') && !events.includes('pre-install');
}
