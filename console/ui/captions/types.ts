// Types for captions and caption templates. A template applies to one scene, optionally under a
// condition.
import type { DetailPanel } from './detail-panel.js';
import type { EventStore } from '../state/event-store.js';
import type { MemberView } from '../view-model/members.js';
import type { Frame } from '../view-model/frame.js';
import type { CaptionCue, Scene } from '../playback/schedule.js';
import type { RequestRecord } from '../state/records.js';

export interface Caption {
  readonly headline: string;
  readonly description: string;
  readonly panel?: DetailPanel | undefined;
}

/** The data that a caption is built from. */
export interface CaptionContext {
  readonly eventStore: EventStore;
  readonly cue: CaptionCue;
  readonly frame: Frame;
  readonly members: readonly MemberView[];
  readonly leader: MemberView | undefined;
}

export interface RequestCaptionContext extends CaptionContext {
  readonly request: RequestRecord;
  /** The value summary of the key that the request changed. */
  readonly summary: string;
  readonly revision: number;
}

export interface CaptionTemplate<Context> {
  readonly scene: Scene;
  readonly when?: (context: Context) => boolean;
  readonly headline: (context: Context) => string;
  readonly description: (context: Context) => string;
  readonly panel?: (context: Context) => DetailPanel;
}

export type RequestCaptionTemplate = CaptionTemplate<RequestCaptionContext>;
export type MemberCaptionTemplate = CaptionTemplate<CaptionContext>;
