// Errors thrown while reading, saving or restoring a snapshot file.

/** The file is corrupt or truncated. */
export class BackupDamagedError extends Error {
  constructor(path: string, reason: string, offset?: number) {
    super(`${path} is damaged${offset === undefined ? '' : ` at offset ${offset}`}: ${reason}`);
    this.name = 'BackupDamagedError';
  }
}

/** The operation cannot be performed with this file or these options, though nothing is corrupt. */
export class BackupRejectedError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'BackupRejectedError';
  }
}
