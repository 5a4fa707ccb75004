// The errors for a damaged or missing database, and the procedures that such errors name.

const guide = 'See "Recover from a damaged file" in docs/guides/back-up-and-restore.md';
const replaceMember = 'If the other members have a quorum, replace this member';
const restoreSnapshot = 'restore a snapshot with frontdesk recover --data-dir DIR --from SNAPSHOT';

export const damagedDatabaseAdvice = `${replaceMember}. Otherwise, ${restoreSnapshot}. ${guide}`;

export const damagedWalAdvice =
  `${replaceMember}. Otherwise, ${restoreSnapshot}, ` +
  `or keep the database with frontdesk recover --data-dir DIR --from DIR/member/snap/db. ${guide}`;

/** The rest of a sentence whose subject is a server. */
export const olderReleaseAdvice =
  'runs a release of frontdesk that is too old for this one. Upgrade it first: see docs/guides/upgrade-frontdesk.md';

export const failedRepairAdvice =
  'Start a member with an intact database, and then start this one again. ' +
  `If there is none, ${restoreSnapshot}. ${guide}`;

/** Clients recognize the Warning header of every release by these words, so they must not change. */
const staleSnapshotPrefix = 'no quorum has confirmed that this member is up to date';

/** After the loss of a quorum, a survivor's snapshot may be the best one, so the server sends it. */
export const staleSnapshotWarning = (reason: string): string =>
  `${staleSnapshotPrefix} (${reason}), so the snapshot may lack ` +
  'acknowledged writes. If other members have a quorum, take the snapshot from one of them';

export const isStaleSnapshotWarning = (text: string): boolean =>
  text.startsWith(staleSnapshotPrefix);

const rebuildAdvice =
  `${replaceMember}. Otherwise, stop the member, move the file aside and start it again. ` +
  `If it cannot rebuild the database from its log, ${restoreSnapshot}. ${guide}`;

/** The member cannot run on its database. At startup, consensus/repair.ts may replace it. */
export class BackendUnusableError extends Error {
  readonly problem: string;

  constructor(problem: string, advice = damagedDatabaseAdvice, options?: ErrorOptions) {
    super(`${problem}. ${advice}`, options);
    this.problem = problem;
  }
}

export class BackendDamagedError extends BackendUnusableError {
  constructor(path: string, reason: string) {
    super(`${path} is damaged: ${reason}`, rebuildAdvice);
    this.name = 'BackendDamagedError';
  }
}

export class BackendMissingError extends BackendUnusableError {
  constructor(path: string) {
    super(
      `${path} is missing or empty, and the write-ahead log cannot rebuild it`,
      `If you moved it, move it back. ${damagedDatabaseAdvice}`,
    );
    this.name = 'BackendMissingError';
  }
}

export const describeExistingKey = (id: string): string =>
  `the cluster already has the recovery key ${id}. If it is lost or compromised, replace it with --force. Earlier snapshots still need the old key`;
