// The operations behind `frontdesk keys`. `keys status -o json` prints KeyStatus, so its fields may
// be added but never removed.

export type KeyCommand = 'encrypt' | 'replace';

export interface KeyRequest {
  readonly command: KeyCommand;
  /** The members that the caller of `replace` has confirmed, in hexadecimal. */
  readonly memberIds: readonly string[];
  readonly isDryRun: boolean;
}

export interface KeyProgress {
  /** Null if no command is running. */
  readonly running: {
    readonly command: KeyCommand;
    /** A description of the current step. */
    readonly step: string;
    /** How far the step is, or why it waits. */
    readonly detail: string;
  } | null;
  /** The files that may hold earlier copies of Secrets, and that only the operator may delete. */
  readonly keptFiles: readonly { readonly member: string; readonly path: string }[];
}

export interface KeyInfo {
  readonly type: 'ca' | 'service-account' | 'front-proxy-ca' | 'encryption' | 'recovery';
  readonly id: string;
  /** In RFC 3339 format, or null if it is unknown. */
  readonly createdAt: string | null;
  /** The names of the members that have the private key. */
  readonly members: readonly string[];
  /** For an encryption key, the number of Secrets that need it. */
  readonly secrets?: number;
}

export interface KeyHolder {
  readonly id: string;
  readonly name: string;
  readonly peerUrls: readonly string[];
  /** Why the member's keys are unknown. Absent if it has reported them. */
  readonly problem?: string;
}

export interface KeyStatus extends KeyProgress {
  readonly keys: readonly KeyInfo[];
  readonly unencryptedSecrets: number;
  readonly members: readonly KeyHolder[];
  /** The flags whose credentials are the operator's, so that `replace` leaves them valid. */
  readonly otherCredentials: readonly string[];
}

export interface KeyOperations {
  readonly isRunning: boolean;
  status(): Promise<KeyStatus>;
  /**
   * Does nothing if the command's work is already under way.
   * @throws ApiError 409 with the reason for a refusal.
   */
  start(request: KeyRequest): Promise<void>;
  progress(): Promise<KeyProgress>;
  /** No member may join meanwhile, because only confirmed members get the new CA. */
  isReplacingCa(): Promise<boolean>;
}
