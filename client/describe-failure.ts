// Turns an error into one line for the user, without a stack trace, and an exit code.
import { listenAddressOf, type ListenError } from '../runtime/net/listen-error.ts';
import { UsageError } from '../runtime/options/flag-parser.ts';

export interface Failure {
  readonly line: string;
  readonly code: number;
}

/** @param serverName What to call a server that refuses the connection. */
export function describeFailure(error: unknown, serverName = 'frontdesk'): Failure {
  if (error instanceof UsageError) return { line: error.message, code: 2 };
  if (!(error instanceof Error)) return { line: oneLine(String(error)), code: 1 };
  // The name is compared so that the client commands do not load the store.
  if (error.name === 'DataDirError') return { line: error.message, code: 1 };
  return { line: oneLine(describeSystemError(error, serverName) ?? error.message), code: 1 };
}

/** Describes the most common system errors. */
function describeSystemError(error: Error, serverName: string): string | undefined {
  // Safe because system errors have these fields and other errors leave them undefined.
  const { code, path, syscall, address, portFlag, addressFlag } = error as ListenError;
  const hostPort = listenAddressOf(error);
  switch (code) {
    case 'EADDRINUSE':
      return `${hostPort} is in use by another program${suggest(portFlag)}`;
    case 'EADDRNOTAVAIL':
      return `this machine has no address ${address ?? ''}${suggest(addressFlag)}`;
    case 'EACCES':
    case 'EPERM':
    case 'EROFS':
      if (syscall === 'listen' || syscall === 'bind') return `not allowed to listen on ${hostPort}`;
      // Without a path, the system's own message is best, because it names the failed call.
      return path === undefined ? undefined : `no permission for ${path}`;
    case 'ENOENT':
      return path === undefined ? undefined : `${path} does not exist`;
    case 'EISDIR':
      return path === undefined
        ? 'expected a file but found a directory'
        : `${path} is a directory`;
    case 'SELF_SIGNED_CERT_IN_CHAIN':
    case 'DEPTH_ZERO_SELF_SIGNED_CERT':
    case 'UNABLE_TO_VERIFY_LEAF_SIGNATURE':
    case 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY':
    case 'CERT_SIGNATURE_FAILURE':
      return "the server's certificate is not signed by the kubeconfig's CA; is it another server's kubeconfig?";
    case 'ECONNREFUSED':
      return `connection refused by ${hostPort}; is ${serverName} running?`;
    default:
      return undefined;
  }
}

const suggest = (flag: string | undefined): string =>
  flag === undefined ? '' : `; choose another with --${flag}`;

const oneLine = (text: string): string => text.replace(/\s*\n\s*/g, ' ').trim();
