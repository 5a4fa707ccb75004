// Translates startup errors for library users, replacing flag names such as `--tls-cert-file` with
// option names such as `tlsCertFile`.
import { DataDirError, EtcdUnreachableError } from '../../store/index.js';
import { UsageError } from '../flags/parser/parse.js';
import { inWordsOfOptions } from '../flags/library-options.js';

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

/** Maps a listen error code to the option to change and a description. */
const optionsByCode: Readonly<Record<string, [option: string, words: string]>> = {
  EADDRINUSE: ['securePort', 'is in use by another program'],
  EADDRNOTAVAIL: ['bindAddress', 'is not an address of this machine'],
  EACCES: ['securePort', 'cannot be bound: permission denied'],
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
  // Safe because system errors have these fields, and they are undefined on other errors.
  const {
    code = '',
    syscall,
    address,
    port,
  } = error as NodeJS.ErrnoException & { address?: string; port?: number };
  const found = syscall === 'listen' ? optionsByCode[code] : undefined;
  if (found === undefined) return error;
  const [option, description] = found;
  return new ClusterError(`${option}: ${address ?? ''}:${port ?? ''} ${description}`, {
    option,
    cause: error,
  });
}

function fromUsageError({ message, unknown }: UsageError): ClusterError {
  const options: string[] = [];
  const text = inWordsOfOptions(message, (option) => options.push(option));
  return new ClusterError(text, { option: unknown ?? options[0] });
}
