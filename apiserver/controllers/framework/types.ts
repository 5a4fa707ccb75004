// What the table of controllers says of each, and what each gets.
import type { ServerAddress } from '../../bootstrap/kubernetes-service.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { SignRequested } from '../../pki/pki.js';
import type { RestDeps } from '../../rest/rest-deps.js';
import type { Clock } from '../../../store/index.js';

export interface Controller {
  /** As in --controllers. */
  readonly name: string;
  /** One of the API server's own: no flag switches it off, and the server is not ready before it has begun. */
  readonly isOwn?: boolean;
  /** Resolves when it follows what it looks after. */
  readonly start: (context: ControllerContext) => Promise<void> | void;
  /** What it would make of a new cluster at once: there from the first moment. */
  readonly seeds?: (settings: Settings) => readonly KubeObject[];
}

export interface ControllerContext extends Settings {
  readonly rest: RestDeps;
  readonly clock: Clock;
  /** Ends the controller: with the server, or with its term as the leader. */
  readonly signal: AbortSignal;
  /** For the log: work that fails again and again, and what it is about. */
  readonly report: (error: unknown, about?: string) => void;
}

/** Of single controllers. */
export interface Settings {
  /** How much history the compactor keeps. 0: all. */
  readonly compactEveryMs?: number | undefined;
  /** How long Events are kept after the last write. 0: for ever. */
  readonly eventTtlMs?: number | undefined;
  /** Makes the certificates that Kubernetes' own signers give. */
  readonly signRequested?: SignRequested | undefined;
  /** Where the Service `kubernetes` leads. */
  readonly address?: ServerAddress | undefined;
  /** What clients check the server's certificate against; undefined: no namespace is told. */
  readonly rootCa?: RootCa | undefined;
}

export interface RootCa {
  /** PEM. */
  readonly bundle: string;
  /** What other API servers are told of whom this one lets in. */
  readonly authenticationInfo: Readonly<Record<string, string>>;
  /** Returns how to stop listening. */
  onChange(listener: () => void): () => void;
}
