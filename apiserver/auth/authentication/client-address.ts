// Derives the client's network and connection, which are the keys for fair queuing before
// authentication.
import type { Socket } from 'node:net';
import { networkOf } from '../../../runtime/net/network-of.ts';

export interface ClientId {
  readonly address: string;
  /** A connection ID that is unique across all addresses. */
  readonly connection: string;
}

export const getClientAddress = ({ remoteAddress = '', remotePort = 0 }: Socket): ClientId => ({
  address: networkOf(remoteAddress),
  connection: `${remoteAddress} ${remotePort}`,
});
