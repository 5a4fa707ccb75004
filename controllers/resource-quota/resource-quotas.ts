// Computes the usage of a ResourceQuota when it is created or its limits change. After that, quota
// admission updates the usage with each write. A delayed recount after changes corrects what
// admission cannot see: direct writes to the store, and Pods that stop counting because they are
// stuck terminating.
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import { formatQuantity } from '../../apiserver/apimachinery/quantity.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import { getObject } from '../../apiserver/apimachinery/field-accessors.ts';
import type { UsageList } from '../../apiserver/admission/plugins/resource-quota/evaluators.ts';
import { getQuota, type Quota } from '../../apiserver/admission/plugins/resource-quota/quota.ts';
import { namespaceOf, type StoredEntry } from '../../apiserver/storage/cache/entry.ts';
import type { ControllerContext } from '../framework/types.ts';
import {
  controllerClient,
  loopbackClient,
  objectRef,
  ignoreNotFoundOrConflict,
} from '../framework/client.ts';
import { stopOnAbort } from '../framework/leader-election.ts';
import { WorkQueue } from '../../runtime/concurrency/work-queue.ts';
import { computeNamespaceUsage, isCounted } from './namespace-usage.ts';
import type { ControllerApi } from '../framework/controller-api.ts';
import { resourceFor } from '../framework/listed-kinds.ts';

export const quotaControllerName = 'resourcequota-controller';

export const startResourceQuotas = (context: ControllerContext): Promise<void> =>
  new QuotaController(context).start();

/** The minimum delay between a change and the recount. */
const minRecountDelayMs = 1_000;
/** The recount delay is at least this multiple of the duration of the last count. */
const recountDelayFactor = 50;
/** How often a count may lose to concurrent writers before the limits are enforced without it. */
const maxAttempts = 5;

class QuotaController {
  readonly #context: ControllerContext;
  readonly #api: ControllerApi;
  readonly #quotas: Resource;
  readonly #client: LocalClient;
  readonly #queue: WorkQueue<string>;
  /** The paths of the quotas in each namespace. */
  readonly #paths = new Map<string, Set<string>>();
  /** The quotas that have a limit without a usage. A new resource may make it countable. */
  readonly #partialPaths = new Set<string>();
  readonly #scheduledRecounts = new Map<
    string,
    { readonly atMs: number; readonly cancel: () => void }
  >();
  #lastCountDurationMs = 0;

  constructor(context: ControllerContext) {
    this.#context = context;
    this.#api = context.api;
    this.#quotas = resourceFor(context.api, 'ResourceQuota');
    this.#client = controllerClient(context.api, quotaControllerName);
    this.#queue = new WorkQueue((path) => this.#reconcile(path), context, 1);
  }

