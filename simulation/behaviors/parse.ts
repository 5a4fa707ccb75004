// Validates behaviors and rules against schemas/pod-behaviors.schema.json, and converts them.
import { InputError, isString, show, within } from '../../runtime/options/fields.ts';
import { parseGoDuration } from '../../apiserver/apimachinery/duration.ts';
import { parseQuantity, quantityMilliValue } from '../../apiserver/apimachinery/quantity.ts';
import { readEachDocument, validateInput } from '../../apiserver/schema/validate-input.ts';
import type {
  PodBehavior,
  PodBehaviorName,
  PodBehaviorOptions,
  PodBehaviorRule,
  PodFailure,
} from './types.ts';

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

/** Receives a message about a parameter that has no effect. */
type OnWarning = (message: string) => void;

const emittedWarnings = new Set<string>();

/** A behavior function is called repeatedly, and a checker reads its file for each cluster. */
export const warnOnce: OnWarning = (message) => {
  if (!emittedWarnings.has(message))
    process.emitWarning(message, { type: 'FrontdeskWarning', code: 'FRONTDESK_NO_EFFECT' });
  emittedWarnings.add(message);
};

function toUnits(value: string | number | undefined, millisPerUnit: number): number | undefined {
  const quantity = value === undefined ? undefined : parseQuantity(String(value));
  return quantity && Math.ceil(Number(quantityMilliValue(quantity)) / millisPerUnit);
}

function toBehavior({ name, delay, cpu, memory, ...unchanged }: PodBehaviorOptions): Behavior {
  const delayMs = isString(delay) ? parseGoDuration(delay) : delay;
  const common = { ...unchanged, cpuMillis: toUnits(cpu, 1), memoryBytes: toUnits(memory, 1000) };
  if (name === 'pending') return { ...common, createAfterMs: delayMs ?? Infinity };
  if (name === 'slow-terminate') return { ...common, stopAfterMs: delayMs ?? Infinity };
  if (name !== 'image-pull-error') return { ...common, name, delayMs };
  const { failures = Infinity, ...others } = common;
  return { ...others, createAfterMs: delayMs, pullFailures: failures };
}

/** Returns why a parameter would have no effect. */
function findUnused(behavior: Behavior): string | undefined {
  const { name = '', delayMs, exitCode, failures, createAfterMs, pullFailures } = behavior;
  const effect = delayMs ?? exitCode ?? failures ?? createAfterMs ?? pullFailures;
  if (name === 'manual' && effect !== undefined)
    return 'delay, exitCode, failures, pending and image-pull-error have no effect with manual';
  const fails = ['fail', 'crash-loop', 'oom-kill'].includes(name) || failures !== undefined;
  if (exitCode === undefined || fails) return undefined;
  return 'exitCode has no effect without failures, or the name fail, crash-loop or oom-kill';
}

/**
 * Returns one behavior for each container that is named, and one for the others.
 * @throws InputError if `input` is not a PodBehavior.
 */
export function parseBehavior(input: unknown, onWarning?: OnWarning): Behavior[] {
  const combined = new Map<string | undefined, Behavior>();
  for (const item of [validateInput<PodBehavior>('pod-behaviors#behavior', input)].flat()) {
    const { container, ...fields } = toBehavior(isString(item) ? { name: item } : item);
    const earlier = combined.get(container) ?? { container };
    const given = Object.entries(fields).filter(([, value]) => value !== undefined);
    if (given.some(([key]) => key in earlier))
      onWarning?.(
        `${show(item)} has no effect: an earlier item for the same container overrides it`,
      );
    else combined.set(container, { ...earlier, ...Object.fromEntries(given) });
  }
  const behaviors = [...combined.values()];
  for (const unused of behaviors.map(findUnused)) if (unused !== undefined) onWarning?.(unused);
  return behaviors;
}

/** Parses a name or JSON. @throws InputError if it is not a PodBehavior. */
export function parseBehaviorAnnotation(text: string, onWarning?: OnWarning): Behavior[] {
  try {
    return parseBehavior(/^\s*[[{"]/.test(text) ? JSON.parse(text) : text.trim(), onWarning);
  } catch (error) {
    throw error instanceof SyntaxError ? new InputError(`invalid JSON: ${error.message}`) : error;
  }
}

/** `source` names the rules in a warning. @throws InputError if `input` is not a list of rules. */
export function parseRules(input: unknown, source = 'podBehaviorRules'): Rule[] {
  if (!Array.isArray(input)) throw new InputError(`expected a list of rules, not ${show(input)}`);
  return input.map((item, index) => {
    const place = `rule ${index + 1}`;
    const rule = within(place, () => validateInput<PodBehaviorRule>('pod-behaviors#rule', item));
    const { namespace, labels = {}, image, command } = rule;
    const behaviors = parseBehavior(rule.behavior, (message) => {
      warnOnce(`${source}: ${place}: ${message}`);
    });
    return { namespace, labels, image, command, behaviors };
  });
}

/** Returns the rules of all documents in the file of --pod-behavior-file. */
export function parseBehaviorFile(text: string, path: string): Rule[] {
  // Unlike a manifest, the file may start with YAML directives, and with content on the `---` line.
  const body = text.replace(/^(?:[ \t]*(?:[#%].*)?\r?\n)*---(?=\s)/, (start) =>
    start.replace(/./g, ' '),
  );
  return readEachDocument(body, path, (rules) => parseRules(rules, path)).flat();
}

/** @throws InputError if `input` is not a PodFailure. */
export function parseFailure(input: unknown): {
  readonly exitCode: number;
  readonly reason: string | undefined;
  readonly message: string | undefined;
} {
  const {
    exitCode = 1,
    reason,
    message,
  } = validateInput<PodFailure>('pod-behaviors#failure', input);
  return { exitCode, reason, message };
}
