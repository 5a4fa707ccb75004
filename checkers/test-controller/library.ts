// Implements `testController()`, the library's form of `frontdesk test-controller`. It validates
// the options, performs the sweep, and turns each error into a ClusterError.
import { asClusterError, ClusterError } from '../../cluster/cluster-error.ts';
import { describeFailure } from '../../client/describe-failure.ts';
import { formatOptionValue } from '../../runtime/options/option-validation.ts';
import { resolveOptions } from './input/options.ts';
import { OptionError } from './model/errors.ts';
import type { TestControllerOptions, TestControllerReport } from './model/types.ts';
import { toArguments } from './report/replay-command.ts';
import { performSweep } from './sweep.ts';

export async function testController(
  options: TestControllerOptions,
): Promise<TestControllerReport> {
  rejectMissingInput(options);
  const { signal, onProgress } = options;
  // Errors name an option as it is, whereas those of the command line name its flag.
  const nameInErrors = (option: string): string => option;
  let resolved;
  try {
    resolved = resolveOptions(options, nameInErrors);
  } catch (error) {
    throw toClusterError(error);
  }
  // The report has a shell command that replays each run, so it needs the options as flags too.
  const invocation = { options: resolved, args: toArguments(options) };
  // After an abort, the call rejects with the signal's reason, however the sweep has ended.
  return performSweep(invocation, { signal, onProgress })
    .catch((error: unknown) => {
      throw toClusterError(error);
    })
    .finally(() => signal?.throwIfAborted());
}

/** A JavaScript caller can omit what the types require. */
function rejectMissingInput(options: unknown): void {
  if (typeof options !== 'object' || options === null)
    throw new ClusterError(`testController expects an object, not ${formatOptionValue(options)}`);
  if (Reflect.get(options, 'command') === undefined) {
    const message = 'missing value for command: expected an array of strings';
    throw new ClusterError(message, { option: 'command' });
  }
}

function toClusterError(error: unknown): ClusterError {
  if (error instanceof OptionError) {
    const { option, problem } = error;
    return new ClusterError(`${option}: ${problem}`, { option, cause: error });
  }
  const converted = asClusterError(error);
  if (converted instanceof ClusterError) return converted;
  return new ClusterError(describeFailure(error).line, { cause: error });
}