  async start(): Promise<void> {
    const { signal, aggregatedApis } = this.#context;
    const unobserve = this.#api.observeKeys((_kind, path) => {
      if (this.#paths.size === 0) return;
      const namespace = namespaceOf(path);
      if (this.#paths.has(namespace)) this.#scheduleRecount(namespace, this.#recountDelayMs);
    });
    stopOnAbort(signal, () => {
      unobserve();
      for (const { cancel } of this.#scheduledRecounts.values()) cancel();
    });
    const countPartial = (): void => {
      for (const path of this.#partialPaths) this.#queue.add(path, path);
    };
    stopOnAbort(signal, this.#api.resources.onChange(countPartial));
    if (aggregatedApis) stopOnAbort(signal, aggregatedApis.onChange(countPartial));
    await this.#api.lister(this.#quotas).watch({
      signal: this.#context.signal,
      onChange: ({ path, before, after }) => {
        this.#trackQuota(path, after);
        if (
          after !== undefined &&
          (before === undefined || !isCounted(this.#context, getQuota(after)))
        )
          this.#queue.add(path, path);
      },
    }).synced;
  }

  get #recountDelayMs(): number {
    return Math.max(minRecountDelayMs, this.#lastCountDurationMs * recountDelayFactor);
  }

  #trackQuota(path: string, entry: StoredEntry | undefined): void {
    const namespace = namespaceOf(path);
    const paths = this.#paths.get(namespace) ?? new Set();
    if (entry === undefined) paths.delete(path);
    else paths.add(path);
    if (paths.size === 0) this.#paths.delete(namespace);
    else this.#paths.set(namespace, paths);
    if (entry !== undefined && lacksUsage(getQuota(entry))) this.#partialPaths.add(path);
    else this.#partialPaths.delete(path);
  }

  #scheduleRecount(namespace: string, delayMs: number): void {
    const { clock, signal } = this.#context;
    const atMs = clock.now() + delayMs;
    const planned = this.#scheduledRecounts.get(namespace);
    if (signal.aborted || (planned !== undefined && planned.atMs <= atMs)) return;
    planned?.cancel();
    const cancel = clock.after(delayMs, () => {
      this.#scheduledRecounts.delete(namespace);
      for (const path of this.#paths.get(namespace) ?? []) this.#queue.add(path, path);
    });
    this.#scheduledRecounts.set(namespace, { atMs, cancel });
  }

  /**
   * Counts a quota's usage. A write that changes the usage during the count also changes the quota,
   * which causes a conflict and a recount.
   */
  async #reconcile(path: string): Promise<void> {
    if (await this.#count(path)) return;
    // The lock blocks writers on this server, but not those on other servers.
    const hasCounted = await this.#api.storage.withQuotaLock(
      this.#quotas,
      namespaceOf(path),
      async () => {
        for (let tries = 0; tries < maxAttempts; tries++) if (await this.#count(path)) return true;
        return false;
      },
    );
    if (!hasCounted) await this.#enforce(path);
  }

  /**
   * Counts once. Returns false if it lost to a concurrent write and the limits are not yet in
   * force.
   */
  async #count(path: string): Promise<boolean> {
    const { clock } = this.#context;
    const namespace = namespaceOf(path);
    const entry = await this.#api.lister(this.#quotas).get(path);
    if (entry === undefined) return true;
    const quota = getQuota(entry);
    const fromMs = clock.now();
    const { used, untilMs, incomplete } = await computeNamespaceUsage(
      this.#context,
      namespace,
      quota,
    );
    this.#lastCountDurationMs = clock.now() - fromMs;
    if (untilMs < Infinity) this.#scheduleRecount(namespace, untilMs - fromMs + 1);
    const wasCounted = isCounted(this.#context, quota);
    const isCurrent = wasCounted && isUsageUnchanged(quota, used);
    const isWritten = isCurrent || (await this.#write(entry, used));
    if (incomplete !== undefined) throw incomplete;
    // For a quota that was counted before, the conflicting write schedules the next recount.
    return isWritten || wasCounted;
  }

  /**
   * Copies the limits to the status without usage, so that admission rejects writes until the count
   * succeeds. Otherwise a client could evade the quota by writing faster than it is counted. The
   * change triggers another count. Uses the loopback client, because the controller's role cannot
   * patch.
   */
  async #enforce(path: string): Promise<void> {
    const ref = objectRef(this.#quotas, namespaceOf(path), path.slice(path.indexOf('/') + 1));
    const status = loopbackClient(this.#api, quotaControllerName).subresource(ref, 'status');
    const limits = [{ op: 'copy', from: '/spec/hard', path: '/status/hard' }];
    await ignoreNotFoundOrConflict(status.patch(limits, { type: 'json' }));
  }

  /** Writes the status. Returns false if the quota has changed since it was read. */
  async #write(entry: StoredEntry, used: UsageList): Promise<boolean> {
    const quota = entry.parse();
    const quantities = [...used].map(
      ([name, quantity]) => [name, formatQuantity(quantity)] as const,
    );
    quota['status'] = {
      hard: getObject(quota, 'spec', 'hard') ?? {},
      used: Object.fromEntries(quantities),
    };
    const written = this.#client.subresource(quota, 'status').update(quota);
    return (await ignoreNotFoundOrConflict(written)) !== undefined;
  }
}

const lacksUsage = ({ specNames, used }: Quota): boolean =>
  specNames.some((name) => !used.has(name));

/** Compares formatted quantities, because 100M + 512Mi - 100M gives `536870912` instead of `512Mi`. */
const isUsageUnchanged = (quota: Quota, used: UsageList): boolean =>
  quota.used.size === used.size &&
  [...used].every(([name, counted]) => {
    const stored = quota.used.get(name);
    return stored !== undefined && formatQuantity(stored) === formatQuantity(counted);
  });
