// The messages between `PodNetwork` and network-main.ts, and the addresses that both know.
import type { NetConnectOpts } from 'node:net';
import type { Address } from '../pod/relay.ts';

/** No Service, Node, load balancer or Pod of the simulation has these addresses. */
export const bridgeIp = '10.125.0.1';
export const controllerIp = '10.125.0.2';
export const clusterDomain = 'cluster.local';

/** The IPv4 addresses of each name, in lower case and without a final dot. */
export type DnsRecords = Readonly<Record<string, readonly string[]>>;

/** One TCP port of a cluster IP, with at least one ready endpoint. */
export interface Route extends Address {
  readonly endpoints: readonly NetConnectOpts[];
}

export interface ServiceTable {
  readonly records: DnsRecords;
  readonly routes: readonly Route[];
}

export interface ProbeRequest extends Address {
  readonly timeoutMs: number;
  /** Undefined for a `tcpSocket` probe. */
  readonly http?: {
    readonly isTls: boolean;
    readonly path: string;
    readonly headers: Readonly<Record<string, string>>;
  };
}

export type NetworkRequest =
  | { readonly type: 'start' }
  | { readonly type: 'serve'; readonly table: ServiceTable }
  | { readonly type: 'probe'; readonly probe: ProbeRequest };

export interface NetworkResponse {
  /** The ID that was sent with the request. */
  readonly id: number;
  /** Undefined if the request has succeeded. */
  readonly error?: string;
}
