// frontdesk wait. All objects share one timeout, and each is checked at least once.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { clientFlags, parseKubectlArguments } from '../client/flags.ts';
import type { ClientHost } from '../client/host.ts';
import { withControllersNote } from '../client/missing-controllers.ts';
import { deadlineAfter, followTarget } from '../client/objects.ts';
import { createPlanner, isSelection, type Planner, type Target } from '../client/targets.ts';
import {
  commonFlags,
  namespacedFlags,
  repeatedFlag,
  targetFlags,
  timeoutFlag,
} from '../client/write-flags.ts';
import { readObject, Writer } from '../client/writer.ts';
import { parseWaitCondition, type WaitCondition } from './wait-condition.ts';

export const waitFlags = {
  ...namespacedFlags,
  ...targetFlags,
  'field-selector': clientFlags['field-selector'],
  'all-namespaces': clientFlags['all-namespaces'],
  output: commonFlags.output,
  for: {
    ...repeatedFlag('CONDITION', ''),
    help: 'What to wait for: condition=NAME[=STATUS], jsonpath={PATH}[=VALUE], create or delete.',
  },
  timeout: timeoutFlag('Time to wait. With 0, check once. A negative value sets no limit.', '30s'),
};

const createPollIntervalMs = 250;

export async function wait(argv: readonly string[], host: ClientHost): Promise<number> {
  const args = parseKubectlArguments(waitFlags, 'wait', argv);
  const { for: [text = '', ...others] = [], timeout: timeoutMs = 0 } = args.flags;
  if (others.length > 0) throw new UsageError('--for may be given only once');
  const condition = parseWaitCondition(text);
  const writer = new Writer('wait', args.flags, host);
  const plan = await createPlanner('wait for', args, argv, host);
  const deadline = deadlineAfter(timeoutMs < 0 ? Infinity : timeoutMs);
  const waitFor = async (target: Target, client: ApiClient): Promise<void> => {
    const { resource, name, path } = target;
    // This reports a name that does not exist, which would otherwise only time out.
    let last = condition.type === 'state' ? await readObject(client, path) : undefined;
    let isDeleted = false;
    let first: KubeObject | undefined;
    const states = followTarget(host, client, target, deadline);
    for await (const object of withControllersNote(host, states)) {
      first ??= object;
      last = object ?? last;
      isDeleted = condition.type === 'state' && object === undefined;
      if (isDeleted && !mayBeRecreated(last)) break;
      if (!isMet(condition, object, first)) continue;
      const { groupVersion: apiVersion, kind } = resource;
      // As in kubectl, a name that never existed gets no line.
      if (first !== undefined || isSelection(args.flags))
        writer.print(resource, object ?? { apiVersion, kind, metadata: { name } }, 'condition met');
      return;
    }
    if (isDeleted)
      throw new Error(`${resource.plural}/${name} was deleted before it met the condition`);
    const problem =
      timeoutMs === 0 ? 'condition not met for' : 'timed out waiting for the condition on';
    throw new Error(`${problem} ${resource.plural}/${name}`);
  };
  return writer.forEachTarget(planFor(condition, plan, deadline), waitFor);
}

/** A controller can create an object again under the same name, as a StatefulSet does with a Pod. */
const mayBeRecreated = (object: KubeObject | undefined): boolean =>
  object?.metadata.ownerReferences?.some(({ controller }) => controller === true) === true;

/** @param first The first state in which the object existed. */
function isMet(
  condition: WaitCondition,
  object: KubeObject | undefined,
  first: KubeObject | undefined,
): boolean {
  if (object === undefined) return condition.type === 'delete';
  if (condition.type === 'state') return condition.isMet(object);
  // An object with another UID has replaced the deleted one.
  return condition.type === 'create' || object.metadata.uid !== first?.metadata.uid;
}

/** Decides what it means that a selector matches no object. */
const planFor =
  ({ type }: WaitCondition, plan: Planner, deadline: AbortSignal): Planner =>
  async (client) => {
    for (;;) {
      const result = await plan(client);
      if (result.targets.length > 0 || !result.isComplete || type === 'delete') return result;
      if (type === 'state') throw new Error('no matching resources found');
      if (deadline.aborted) throw new Error('timed out waiting for the condition');
      await client.pause(createPollIntervalMs);
    }
  };
