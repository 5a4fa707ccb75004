// Recognizes the keys that the cluster writes on its own.
import type { KeyChange } from './events.ts';

const isEventKey = (key: string): boolean => key.startsWith('/registry/events/');
const isLeaseKey = (key: string): boolean => key.startsWith('/registry/leases/');

/** The server's own records, such as the addresses of the API servers, are not API objects. */
export const isInternalKey = (key: string): boolean => key.startsWith('/registry/.');

/** Events and Lease renewals are written all the time, and would push other changes out of view. */
export const isBackgroundChange = ({ key, version }: Pick<KeyChange, 'key' | 'version'>): boolean =>
  isEventKey(key) || (isLeaseKey(key) && version > 1);

/** The endpoints of the `kubernetes` Service change when a member stops or starts. */
const isApiServerEndpointsKey = (key: string): boolean =>
  /\/endpoint(?:slice)?s\/default\/kubernetes(?:-ipv[46]-\d+)?$/.test(key);

export const isWrittenByCluster = (key: string): boolean =>
  isEventKey(key) || isLeaseKey(key) || isInternalKey(key) || isApiServerEndpointsKey(key);
