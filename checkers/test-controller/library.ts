// Implements `testController()`. It turns the options into the command's arguments, so that both have
// the same defaults and checks, and a finding can name the command that replays it.
import { ClusterError } from '../../cluster/cluster-error.js';
import { describeFailure } from '../../cluster/describe-failure.js';
import { parseArguments, type Flag } from '../../runtime/flag-parser.js';
import {
  aFunction,
  aSignal,
  findInvalidOption,
  formatOptionValue,
  strings,
} from '../../runtime/option-validation.js';
import { didYouMean } from '../../runtime/suggest.js';
import { sweepFlags } from './flags.js';
import { performSweep } from './perform-sweep.js';
import type { TestControllerOptions, TestControllerReport } from './types.js';

const toOptionName = (flag: string): string =>
  flag.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());

const flagsByOption = new Map(
  Object.entries<Flag<unknown>>(sweepFlags).map(([name, flag]) => [
    toOptionName(name),
    { ...flag, name },
  ]),
);
const otherOptions = { command: strings, onProgress: aFunction, signal: aSignal };

export async function testController(
  options: TestControllerOptions,
): Promise<TestControllerReport> {
  const input: unknown = options;
  if (typeof input !== 'object' || input === null)
    throw new ClusterError(`testController expects an object, not ${formatOptionValue(input)}`);
  // The defaults make a missing command a value of the wrong type.
  const { command = null } = input as Partial<TestControllerOptions>;
  const problem = findInvalidOption({ ...input, command }, otherOptions);
  if (problem !== undefined) throw new ClusterError(problem.message, { option: problem.option });
  const args = Object.entries(input).flatMap(([option, value]) => toArguments(option, value));
  const { signal, onProgress } = options;
  try {
    const { flags } = parseArguments(sweepFlags, args);
    const invocation = { flags, args, command: options.command };
    const report = await performSweep(invocation, { signal, onProgress });
    signal?.throwIfAborted();
    return report;
  } catch (error) {
    signal?.throwIfAborted();
    throw toClusterError(error);
  }
}

function toArguments(option: string, value: unknown): string[] {
  if (Object.hasOwn(otherOptions, option)) return [];
  const flag = flagsByOption.get(option);
  if (flag === undefined) {
    const suggestion = didYouMean(option, [...flagsByOption.keys(), ...Object.keys(otherOptions)]);
    throw new ClusterError(`unknown option: ${option}${suggestion}`, { option });
  }
  const { name, value: placeholder, isRepeated = false } = flag;
  const isSwitch = placeholder === '';
  const values: unknown[] = isRepeated && Array.isArray(value) ? value : [value];
  return values.flatMap((each) => {
    if (each === undefined || (isSwitch && each === false)) return [];
    if (isSwitch && each === true) return `--${name}`;
    if (typeof each === 'string') return `--${name}=${each}`;
    if (typeof each === 'number' && placeholder === 'COUNT') return `--${name}=${each}`;
    if (typeof each === 'number' && placeholder === 'DURATION') return `--${name}=${each}ms`;
    throw new ClusterError(`invalid value ${formatOptionValue(value)} for ${option}`, { option });
  });
}

function toClusterError(error: unknown): ClusterError {
  const named: string[] = [];
  const message = describeFailure(error).line.replace(/--([a-z][a-z-]*)/g, (text, flag: string) => {
    if (!Object.hasOwn(sweepFlags, flag)) return text;
    named.push(toOptionName(flag));
    return toOptionName(flag);
  });
  return new ClusterError(message, { option: named[0], cause: error });
}
