// ClusterError: why a cluster cannot be had, in the words of who called startCluster. Below, mistakes are told in the words of the
// command line (`--tls-cert-file`): the same rows give both names.
import { DataFolderError, UnreachedError } from '../../store/index.js';
import { UsageError } from '../flags/parser/parse.js';
import { inWordsOfOptions } from '../flags/library-options.js';

export class ClusterError extends Error {
  /** The option that is wrong; undefined: it is none of them. */
  readonly option: string | undefined;

  constructor(message: string, more: { option?: string | undefined; cause?: unknown } = {}) {
    super(message, more.cause === undefined ? undefined : { cause: more.cause });
    this.name = 'ClusterError';
    this.option = more.option;
  }
}

/** What may be wrong with the surroundings, and the option that helps. */
const optionsByCode: Readonly<Record<string, [option: string, words: string]>> = {
  EADDRINUSE: ['securePort', 'is in use by another program'],
  EADDRNOTAVAIL: ['bindAddress', 'is no address of this machine'],
  EACCES: ['securePort', 'is not allowed to be listened on'],
};

export function asClusterError(error: unknown): unknown {
  if (error instanceof ClusterError) return error;
  if (error instanceof DataFolderError) {
    return new ClusterError(`dataDir: ${error.message}`, { option: 'dataDir', cause: error });
  }
  if (error instanceof UsageError) return ofUsage(error);
  if (error instanceof UnreachedError) {
    return new ClusterError(`etcdServers: ${error.message}`, {
      option: 'etcdServers',
      cause: error,
    });
  }
  // as: errors of the system have these, others leave them undefined
  const {
    code = '',
    syscall,
    address,
    port,
  } = error as NodeJS.ErrnoException & { address?: string; port?: number };
  const found = syscall === 'listen' ? optionsByCode[code] : undefined;
  if (found === undefined) return error;
  const [option, words] = found;
  return new ClusterError(`${option}: ${address ?? ''}:${port ?? ''} ${words}`, {
    option,
    cause: error,
  });
}

function ofUsage({ message, unknown }: UsageError): ClusterError {
  const options: string[] = [];
  const text = inWordsOfOptions(message, (option) => options.push(option));
  return new ClusterError(text, { option: unknown ?? options[0] });
}
