// AdmissionChain: what may still change a write (mutate) and what may refuse it (validate), in a fixed order.
// Mutation runs before the kind's own preparation and validation, validation after; both see dry runs too.
import { equalJson } from '../object/json.js';
import type { JsonObject, KubeObject } from '../object/kube-object.js';
import { readManagers, writeManagers } from '../patch/fields/managers.js';
import { setManagedFields } from '../patch/fields/update.js';
import type { Resource } from '../kinds/resource.js';
import type { Guard } from '../storage/guarded-write.js';
import type { UserInfo } from '../object/user-info.js';
import type { Tracer } from '../../store/index.js';
import { Editions } from './editions.js';

export type Operation = 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT';

export interface AdmissionRequest {
  readonly operation: Operation;
  /** Of an update: what the right to it is called. */
  readonly verb?: string;
  readonly resource: Resource;
  readonly subresource: string | undefined;
  /** Undefined for cluster-scoped resources. */
  readonly namespace: string | undefined;
  /** '' for a new object with a generateName: it gets its name after all that may change it. */
  readonly name: string;
  /** Of a new object: who updates or applies what is not there yet names it in the path. */
  readonly nameInPath?: string | undefined;
  /** Mutating plugins may change it. Undefined for DELETE. */
  readonly object: KubeObject | undefined;
  readonly oldObject: KubeObject | undefined;
  readonly user: UserInfo;
  readonly isDryRun: boolean;
  /** As the client gave them: CreateOptions, UpdateOptions, DeleteOptions; a connection has none. */
  readonly options: () => JsonObject | null;
  /** Becomes a Warning header. */
  readonly warn: (text: string) => void;
  /** For the audit log; undefined: there is none that asks. */
  readonly annotate?: ((key: string, value: string) => void) | undefined;
  /** Hears of so many bytes that may come into the object: what follows then takes a turn for each step. */
  readonly expect?: ((bytes: number) => void) | undefined;
  /** Aborts when the client is gone or the deadline passed. */
  readonly signal: AbortSignal;
  /** Of the request, for the trace. */
  readonly id?: string | undefined;
  /**
   * What must still hold when the object is written, and what is written with it. Whoever lets a write pass because of
   * another object adds `unchanged(entry)`: if that has changed by then, all is asked again.
   */
  readonly guards: Guard[];
}

/** Both throw ApiError to refuse. */
export interface AdmissionPlugin {
  /** As in --enable-admission-plugins, e.g. `NamespaceLifecycle`. */
  readonly name: string;
  /** Runs twice if the object was changed by those that may ask for it: what it does must be the same then. */
  readonly mutate?: (request: AdmissionRequest, editions: Editions) => Promise<void> | void;
  readonly validate?: (request: AdmissionRequest) => Promise<void> | void;
  /** It asks programs elsewhere, which may take their time. */
  readonly isElsewhere?: boolean;
}

export class AdmissionChain {
  private readonly plugins: readonly AdmissionPlugin[];
  private readonly trace: Tracer;
  /** Writes that wait for an answer from elsewhere: whoever does not answer shall not hold up others' writes. */
  away = 0;
  /** Hears when there is one more. */
  leaves: (() => void) | undefined;

  constructor(plugins: readonly AdmissionPlugin[], trace: Tracer = {}) {
    this.plugins = plugins;
    this.trace = trace;
  }

  async mutate(request: AdmissionRequest): Promise<void> {
    const { guards, object } = request;
    const owners = object?.metadata.managedFields;
    const guardsBefore = guards.length;
    const editions = new Editions();
    await this.runAll(request, editions);
    if (editions.isChanged) {
      // What the object as it is now rests on is found again.
      guards.length = guardsBefore;
      await editions.startSecondRun(object);
      await this.runAll(request, editions);
    }
    keepOwners(request, owners);
    this.tell('filled', request);
  }

  private async runAll(request: AdmissionRequest, editions: Editions): Promise<void> {
    for (const plugin of this.plugins) {
      const running = plugin.mutate?.(request, editions);
      if (running !== undefined) await this.waitFor(plugin, running);
    }
  }

  async validate(request: AdmissionRequest): Promise<void> {
    for (const plugin of this.plugins) {
      const running = plugin.validate?.(request);
      if (running !== undefined) await this.waitFor(plugin, running);
    }
    this.tell('checked', request);
  }

  private async waitFor({ isElsewhere = false }: AdmissionPlugin, work: Promise<void>) {
    if (!isElsewhere) return work;
    this.away++;
    this.leaves?.();
    try {
      await work;
    } finally {
      this.away--;
    }
  }

  private tell(mark: 'filled' | 'checked', { id }: AdmissionRequest): void {
    if (id !== undefined) this.trace.mark?.(mark, { id });
  }
}

/** Programs older than managedFields break them when they send back a whole object: that must not cost their clients the write. */
function keepOwners(
  { object, warn }: AdmissionRequest,
  before: KubeObject['metadata']['managedFields'],
): void {
  if (object === undefined) return;
  const { metadata } = object;
  if (equalJson(metadata.managedFields ?? null, before ?? null)) return;
  try {
    const managers = readManagers(metadata.managedFields);
    if ([...managers.values()].some(({ entry }) => entry === undefined))
      setManagedFields(object, writeManagers(managers));
  } catch (error) {
    if (before === undefined) delete metadata.managedFields;
    else metadata.managedFields = before;
    const why = error instanceof Error ? error.message : String(error);
    warn(
      `.metadata.managedFields was in an invalid state after admission; this could be caused by an outdated mutating admission controller; please fix your requests: ${why}`,
    );
  }
}

/** The object as a refusal names it: one without a name by the beginning of the name that it would get. */
export const shownName = ({ name, object }: AdmissionRequest): string =>
  name || (object?.metadata.name ?? '') || (object?.metadata.generateName ?? '') || 'Unknown';
