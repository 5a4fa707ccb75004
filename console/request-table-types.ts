// The query and the responses of the request table, shared by the server and the UI.
import type { FieldChange } from './events.js';

/** The fields of a record of the request log that the console shows. */
export interface RequestRow {
  readonly id: number;
  readonly time: string;
  readonly user: string;
  readonly userAgent: string;
  readonly verb: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
  readonly path: string;
  readonly open: boolean;
  readonly code?: number;
  readonly reason?: string;
  readonly message?: string;
  readonly revision?: number;
  readonly changed?: boolean;
  readonly durationMs: number;
  readonly fault?: { readonly id: number; readonly type: string };
}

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
  readonly rows: readonly RequestRow[];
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
