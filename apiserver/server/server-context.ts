// Dependencies shared by all startup steps: store, clock, logger, credentials and shutdown hooks.
import type { Clock, ClusterEvent, Obstacles, Trace } from '../../store/index.js';
import type { Timeline } from '../storage/revision-timeline.js';
import type { AdmissionChoice } from './admission/enabled-plugins.js';
import type { Lifetime } from './shutdown-stack.js';
import type { Log } from './logger.js';
import type { Encrypted } from './storage-backend/encryption.js';
import type { OpenStore } from './storage-backend/types.js';
import type { RenewedCredentials } from './certs/credential-files.js';

/** The dependencies that the caller injects into a server. */
export interface Surroundings {
  readonly clock: Clock;
  /** Returns a uniform number in [0, 1). */
  readonly random: () => number;
  readonly log: Log;
  /** Receives the Raft and membership events of a multi-member cluster. */
  readonly tellCluster: (event: ClusterEvent) => void;
  /** Receives every API warning that is returned to a client, including duplicates. */
  readonly tellWarning: (text: string) => void;
  /** The console's fault injector, if fault injection is enabled. */
  readonly obstacles?: Obstacles | undefined;
}

export interface Ground extends OpenStore, Surroundings {
  /** The store is a backup: writes are rejected and no webhook is called. */
  readonly isBackup?: true;
  readonly trace: Trace;
  /** Undefined if encryption at rest is not configured. */
  readonly encrypted: Encrypted | undefined;
  readonly lifetime: Lifetime;
  /** Aborts when startup is canceled. */
  readonly starting: AbortSignal;
  readonly credentials: RenewedCredentials;
  readonly admissionChoice: AdmissionChoice;
  /** Records the time and author of each revision. */
  readonly timeline: Timeline;
}
