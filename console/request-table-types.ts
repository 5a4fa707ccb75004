// The query and the responses of the request table, shared by the server and the UI.
import type { RequestRecord } from '../apiserver/apimachinery/test-control-types.js';
import type { FieldChange } from './events.js';

/** The values of the status filter, apart from status codes. */
export const statusFilters = {
  rejected: 'Rejected',
  fault: 'Injected fault',
  changed: 'Changed an object',
  open: 'Open',
} as const;

/** An empty filter matches all requests. */
export interface RequestFilter {
  readonly user: string;
  readonly resource: string;
  /** A status code, or a key of `statusFilters`. */
  readonly status: string;
  /** Includes the successful requests for Leases and Events. */
  readonly showsBackground: boolean;
  /** Starts the page below this ID. 0 selects the newest requests. */
  readonly beforeId: number;
}

export interface RequestPage {
  /** Newest first. */
  readonly rows: readonly RequestRecord[];
  readonly total: number;
  readonly matching: number;
  /** The number of matching requests that are newer than this page. */
  readonly newer: number;
  /** The values that occur in the log, for the filters. */
  readonly users: readonly string[];
  readonly resources: readonly string[];
  readonly codes: readonly string[];
}

/** The change that a request made to one key. */
export interface RequestChange {
  readonly key: string;
  readonly revision: number;
  readonly type: 'created' | 'updated' | 'deleted';
  readonly fields: readonly FieldChange[];
}
