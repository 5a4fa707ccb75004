// Implements `reinvocationPolicy: IfNeeded`. Each mutation by a webhook or policy increments a
// generation counter. In the second admission pass, one that opted in runs again if it last saw an
// older generation. Changes by built-in plugins are detected by comparing the object.
import { cloneJson, equalJson } from '../apimachinery/json/json.ts';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import { yieldToEventLoop } from '../../runtime/scheduler/yield.ts';

/** Tracks mutations of one request's object across both passes of mutating admission. */
export class ReinvocationContext {
  #generation = 0;
  /** The generation last seen by each webhook or policy that opted in to reinvocation. */
  #seenGenerations: Map<unknown, number> | undefined;
  /** The result of the first pass. `object` is undefined if no webhook or policy opted in. */
  #firstPass: { readonly generation: number; readonly object: KubeObject | undefined } | undefined;

  /** True if the object was mutated, in which case all mutating plugins run a second time. */
  get isChanged(): boolean {
    return this.#generation > 0;
  }

  /** 0 in the first pass, and 1 in the second. */
  get round(): number {
    return this.#firstPass === undefined ? 0 : 1;
  }

  async startSecondPass(object: KubeObject | undefined): Promise<void> {
    const needsSnapshot = object !== undefined && this.#seenGenerations !== undefined;
    if (needsSnapshot) await yieldToEventLoop();
    this.#firstPass = {
      generation: this.#generation,
      object: needsSnapshot ? cloneJson(object) : undefined,
    };
  }

  /**
   * Called when a webhook or policy plugin starts. If the object differs from the result of the
   * first pass, it counts as a new generation.
   */
  async beginPlugin(object: KubeObject | undefined): Promise<void> {
    if (this.#firstPass?.object === undefined) return;
    await yieldToEventLoop();
    this.#generation =
      this.#firstPass.generation + (equalJson(object, this.#firstPass.object) ? 0 : 1);
  }

  /**
   * Returns true if the webhook or policy must run in this pass. `key` identifies it in both
   * passes.
   */
  shouldInvoke(key: unknown): boolean {
    return (
      this.#firstPass === undefined ||
      // A key that has not opted in counts as up to date.
      (this.#seenGenerations?.get(key) ?? this.#generation) < this.#generation
    );
  }

  /** Opts `key` in to reinvocation if the object changes after the current generation. */
  markReinvocable(key: unknown): void {
    (this.#seenGenerations ??= new Map()).set(key, this.#generation);
  }

  recordMutation(): void {
    this.#generation++;
  }
}
