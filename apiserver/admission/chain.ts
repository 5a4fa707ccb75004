// Runs the mutating and validating admission plugins in a fixed order. Mutation runs before the
// kind's own preparation and validation, and validating admission runs after them. Both phases also
// run for dry-run requests.
import { errorMessage } from '../../runtime/text/error-message.ts';
import { qualifiedName } from '../apimachinery/api-error.ts';
import { cloneJson, equalJson } from '../apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.ts';
import { decodeClientManagers, encodeManagers } from '../patch/managed-fields/managers.ts';
import { setManagedFields } from '../patch/managed-fields/update.ts';
import type { Resource } from '../kinds/resource.ts';
import type { WritePrecondition } from '../storage/preconditions.ts';
import type { UserInfo } from '../apimachinery/user-info.ts';
import type { Tracer } from '../../store/index.ts';
import { dropEmptyMetadata } from './empty-metadata.ts';
import { makeInputsRenewable } from './inputs.ts';
import { ReinvocationContext } from './reinvocation.ts';
import { andThen, type MaybePromise } from '../../runtime/concurrency/maybe-promise.ts';

export type Operation = 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT';

/** A value that holds part of an object needs the `level` Request, and is not logged below it. */
export type Annotate = (key: string, value: string, level?: 'Request') => void;

export interface AdmissionRequest {
  readonly operation: Operation;
  /** For an update, the verb that the request is authorized with. */
  readonly verb?: string | undefined;
  readonly resource: Resource;
  readonly subresource: string | undefined;
  /** Undefined for cluster-scoped resources. */
  readonly namespace: string | undefined;
  /** Empty for a new object with generateName, because the name is generated after mutation. */
  readonly name: string;
  /** The name in the URL when a PUT or an apply creates the object. */
  readonly nameInPath?: string | undefined;
  /** Mutating plugins may change it. Undefined for DELETE. */
  readonly object: KubeObject | undefined;
  readonly oldObject: KubeObject | undefined;
  readonly user: UserInfo;
  readonly isDryRun: boolean;
  /** The client's CreateOptions, UpdateOptions or DeleteOptions. Null for CONNECT. */
  readonly options: () => JsonObject | null;
  /** Adds a Warning header to the response. */
  readonly warn: (message: string, origin?: 'simulation') => void;
  /** Adds an audit annotation. Undefined if the request is not audited. */
  readonly annotate?: Annotate | undefined;
  /**
   * Reports that the object may grow by this many bytes, so that later stages of the write yield to
   * the event loop between steps.
   */
  readonly expectGrowth?: ((bytes: number) => void) | undefined;
  /** Starts timing a wait for admission webhooks, and returns the function that ends it. */
  readonly timeWebhooks?: (() => () => void) | undefined;
  /** Aborts when the client disconnects or the request deadline passes. */
  readonly signal: AbortSignal;
  /** The request ID, for tracing. */
  readonly id?: string | undefined;
  /**
   * Preconditions and additional writes that are committed together with the object. A plugin that
   * admits a write based on another object adds `requireInput(entry)`. If that object changes
   * before the commit, the plugin runs again.
   */
  readonly preconditions: WritePrecondition[];
  /** A plugin sets this when it sends the request to a webhook. */
  hasCalledWebhook?: boolean;
}

/** An admission plugin. `mutate` and `validate` throw an ApiError to reject the request. */
export interface AdmissionPlugin {
  /** The name used in --enable-admission-plugins, such as `NamespaceLifecycle`. */
  readonly name: string;
  /**
   * The resources that the plugin is called for, such as `pods`, `pods/binding` or
   * `ingresses.networking.k8s.io`. If unset, it is called for every request.
   */
  readonly resources?: readonly string[];
  /** Must be idempotent: it is reinvoked if a webhook or policy has changed the object. */
  readonly mutate?: (
    request: AdmissionRequest,
    reinvocation: ReinvocationContext,
  ) => Promise<void> | void;
  readonly validate?: (request: AdmissionRequest) => Promise<void> | void;
  /** True if the plugin calls external webhooks, which may be slow. */
  readonly callsExternalService?: boolean;
  /** True if the plugin evaluates admission policies, whose mutations need not be idempotent. */
  readonly evaluatesPolicies?: boolean;
}

const isBuiltIn = ({ callsExternalService, evaluatesPolicies }: AdmissionPlugin): boolean =>
  callsExternalService !== true && evaluatesPolicies !== true;

interface SelectedPlugins {
  readonly mutating: readonly AdmissionPlugin[];
  readonly validating: readonly AdmissionPlugin[];
}

/** Both phases return a promise only if a plugin has to wait. */
export class AdmissionChain {
  /** By resource and subresource. */
  readonly #selected = new WeakMap<Resource, Map<string | undefined, SelectedPlugins>>();
  readonly #plugins: readonly AdmissionPlugin[];
  readonly #trace: Tracer;
  /**
   * The number of writes that are waiting for a webhook. An unresponsive webhook must not block
   * other writes.
   */
  pendingExternalCalls = 0;
  /** Called each time `pendingExternalCalls` increases. */
  onExternalCall: (() => void) | undefined;

  constructor(plugins: readonly AdmissionPlugin[], trace: Tracer = {}) {
    this.#plugins = plugins;
    this.#trace = trace;
  }

