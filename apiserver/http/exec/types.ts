// The contract between the remote command protocol and its two transports.

/** The index of a channel is its number in a WebSocket message. */
export const channelNames = ['stdin', 'stdout', 'stderr', 'error', 'resize'] as const;
export type Channel = (typeof channelNames)[number];

export interface Connection {
  send(channel: Channel, bytes: Uint8Array): void;
  close(): void;
}

export interface ConnectionOptions {
  readonly protocol: string;
  /** The channels that the client has asked for. */
  readonly channels: readonly Channel[];
  readonly onReady: (connection: Connection) => void;
  readonly onStdin: (bytes: Uint8Array) => void;
  readonly onStdinEnd: () => void;
}

/** Splits output as a container runtime does, because some clients limit the size of a message. */
export function* splitOutput(bytes: Uint8Array): Generator<Uint8Array> {
  const pieceBytes = 32 * 1024;
  for (let offset = 0; offset < bytes.length; offset += pieceBytes)
    yield bytes.subarray(offset, offset + pieceBytes);
}
