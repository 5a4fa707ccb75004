// The changes that the library makes to simulated Pods and Nodes. Each is an ordinary API write, so
// it survives a restart and `reset()` undoes it.
import { InputError } from '../runtime/options/fields.ts';
import { badRequest } from '../apiserver/apimachinery/api-error.ts';
import type { LocalClient, ObjectRef } from '../apiserver/apimachinery/local-client-types.ts';
import { formatTime } from '../apiserver/apimachinery/time.ts';
import { isPodFinished, type Node, type Pod } from '../apiserver/kinds/objects.ts';
import { parseBehavior, parseFailure } from './behaviors/parse.ts';
import { overrideAnnotation, planPod } from './behaviors/plan.ts';
import type { PodBehavior, PodFailure } from './behaviors/types.ts';
import { failedStatus } from './kubelet/pod-status.ts';
import { isSimulatedNode, stoppedAnnotation } from './nodes.ts';
import type { SimulationSettings } from './settings.ts';

export interface ControlsDeps {
  readonly client: LocalClient;
  readonly settings: SimulationSettings;
  readonly nowMs: () => number;
  /** Resolves when the controllers have reacted to all earlier writes. */
  readonly idle: () => Promise<void>;
}

export class Controls {
  readonly #deps: ControlsDeps;

  constructor(deps: ControlsDeps) {
    this.#deps = deps;
  }

  async setPodBehavior(ref: ObjectRef | string, behavior: PodBehavior): Promise<void> {
    asBadRequest(() => parseBehavior(behavior));
    const text = typeof behavior === 'string' ? behavior : JSON.stringify(behavior);
    await this.#changePod(ref, undefined, ({ metadata }) => {
      metadata.annotations = { ...metadata.annotations, [overrideAnnotation]: text };
    });
  }

  async failPod(ref: ObjectRef | string, options: PodFailure): Promise<void> {
    const { settings, nowMs } = this.#deps;
    const failure = asBadRequest(() => parseFailure(options));
    await this.#changePod(ref, 'status', (pod) => {
      pod.status = failedStatus(
        pod,
        planPod(pod, settings.behaviors),
        failure,
        formatTime(nowMs()),
      );
    });
  }

  async setNodeStopped(name: string, isStopped: boolean): Promise<void> {
    const { client, idle } = this.#deps;
    const node = await client.get<Node>({ apiVersion: 'v1', kind: 'Node', name });
    if (!isSimulatedNode(node)) throw badRequest(`node "${name}" is not simulated`);
    const annotations = { [stoppedAnnotation]: isStopped ? 'true' : null };
    await client.patch(node, { metadata: { annotations } });
    await idle();
  }

  async #changePod(
    target: ObjectRef | string,
    subresource: string | undefined,
    change: (pod: Pod) => void,
  ): Promise<void> {
    const { client, idle } = this.#deps;
    const ref =
      typeof target === 'string' ? { apiVersion: 'v1', kind: 'Pod', name: target } : target;
    // A Pod that was created a moment ago is first scheduled and started.
    await idle();
    const changeUnfinished = (pod: Pod): void => {
      const { name } = pod.metadata;
      if (pod.kind !== 'Pod') throw badRequest(`expected a Pod, not ${pod.kind} "${name}"`);
      if (isPodFinished(pod)) throw badRequest(`pod "${name}" has already finished`);
      change(pod);
    };
    await client.change<Pod>(ref, changeUnfinished, { subresource });
    await idle();
  }
}

function asBadRequest<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw error instanceof InputError ? badRequest(error.message) : error;
  }
}
