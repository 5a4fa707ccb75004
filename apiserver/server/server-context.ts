// What every step of a server's start stands on.
import type { Clock, ClusterEvent, Obstacles, Trace } from '../../store/index.js';
import type { Timeline } from '../storage/revision-timeline.js';
import type { AdmissionChoice } from './admission/enabled-plugins.js';
import type { Lifetime } from './shutdown-stack.js';
import type { Log } from './logger.js';
import type { Encrypted } from './storage-backend/encryption.js';
import type { OpenStore } from './storage-backend/types.js';
import type { RenewedCredentials } from './certs/credential-files.js';

/** What a server does not make itself. */
export interface Surroundings {
  readonly clock: Clock;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  readonly log: Log;
  /** What happens among the members of a cluster of several. */
  readonly tellCluster: (event: ClusterEvent) => void;
  /** What callers are warned of, as often as they are. */
  readonly tellWarning: (text: string) => void;
  /** What may be put in its way by who looks into it; undefined: nothing. */
  readonly obstacles?: Obstacles | undefined;
}

export interface Ground extends OpenStore, Surroundings {
  /** The store is a backup: writes are rejected and no webhook is called. */
  readonly isBackup?: true;
  readonly trace: Trace;
  /** Undefined: values lie in the store as they are. */
  readonly encrypted: Encrypted | undefined;
  readonly lifetime: Lifetime;
  /** Aborts when the start is to be given up. */
  readonly starting: AbortSignal;
  readonly credentials: RenewedCredentials;
  readonly admissionChoice: AdmissionChoice;
  /** When was what, and who changed it. */
  readonly timeline: Timeline;
}
