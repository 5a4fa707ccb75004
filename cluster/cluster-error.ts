// Translates startup errors for library users, replacing flag names such as `--tls-cert-file` with
// option names such as `tlsCertFile`.
import { isListenError, listenAddressOf, type ListenError } from '../runtime/net/listen-error.ts';
import { DataDirError, EtcdUnreachableError } from '../store/index.ts';
import { UsageError } from '../runtime/options/flag-parser.ts';
import { replaceFlagsWithOptions } from './flags/library-options.ts';

/**
 * Thrown when a cluster cannot be started or is used incorrectly.
 * @example
 *   await startCluster({ securePort: 6443 }).catch((error) => {
 *     if (error instanceof ClusterError) console.error(error.option, error.message);
 *   });
 */
export class ClusterError extends Error {
  /** The name of the option that caused the error, if any. */
  readonly option: string | undefined;

  constructor(message: string, details: { option?: string | undefined; cause?: unknown } = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.name = 'ClusterError';
    this.option = details.option;
  }
}

/** A wait that ran out of time. Its message includes a report. */
export class WaitTimeoutError extends ClusterError {}

/** Maps a listen error code to the flag to change and a description. */
const listenFailures: Readonly<Record<string, ['portFlag' | 'addressFlag', string]>> = {
  EADDRINUSE: ['portFlag', 'is in use by another program'],
  EADDRNOTAVAIL: ['addressFlag', 'is not an address of this machine'],
  EACCES: ['portFlag', 'cannot be bound: permission denied'],
};

export function asClusterError(error: unknown): unknown {
  if (error instanceof ClusterError) return error;
  if (error instanceof DataDirError) {
    return new ClusterError(`dataDir: ${error.message}`, { option: 'dataDir', cause: error });
  }
  if (error instanceof UsageError) return fromUsageError(error);
  if (error instanceof EtcdUnreachableError) {
    return new ClusterError(`etcdServers: ${error.message}`, {
      option: 'etcdServers',
      cause: error,
    });
  }
  return isListenError(error) ? fromListenError(error) : error;
}

function fromListenError(error: ListenError): Error {
  const failure = listenFailures[error.code ?? ''];
  if (failure === undefined) return error;
  const [field, description] = failure;
  const flag = error[field];
  const option =
    flag === undefined ? undefined : replaceFlagsWithOptions(`--${flag}`, () => undefined);
  const prefix = option === undefined ? '' : `${option}: `;
  return new ClusterError(`${prefix}${listenAddressOf(error)} ${description}`, {
    option,
    cause: error,
  });
}

function fromUsageError({ message, unknown }: UsageError): ClusterError {
  const options: string[] = [];
  const text = replaceFlagsWithOptions(message, (option) => options.push(option));
  return new ClusterError(text, { option: unknown ?? options[0] });
}
