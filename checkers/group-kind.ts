// Identifies a kind across its API versions.
import type { KindRef } from '../apiserver/apimachinery/local-client-types.ts';

/** A kind's name alone does not identify it: a custom resource may be named Service or Lease. */
export interface GroupKind {
  /** The core group is `''`. */
  readonly group: string;
  readonly kind: string;
}

export const groupKindOf = ({ apiVersion, kind }: KindRef): GroupKind => ({
  group: apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : '',
  kind,
});

export const isKind = (a: GroupKind, b: GroupKind): boolean =>
  a.kind === b.kind && a.group === b.group;