  mutate(request: AdmissionRequest): MaybePromise<void> {
    const { preconditions, object } = request;
    this.#markTrace('defaulted', request);
    const managedFields = object?.metadata.managedFields;
    const preconditionCount = preconditions.length;
    const reinvocation = new ReinvocationContext();
    const { mutating } = this.#select(request);
    const runPass = (): MaybePromise<void> =>
      this.#runAll(request, mutating, (plugin) => plugin.mutate?.(request, reinvocation));
    const passes = andThen(runPass(), () => {
      if (!reinvocation.isChanged) return undefined;
      // Drop the preconditions of the first pass. The second pass adds those that still apply.
      preconditions.length = preconditionCount;
      return reinvocation.startSecondPass(object).then(runPass);
    });
    return andThen(passes, () => {
      restoreInvalidManagedFields(request, managedFields);
      if (reinvocation.isChanged && object !== undefined) dropEmptyMetadata(object);
      this.#markTrace('mutated', request);
    });
  }

  validate(request: AdmissionRequest): MaybePromise<void> {
    const { validating } = this.#select(request);
    return andThen(
      this.#runAll(request, validating, (plugin) => plugin.validate?.(request)),
      () => {
        // A webhook may change an input in every call, so calling it again might never end.
        if (request.hasCalledWebhook === true) this.renewInputsOnConflict(request);
        this.#markTrace('validated', request);
      },
    );
  }

  /**
   * Makes the admitted object final. If an input of a built-in plugin changes before the commit,
   * only the built-in checks are repeated, and no webhook or policy.
   */
  renewInputsOnConflict(request: AdmissionRequest): void {
    makeInputsRenewable(request.preconditions, () => this.#recheck(request));
  }

  async #recheck(request: AdmissionRequest): Promise<readonly WritePrecondition[]> {
    const { mutating, validating } = this.#select(request);
    const { signal, object } = request;
    signal.throwIfAborted();
    const again: AdmissionRequest = {
      ...request,
      signal,
      preconditions: [],
      warn: () => undefined,
    };
    // Some plugins check while they mutate. Their changes go to a copy, which is discarded.
    const withCopy = { ...again, object: object && cloneJson(object) };
    for (const plugin of mutating.filter(isBuiltIn))
      await plugin.mutate?.(withCopy, new ReinvocationContext());
    for (const plugin of validating.filter(isBuiltIn)) await plugin.validate?.(again);
    return again.preconditions;
  }

  #select({ resource, subresource }: AdmissionRequest): SelectedPlugins {
    const cached = this.#selected.get(resource)?.get(subresource);
    if (cached !== undefined) return cached;
    const name = qualifiedName(resource) + (subresource === undefined ? '' : `/${subresource}`);
    const plugins = this.#plugins.filter(({ resources }) => resources?.includes(name) ?? true);
    const selected = {
      mutating: plugins.filter(({ mutate }) => mutate !== undefined),
      validating: plugins.filter(({ validate }) => validate !== undefined),
    };
    this.#selected.set(resource, new Map(this.#selected.get(resource)).set(subresource, selected));
    return selected;
  }

  #runAll(
    request: AdmissionRequest,
    plugins: readonly AdmissionPlugin[],
    run: (plugin: AdmissionPlugin) => MaybePromise<void>,
  ): MaybePromise<void> {
    let count = 0;
    for (const plugin of plugins) {
      count++;
      const running = run(plugin);
      // The loop stays synchronous until a plugin returns a promise, and then resumes after it.
      if (running !== undefined)
        return this.#waitFor(request, plugin, running).then(() =>
          this.#runAll(request, plugins.slice(count), run),
        );
    }
    return undefined;
  }

  async #waitFor(
    request: AdmissionRequest,
    { callsExternalService = false }: AdmissionPlugin,
    work: Promise<void>,
  ) {
    if (!callsExternalService) return work;
    this.pendingExternalCalls++;
    this.onExternalCall?.();
    const endTiming = request.timeWebhooks?.();
    try {
      await work;
    } finally {
      this.pendingExternalCalls--;
      endTiming?.();
    }
  }

  #markTrace(mark: 'defaulted' | 'mutated' | 'validated', { id, object }: AdmissionRequest): void {
    if (id !== undefined) this.#trace.mark?.(mark, { id, object });
  }
}

/**
 * Restores managedFields if a mutation left them invalid. Webhooks that predate managedFields can
 * corrupt them when they return a whole object, and that must not fail the client's write.
 */
function restoreInvalidManagedFields(
  { object, warn }: AdmissionRequest,
  before: KubeObject['metadata']['managedFields'],
): void {
  if (object === undefined) return;
  const { metadata } = object;
  if (equalJson(metadata.managedFields ?? null, before ?? null)) return;
  try {
    const managers = decodeClientManagers(metadata.managedFields);
    if ([...managers.values()].some(({ entry }) => entry === undefined))
      setManagedFields(object, encodeManagers(managers));
  } catch (error) {
    if (before === undefined) delete metadata.managedFields;
    else metadata.managedFields = before;
    const message = errorMessage(error);
    warn(
      `.metadata.managedFields was in an invalid state after admission; this could be caused by an outdated mutating admission controller; please fix your requests: ${message}`,
    );
  }
}

/** Returns the object's name for use in error messages, falling back to its generateName prefix. */
export const displayName = ({ name, object }: AdmissionRequest): string =>
  name || (object?.metadata.name ?? '') || (object?.metadata.generateName ?? '') || 'Unknown';
