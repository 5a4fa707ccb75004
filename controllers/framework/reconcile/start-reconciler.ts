// Starts a reconciler that runs by default: it watches the listers and queues keys for a Runner.
import type { InformerEvent } from '../../../apiserver/storage/informer.ts';
import { anyVersion } from '../controller-api.ts';
import { stopOnAbort } from '../leader-election.ts';
import { listerFor, type ListedKind } from '../listed-kinds.ts';
import type { ControllerContext } from '../types.ts';
import {
  readListed,
  type ListerReconciler,
  type Listers,
  type ReconcileContext,
  type Result,
} from './reconciler.ts';
import { Runner } from './runner.ts';

/** Resolves once every existing object has been queued. */
export async function startReconciler(
  context: ControllerContext,
  reconciler: ListerReconciler,
): Promise<void> {
  const { api, signal } = context;
  const { kind, filter = () => true, watches = {}, subscribe } = reconciler;
  const runner = createRunner(context, reconciler);
  /** The keys of the objects that pass the filter. */
  const selected = new Set<string>();
  const enqueue = (keys: readonly string[] | 'all'): void => {
    for (const key of keys === 'all' ? selected : keys) if (selected.has(key)) runner.enqueue(key);
  };
  const onOwnChange = ({ path: key, after }: InformerEvent): void => {
    const wasSelected = selected.delete(key);
    if (after !== undefined && filter(after)) selected.add(key);
    // One more pass cancels the timer of an object that is no longer selected.
    if (wasSelected || selected.has(key)) runner.enqueue(key);
  };
  const enqueueAll = (): void => {
    enqueue('all');
  };
  if (subscribe) stopOnAbort(signal, subscribe(enqueueAll));
  // Safe because `watches` has no other keys.
  const kinds = new Set([kind, ...(Object.keys(watches) as ListedKind[])]);
  const informers = [...kinds].map((watched) => {
    const keysFor = watches[watched];
    const onChange = (change: InformerEvent): void => {
      if (watched === kind) onOwnChange(change);
      if (keysFor && selected.size > 0) enqueue(keysFor(change, selected));
    };
    return listerFor(api, watched).watch({ signal, onChange });
  });
  await Promise.all(informers.map(({ synced }) => synced));
}

function createRunner(
  { api, clock, signal, report }: ControllerContext,
  { kind, identity, filter = () => true, reconcile, concurrency = 1 }: ListerReconciler,
): Runner<Listers> {
  const reconcileKey = async (key: string, context: ReconcileContext<Listers>): Promise<Result> => {
    // The cache may lag behind the store, but each later change queues the key again.
    const entry = await context.cluster(kind).get(key, anyVersion);
    return entry !== undefined && filter(entry) ? reconcile(readListed(entry), context) : {};
  };
  return new Runner(
    { identity, concurrency, reconcile: reconcileKey },
    {
      api,
      cluster: (listed) => listerFor(api, listed),
      clock: {
        now: () => clock.now(),
        at: (atMs, _reason, task) => clock.after(Math.max(0, atMs - clock.now()), task),
      },
      signal,
      report,
    },
  );
}
