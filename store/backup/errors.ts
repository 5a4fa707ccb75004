// Errors thrown while reading, saving or restoring a snapshot file.

/** The file is corrupt or truncated. */
export class BackupDamaged extends Error {
  constructor(path: string, why: string, offset?: number) {
    super(`${path} is damaged${offset === undefined ? '' : ` at offset ${offset}`}: ${why}`);
    this.name = 'BackupDamagedError';
  }
}

/** The operation cannot be performed with this file or these options, though nothing is corrupt. */
export class BackupRefused extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'BackupRejectedError';
  }
}
