// Validates behaviors and rules. Each error names the value that is wrong.
import {
  fieldsOf,
  InputError,
  integer,
  isRecord,
  isString,
  show,
  string,
  type Field,
} from '../../runtime/fields.js';
import { parseGoDuration } from '../../apiserver/apimachinery/duration.js';
import { parseQuantity, quantityMilliValue } from '../../apiserver/apimachinery/quantity.js';
import type { PodBehaviorName } from './types.js';

const behaviorNames: readonly PodBehaviorName[] = [
  'ready',
  'never-ready',
  'pending',
  'complete',
  'fail',
  'crash-loop',
  'image-pull-error',
  'oom-kill',
  'slow-terminate',
  'manual',
];

/** The validated PodBehaviorOptions for one container, combined. */
export interface Behavior {
  /** The effects of `pending`, `image-pull-error` and `slow-terminate`. */
  readonly createAfterMs?: number | undefined;
  readonly pullFailures?: number | undefined;
  readonly stopAfterMs?: number | undefined;
  /** One of the other names, which decide how the container runs, and its delay. */
  readonly name?: PodBehaviorName | undefined;
  readonly delayMs?: number | undefined;
  readonly exitCode?: number | undefined;
  readonly failures?: number | undefined;
  readonly logs?: readonly string[] | undefined;
  readonly cpuMillis?: number | undefined;
  readonly memoryBytes?: number | undefined;
  readonly container?: string | undefined;
}

/** A validated PodBehaviorRule. */
export interface Rule {
  readonly namespace: string | undefined;
  readonly labels: Readonly<Record<string, string>>;
  readonly image: string | undefined;
  readonly command: string | undefined;
  readonly behaviors: readonly Behavior[];
}

const lines: Field<string[]> = [
  'a list of strings',
  (value) => (Array.isArray(value) && value.every(isString) ? value : undefined),
];
const stringMap: Field<Record<string, string>> = [
  'a map of strings',
  // Safe because each value is checked.
  (value) =>
    isRecord(value) && Object.values(value).every(isString)
      ? (value as Record<string, string>)
      : undefined,
];
const duration: Field<number> = [
  'a duration such as "30s", or a number of milliseconds',
  (value) => {
    const ms = isString(value) ? parseGoDuration(value) : value;
    return typeof ms === 'number' && ms >= 0 ? ms : undefined;
  },
];
const quantityIn = (millisPerUnit: number): Field<number> => [
  'a quantity such as "250m" or "64Mi"',
  (value) => {
    const quantity =
      isString(value) || typeof value === 'number' ? parseQuantity(String(value)) : undefined;
    if (quantity === undefined || quantity.nano < 0n) return undefined;
    return Math.ceil(Number(quantityMilliValue(quantity)) / millisPerUnit);
  },
];

const behaviorKeys = [
  'name',
  'delay',
  'exitCode',
  'failures',
  'logs',
  'cpu',
  'memory',
  'container',
];

function parseItem(item: unknown): Behavior {
  const field = fieldsOf(isString(item) ? { name: item } : item, 'behavior', behaviorKeys);
  const text = field('name', string);
  const name = behaviorNames.find((known) => known === text);
  if (name !== text)
    throw new InputError(`unknown behavior ${show(text)}; there are ${behaviorNames.join(', ')}`);
  const delayMs = field('delay', duration);
  const common = {
    exitCode: field('exitCode', integer(1, 255)),
    failures: field('failures', integer(0, 1_000_000)),
    logs: field('logs', lines),
    cpuMillis: field('cpu', quantityIn(1)),
    memoryBytes: field('memory', quantityIn(1000)),
    container: field('container', string),
  };
  if (name === 'pending') return { ...common, createAfterMs: delayMs ?? Infinity };
  if (name === 'slow-terminate') return { ...common, stopAfterMs: delayMs ?? Infinity };
  if (name !== 'image-pull-error') return { ...common, name, delayMs };
  const { failures = Infinity, ...others } = common;
  return { ...others, createAfterMs: delayMs, pullFailures: failures };
}

/** Returns why a parameter would have no effect. */
function findUnused(behavior: Behavior): string | undefined {
  const { name = '', delayMs, exitCode, failures, createAfterMs, pullFailures } = behavior;
  const { stopAfterMs } = behavior;
  const effect = delayMs ?? exitCode ?? failures ?? createAfterMs ?? pullFailures ?? stopAfterMs;
  if (name === 'manual' && effect !== undefined)
    return 'manual cannot be combined with delay, exitCode, failures or another behavior';
  const fails = ['fail', 'crash-loop', 'oom-kill'].includes(name) || failures !== undefined;
  if (exitCode === undefined || fails) return undefined;
  return 'exitCode has no effect without failures, or the name fail, crash-loop or oom-kill';
}

/**
 * Returns one behavior for each container that is named, and one for the others.
 * @throws InputError if `input` is not a PodBehavior.
 */
export function parseBehavior(input: unknown): Behavior[] {
  const combined = new Map<string | undefined, Behavior>();
  for (const item of [input].flat()) {
    const { container, ...fields } = parseItem(item);
    const earlier = combined.get(container) ?? { container };
    const given = Object.entries(fields).filter(([, value]) => value !== undefined);
    if (given.some(([key]) => key in earlier))
      throw new InputError(`${show(item)} conflicts with an earlier item for the same container`);
    combined.set(container, { ...earlier, ...Object.fromEntries(given) });
  }
  const behaviors = [...combined.values()];
  const unused = behaviors.map(findUnused).find(Boolean);
  if (unused !== undefined) throw new InputError(unused);
  return behaviors;
}

/** Parses a name or JSON. @throws InputError if it is not a PodBehavior. */
export function parseBehaviorAnnotation(text: string): Behavior[] {
  if (!/^\s*[[{"]/.test(text)) return parseBehavior(text.trim());
  try {
    return parseBehavior(JSON.parse(text));
  } catch (error) {
    throw error instanceof SyntaxError ? new InputError(`invalid JSON: ${error.message}`) : error;
  }
}

/** @throws InputError if `input` is not a list of PodBehaviorRules. */
export function parseRules(input: unknown): Rule[] {
  if (!Array.isArray(input)) throw new InputError(`expected a list of rules, not ${show(input)}`);
  return input.map((item, index) => {
    try {
      const field = fieldsOf(item, 'rule', ['namespace', 'labels', 'image', 'command', 'behavior']);
      const behaviors = field('behavior', ['a behavior', parseBehavior]);
      if (behaviors === undefined) throw new InputError('behavior is required');
      return {
        namespace: field('namespace', string),
        labels: field('labels', stringMap) ?? {},
        image: field('image', string),
        command: field('command', string),
        behaviors,
      };
    } catch (error) {
      throw error instanceof InputError
        ? new InputError(`rule ${index + 1}: ${error.message}`)
        : error;
    }
  });
}

/** @throws InputError if `input` is not a PodFailure. */
export function parseFailure(input: unknown): {
  readonly exitCode: number;
  readonly reason: string | undefined;
  readonly message: string | undefined;
} {
  const field = fieldsOf(input, 'failure', ['exitCode', 'reason', 'message']);
  return {
    exitCode: field('exitCode', integer(1, 255)) ?? 1,
    reason: field('reason', string),
    message: field('message', string),
  };
}
