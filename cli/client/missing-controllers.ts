// Tells the user when a command depends on controllers that do not seem to run. frontdesk starts
// them only on request, so a wait would otherwise never end, and not say why.
import { getObjects, getInt, getString } from '../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { ClientHost } from './host.ts';
import { creationTimeOf } from './objects.ts';

/** A running controller or scheduler reacts to a change well within this time. */
const reactionMs = 3000;

/** Whether the object lacks what its controller or the scheduler writes first. */
function isUnattended(object: KubeObject): boolean {
  const hasNoConditions = getObjects(object, 'status', 'conditions').length === 0;
  switch (`${object.apiVersion} ${object.kind}`) {
    case 'v1 Pod':
      return hasNoConditions && getString(object, 'spec', 'nodeName') === '';
    case 'batch/v1 Job':
      return hasNoConditions && getString(object, 'status', 'startTime') === '';
    case 'apps/v1 DaemonSet':
    case 'apps/v1 Deployment':
    case 'apps/v1 ReplicaSet':
    case 'apps/v1 StatefulSet':
      return (
        getInt(object, 'status', 'observedGeneration') < getInt(object, 'metadata', 'generation')
      );
    default:
      return false;
  }
}

/** For a command that has found nothing, because a controller has yet to act on the object. */
export function noteMissingControllers(host: ClientHost, object: KubeObject | undefined): void {
  if (object === undefined || !isUnattended(object)) return;
  const subject = `${object.kind} ${object.metadata.name ?? ''}`;
  host.stderr(`Note: no controller has acted on ${subject} yet. ${host.controllersAdvice}\n`);
}

/** Like `noteMissingControllers`, but leaves out a new object and one that has a status. */
export function noteNeverAttended(host: ClientHost, object: KubeObject): void {
  const isOld = Date.now() - creationTimeOf(object) > reactionMs;
  if (isOld && getInt(object, 'status', 'observedGeneration') === 0)
    noteMissingControllers(host, object);
}

/** Passes on the states of an object, and prints the note if the wait for the next one drags on. */
export async function* withControllersNote(
  host: ClientHost,
  states: AsyncIterable<KubeObject | undefined>,
): AsyncGenerator<KubeObject | undefined> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  try {
    for await (const state of states) {
      clearTimeout(timer);
      timer = setTimeout(noteMissingControllers, reactionMs, host, state);
      yield state;
    }
  } finally {
    clearTimeout(timer);
  }
}
