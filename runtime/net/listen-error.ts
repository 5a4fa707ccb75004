// Records which flags chose an address that cannot be bound, so that the message can name them.

export interface ListenError extends NodeJS.ErrnoException {
  /** An IP address, or the path of a Unix socket. */
  readonly address?: string;
  /** -1 for a Unix socket. */
  readonly port?: number;
  /** The flag that sets the port, without its leading dashes. */
  portFlag?: string;
  addressFlag?: string;
}

export const isListenError = (error: unknown): error is ListenError =>
  typeof error === 'object' && error !== null && 'syscall' in error && error.syscall === 'listen';

/** Adds the flags to a listen error that has none yet. Returns `error`, whatever its type. */
export function withListenFlags(error: unknown, portFlag: string, addressFlag = portFlag): unknown {
  if (!isListenError(error) || error.portFlag !== undefined) return error;
  return Object.assign(error, { portFlag, addressFlag });
}

export const listenAddressOf = ({ address = '', port = -1 }: ListenError): string =>
  port < 0 ? address : `${address}:${port}`;
