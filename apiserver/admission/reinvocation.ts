// Implements `reinvocationPolicy: IfNeeded`. Each mutation by a webhook or policy increments a
// generation counter. In the second admission pass, one that opted in runs again if it last saw an
// older generation. Changes by built-in plugins are detected by comparing the object.
import { cloneJson, equalJson } from '../apimachinery/json/json.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { laterTurn } from '../../runtime/scheduler/yield.js';

/** Tracks mutations of one request's object across both passes of mutating admission. */
export class Editions {
  private current = 0;
  /** The generation last seen by each webhook or policy that opted in to reinvocation. */
  private readonly seen = new Map<unknown, number>();
  /** The result of the first pass. `object` is undefined if no webhook or policy opted in. */
  private first: { readonly edition: number; readonly object: KubeObject | undefined } | undefined;

  /** True if the object was mutated, in which case all mutating plugins run a second time. */
  get isChanged(): boolean {
    return this.current > 0;
  }

  async startSecondRun(object: KubeObject | undefined): Promise<void> {
    const isOfUse = object !== undefined && this.seen.size > 0;
    if (isOfUse) await laterTurn();
    this.first = { edition: this.current, object: isOfUse ? cloneJson(object) : undefined };
  }

  /**
   * Called when a webhook or policy plugin starts. If the object differs from the result of the
   * first pass, it counts as a new generation.
   */
  async startAsking(object: KubeObject | undefined): Promise<void> {
    if (this.first?.object === undefined) return;
    await laterTurn();
    this.current = this.first.edition + (equalJson(object, this.first.object) ? 0 : 1);
  }

  /**
   * Returns true if the webhook or policy must run in this pass. `key` identifies it in both
   * passes.
   */
  isDue(who: unknown): boolean {
    return this.first === undefined || (this.seen.get(who) ?? this.current) < this.current;
  }

  /** Opts `key` in to reinvocation if the object changes after the current generation. */
  remember(who: unknown): void {
    this.seen.set(who, this.current);
  }

  add(): void {
    this.current++;
  }
}
