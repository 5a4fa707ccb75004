// Lists and watches the metadata of every aggregated resource that the garbage collector manages.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import type { UserInfo } from '../../apiserver/apimachinery/user-info.js';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.js';
import { sleep } from '../../runtime/clock.js';
import {
  resourcesWithVerbs,
  type AggregatedApis,
  type AggregatedClient,
  type AggregatedResource,
} from '../framework/aggregated-apis.js';
import { stopOnAbort } from '../framework/leader-election.js';
import type { ControllerContext } from '../framework/types.js';

export interface AggregatedInformersDeps extends Pick<ControllerContext, 'clock' | 'signal'> {
  readonly apis: AggregatedApis;
  readonly user: UserInfo;
  readonly onUpsert: (resource: AggregatedResource, object: KubeObject) => void;
  /** It is also called for each object of a resource that is no longer served. */
  readonly onDelete: (resource: AggregatedResource, object: KubeObject) => void;
}

const retryMs = 1_000;

export function startAggregatedInformers(deps: AggregatedInformersDeps): void {
  const { apis, signal } = deps;
  const running = new Map<string, AbortController>();
  const wanted = () => resourcesWithVerbs(apis, ['list', 'watch', 'delete']);
  const update = (): void => {
    const resources = signal.aborted ? new Map<string, AggregatedResource>() : wanted();
    for (const [key, stop] of running) {
      if (resources.has(key)) continue;
      stop.abort();
      running.delete(key);
    }
    for (const key of resources.keys()) {
      if (running.has(key)) continue;
      const stop = new AbortController();
      running.set(key, stop);
      void runInformer(() => wanted().get(key), stop.signal, deps);
    }
  };
  stopOnAbort(signal, apis.onChange(update));
  stopOnAbort(signal, update);
  update();
}

/** The objects that were reported, by UID. */
type Known = Map<string, readonly [AggregatedResource, KubeObject]>;

async function runInformer(
  findResource: () => AggregatedResource | undefined,
  signal: AbortSignal,
  deps: AggregatedInformersDeps,
): Promise<void> {
  const client = deps.apis.client(deps.user, signal);
  const known: Known = new Map();
  // The preferred version can change between attempts.
  for (let resource = findResource(); resource && !signal.aborted; resource = findResource()) {
    // The status of the APIService reports a backend that fails.
    await listAndWatch(client, resource, known, deps).catch(() => undefined);
    await sleep(deps.clock, retryMs, signal);
  }
  for (const entry of known.values()) deps.onDelete(...entry);
}

async function listAndWatch(
  client: AggregatedClient,
  resource: AggregatedResource,
  known: Known,
  { onUpsert, onDelete }: AggregatedInformersDeps,
): Promise<void> {
  const report = (object: KubeObject, isDeleted: boolean): void => {
    const { uid = '' } = object.metadata;
    if (isDeleted) known.delete(uid);
    else known.set(uid, [resource, object]);
    (isDeleted ? onDelete : onUpsert)(resource, object);
  };
  const { items, resourceVersion } = await client.list(resource);
  const listed = new Set(items.map(({ metadata }) => metadata.uid));
  for (const [uid, [, object]] of known) if (!listed.has(uid)) report(object, true);
  for (const object of items) {
    await yieldBeforeItem();
    const { uid = '', resourceVersion: current } = object.metadata;
    if (!known.has(uid) || known.get(uid)?.[1].metadata.resourceVersion !== current)
      report(object, false);
  }
  for await (const { type, object } of client.watch(resource, resourceVersion)) {
    if (type === 'ERROR') return;
    if (type !== 'BOOKMARK') report(object, type === 'DELETED');
  }
}
