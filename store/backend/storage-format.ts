// The format of a member's directory. The WAL records it, because 0.11.0 reports an unknown WAL
// record as the work of a newer version, but an unknown value in the database as damage.
//
// Invariant: the database has a compressed value only if the WAL durably says format 3.

/** Format 3 allows compressed values. Earlier formats are not recorded, and count as 2. */
export type FormatVersion = 2 | 3;

export const currentFormat = 3;

export interface StorageFormat {
  readonly formatVersion: FormatVersion;
  /** Durably switches to the current format, which earlier releases refuse. */
  upgradeFormat(): Promise<void>;
}
